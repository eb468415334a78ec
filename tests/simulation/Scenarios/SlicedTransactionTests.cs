using Marekvs.Simulation.Tests.Reads;
using Marekvs.Testing;

namespace Marekvs.Simulation.Tests.Scenarios;

/// <summary>A transaction that does not fit in memory, while peers write. It advances one slice per tick.</summary>
[TestClass]
[TestCategory(Tier.Integration)]
public sealed class SlicedTransactionTests : IDisposable
{
    /// <summary>Its changes exceed the memory for data that <see cref="Shrink"/> leaves.</summary>
    internal const string Large = "for i = 1, 2500 do redis.call('SADD', KEYS[1], i) end";

    private readonly ScenarioCluster _cluster = new(default, options => options with { SegmentBytes = 1024 * 1024 });

    public void Dispose() => _cluster.Dispose();

    internal static void Shrink(SimulatedNode node) => node.Keyspace.Data.Memory.BytesMax = 400 * 1024;

    [TestMethod]
    [DataRow(0)]
    [DataRow(3)]
    [DataRow(1000)]
    public void Increments_CountOnce_BesideThoseOfAPeer_AndAcrossACrash(int slicesBeforeCrash)
    {
        string[] increments = ["INCR old", "INCR new", "HINCRBY h old 1", "HINCRBY h new 1", "ZINCRBY z 1 m", "INCR deleted"];
        _cluster.Run(_cluster.A, "INCR old", "HINCRBY h old 1", "ZADD z 1 m", "EXPIRE h 500", "INCR deleted", "DEL deleted");
        _cluster.Run(_cluster.B, "INCR old", "HINCRBY h old 1");
        SteppedClient client = Commit([.. increments, .. increments, "EXPIRE h 900"]);

        _cluster.Run(_cluster.B, increments);
        _cluster.WaitUntil(() => slicesBeforeCrash-- <= 0 || _cluster.B.Run("EXISTS", "large") == ":1\r\n", "the increments are applied");
        Assert.IsNull(client.Reply);
        _cluster.A.Crash(losesTail: false);
        _cluster.Start(_cluster.A);

        Finish();
        _cluster.Expect("MGET old new deleted", "5 3 3");
        _cluster.Expect("HMGET h old new", "5 3");
        _cluster.Expect("ZSCORE z m", "4");
        Assert.IsGreaterThan(800, ReplyText.Read(_cluster.C.Run("TTL", "h")).Number);
    }

    [TestMethod]
    public void WritesOfAPeer_ToOtherElements_Survive()
    {
        _cluster.Run(_cluster.A, "HSET h a 1 b 1 c 1", "EXPIRE h 500", "SADD source x y", "RPUSH l 1 2", "ZADD z 1 m");
        Commit(["HSET h a mine", "PERSIST h", "RENAME source moved", "LPOP l", "RPUSH l mine", "ZADD z GT 9 m"], first: true);
        _cluster.Cut(_cluster.C);
        _cluster.Run(_cluster.B, "HSET h b peer", "HDEL h c", "SADD source late", "LPUSH l peer");
        _cluster.WaitUntil(() => _cluster.B.Run("ZSCORE", "z", "m") == "$1\r\n9\r\n", "the score arrives");
        _cluster.Run(_cluster.C, "ZADD z GT 5 m");
        _cluster.Meet();

        Finish();
        _cluster.Expect("HMGET h a b", "mine peer");
        _cluster.Expect("HLEN h", "2");
        _cluster.Expect("SMEMBERS source", "late");
        _cluster.Expect("SMEMBERS moved", "x y");
        Assert.AreEqual("peer 2 mine", string.Join(' ', ReplyText.Read(_cluster.C.Run("LRANGE", "l", "0", "-1")).Texts));
        _cluster.Expect("ZSCORE z m", "9");
    }

    [TestMethod]
    public void HashWithFieldTtls_MergesWithTheWritesOfAPeer()
    {
        _cluster.Run(_cluster.A, "HSET h a 1 b 1 c 1", "HINCRBY h n 1", "HEXPIRE h 500 FIELDS 3 a b n");
        Commit(["HSET h a mine", "HINCRBY h n 1", "HEXPIRE h 900 FIELDS 1 n"], first: true);
        _cluster.Run(_cluster.B, "HSET h b peer", "HDEL h c", "HINCRBY h n 1");

        Finish();
        _cluster.Expect("HMGET h a b n", "mine peer 3");
        _cluster.Expect("HLEN h", "3");
        Assert.StartsWith("*1\r\n:8", _cluster.C.Run("HTTL", "h", "FIELDS", "1", "n"));
    }

    [TestMethod]
    [DataRow(false)]
    [DataRow(true)]
    public void Sketches_MergeWithTheWritesOfAPeer_AlsoAcrossACrash(bool crashes)
    {
        string[] add(string item) => [$"BF.ADD bloom {item}", $"CF.ADD cuckoo {item}", "CMS.INCRBY counts x 1", $"TOPK.ADD top {item}", "TDIGEST.ADD digest 1"];
        _cluster.Run(_cluster.A, ["CMS.INITBYDIM counts 100 3", "TOPK.RESERVE top 5", "TDIGEST.CREATE digest", .. add("old")]);
        Commit([.. add("mine"), .. add("more")]);
        _cluster.Run(_cluster.B, add("peer"));
        if (crashes)
        {
            _cluster.WaitUntil(() => _cluster.B.Run("EXISTS", "large") == ":1\r\n", "the sketches are written");
            _cluster.A.Crash(losesTail: false);
            _cluster.Start(_cluster.A);
        }

        Finish();
        foreach (string query in (string[])["BF.MEXISTS bloom", "CF.MEXISTS cuckoo", "TOPK.QUERY top"])
        {
            Assert.AreEqual("*4\r\n:1\r\n:1\r\n:1\r\n:1\r\n", _cluster.C.Run([.. query.Split(' '), "old", "mine", "more", "peer"]), query);
        }

        Assert.AreEqual("*1\r\n:4\r\n", _cluster.C.Run("CMS.QUERY", "counts", "x"));
        Assert.Contains("Observations\r\n:4\r\n", _cluster.C.Run("TDIGEST.INFO", "digest"));
    }

    [TestMethod]
    public void ListElement_ThatIsSet_DoesNotSurviveAConcurrentPop()
    {
        _cluster.Run(_cluster.A, "RPUSH l 1 2 3");
        Commit(["LSET l 0 first", "LSET l 1 early", "LSET l 1 second"], first: true);
        _cluster.Cut(_cluster.C);
        _cluster.Run(_cluster.C, "LPOP l");
        _cluster.WaitUntil(() => ScenarioCluster.Answer(_cluster.B, "LINDEX l 1") == "second", "the elements are set");
        _cluster.Meet();

        Finish();
        Assert.AreEqual("second 3", string.Join(' ', ReplyText.Read(_cluster.B.Run("LRANGE", "l", "0", "-1")).Texts));
    }

    [TestMethod]
    [DataRow(3000, false)]
    [DataRow(100_000, false)]
    [DataRow(100_000, true)]
    public void Bits_MergeWithThoseOfAPeer_AndTextIsAppendedOnce(int length, bool crashes)
    {
        _cluster.Run(_cluster.A, $"SETRANGE own {length} a");
        _cluster.Run(_cluster.B, $"SETRANGE bits {length} @", $"SETRANGE foreign {length} a", "EXPIRE foreign 500");
        Commit(["SETBIT bits 1 1", $"SETBIT bits {(length * 8) + 99} 1", "APPEND own b", "SETBIT foreign 1 1", "APPEND foreign b", "APPEND foreign c"]);
        _cluster.Cut(_cluster.C);
        _cluster.Run(_cluster.C, "SETBIT bits 2 1", "SETBIT own 1 1");
        _cluster.WaitUntil(() => _cluster.B.Run("EXISTS", "large") == ":1\r\n", "the strings are written");
        if (crashes)
        {
            _cluster.A.Crash(losesTail: false);
            _cluster.Start(_cluster.A);
        }

        _cluster.Meet();
        Finish();
        _cluster.Expect("BITCOUNT bits", "4");
        _cluster.Expect($"GETRANGE own {length} -1", "ab");
        _cluster.Expect($"GETRANGE foreign {length} -1", "abc");
        _cluster.Expect("GETRANGE own 0 0", "@");
        _cluster.Expect("GETRANGE foreign 0 0", "@");
        Assert.IsGreaterThan(400, ReplyText.Read(_cluster.C.Run("TTL", "foreign")).Number);
    }

    [TestMethod]
    public void Transaction_ThatFits_StaysOneEntry()
    {
        long entries = _cluster.A.Keyspace.Statistics.JournalEntries;
        Assert.IsTrue(new SteppedClient(_cluster.A).SendWords(["EVAL", Large, "1", "large"], ["COPY", "large", "copy"]).GoOn());
        Assert.AreEqual(entries + 1, _cluster.A.Keyspace.Statistics.JournalEntries);
    }

    /// <param name="commands">Run in one transaction with the large script.</param>
    /// <param name="first">Whether that comes first.</param>
    private SteppedClient Commit(string[] commands, bool first = false)
    {
        _cluster.Agree();
        Shrink(_cluster.A);
        string[][] others = [.. commands.Select(static command => command.Split(' '))];
        string[] script = ["EVAL", Large, "1", "large"];
        SteppedClient client = new SteppedClient(_cluster.A).SendWords(first ? [script, .. others] : [.. others, script]);
        _cluster.WaitUntil(client.GoOnUntilSliced, "the transaction starts");
        Assert.IsTrue(client.Ticket.IsCommitted);
        return client;
    }

    private void Finish()
    {
        _cluster.WaitUntil(new SteppedClient(_cluster.A).Send("EXISTS large").GoOn, "the transaction ends");
        _cluster.Agree();
        _cluster.Expect("SCARD large", "2500");
        _cluster.Check();
    }
}
