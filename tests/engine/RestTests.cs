using Marekvs.Abstractions.Crdt;
using Marekvs.Modules.Hashes;
using Marekvs.Modules.Keys;
using Marekvs.Modules.Lists;
using Marekvs.Modules.Sets;
using Marekvs.Modules.Streams;
using Marekvs.Modules.Strings;
using Marekvs.Modules.Zsets;
using Marekvs.Testing;

namespace Marekvs.Storage.Engine.Tests;

/// <summary>Small keys that the store has as they are lie in blocks, and nobody sees a difference.</summary>
[TestClass]
public sealed class RestTests : IAsyncDisposable
{
    private const string Fifty = "xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx";

    private readonly KeyspaceRunner _runner = new(
        new RunnerSettings(), new SortedStore(), new StringsModule(), new ListsModule(), new StreamsModule(),
        new HashesModule(), new SetsModule(), new ZsetsModule(), new KeysModule(), new FlushModule());

    private int Blocks => _runner.Keyspace.Data.Shards.Sum(shard => shard.PackedKeys);

    private int Awake => _runner.Keyspace.Data.Shards.Sum(shard => shard.Table.Count);

    public ValueTask DisposeAsync() => _runner.DisposeAsync();

    [TestMethod]
    [DataRow("SET k value", "GET k", "$5\r\nvalue\r\n")]
    [DataRow("SET k value EX 100", "GET k", "$5\r\nvalue\r\n")]
    [DataRow("SET k value EX 100", "TTL k", ":100\r\n")]
    [DataRow("INCRBY k 7", "GET k", "$1\r\n7\r\n")]
    [DataRow("INCREX k BYINT 7 EX 100", "GET k", "$1\r\n7\r\n")]
    [DataRow("INCREX k BYINT 7 EX 100", "TTL k", ":100\r\n")]
    [DataRow("INCRBY k -7", "GET k", "$2\r\n-7\r\n")]
    [DataRow("RPUSH k a b c", "LRANGE k 0 -1", "*3\r\n$1\r\na\r\n$1\r\nb\r\n$1\r\nc\r\n")]
    [DataRow("XADD k 1-1 field value", "XLEN k", ":1\r\n")]
    [DataRow("RPUSH k a b c", "TYPE k", "+list\r\n")]
    [DataRow("HSET k a 1 b 2", "HGET k b", "$1\r\n2\r\n")]
    [DataRow("HINCRBY k a 7", "HGET k a", "$1\r\n7\r\n")]
    [DataRow("SADD k a b", "SISMEMBER k b", ":1\r\n")]
    [DataRow("ZADD k 3 a 1 b 2 c", "ZRANGE k 0 -1", "*3\r\n$1\r\nb\r\n$1\r\nc\r\n$1\r\na\r\n")]
    [DataRow("ZINCRBY k 2 a", "ZSCORE k a", "$1\r\n2\r\n")]
    public async Task Read_OfKeyAtRest_AnswersAndLetsItRest(string write, string read, string expected)
    {
        _runner.Run(write);
        await _runner.Keyspace.CheckpointAsync();
        Assert.AreEqual((1, 0), (Blocks, Awake));
        Assert.AreEqual(expected, _runner.Run(read));
        Assert.AreEqual((1, 0), (Blocks, Awake));
        Assert.AreEqual(":1\r\n", _runner.Run("DBSIZE"));
        Assert.AreEqual("$1\r\nk\r\n", _runner.Run("RANDOMKEY"));
        Assert.AreEqual("*1\r\n$1\r\nk\r\n", _runner.Run("KEYS *"));
        Assert.AreEqual((1, 0), (Blocks, Awake));
    }

    [TestMethod]
    public async Task ReadAhead_OfColdKeysAndOtherWords_SparesTheirCallsTheWait()
    {
        _runner.Run("MSET a 1 b 2");
        await _runner.Keyspace.CheckpointAsync();
        _runner.Keyspace.Data.Memory.DropClean();
        await _runner.Keyspace.ReadAheadAsync(0, ["a"u8.ToArray(), "channel"u8.ToArray(), "b"u8.ToArray()]);

        // Off the thread that has read them.
        await Task.Yield();
        Assert.AreEqual("*2\r\n$1\r\n1\r\n$1\r\n2\r\n", _runner.Run("MGET a b"));
        Assert.AreEqual((0, 0), (_runner.Keyspace.Statistics.ColdCalls, Awake));
    }

    /// <summary>The figures of Redis 7.0 are 176, 311, 130, 178, 158 and 134.</summary>
    [TestMethod]
    [DataRow("HSET user:123456 name name123456 email mail123456@example.org age 34 city Berlin score 123456", 147)]
    [DataRow("SADD tags:123456 a b c", 67)]
    [DataRow("ZADD z:123456 1 a 2 b 3 c", 91)]
    [DataRow("RPUSH l:123456 a b c", 88)]
    [DataRow("SET s:123456 " + Fifty + Fifty, 152)]
    [DataRow("INCR c:123456", 64)]
    [DataRow("INCREX c:123456 EX 100", 72)]
    public async Task SmallKey_AtRest_TakesLittleMoreThanItsData(string write, int bytesMax)
    {
        _runner.Run(write);
        await _runner.Keyspace.CheckpointAsync();
        Assert.AreEqual((1, 0), (Blocks, Awake));
        Assert.IsLessThanOrEqualTo(bytesMax, _runner.Keyspace.Statistics.ResidentBytes);
    }

    [TestMethod]
    public async Task Counter_WithDeadline_Rests()
    {
        _runner.Run("INCR k");
        _runner.Run("EXPIRE k 100");
        await _runner.Keyspace.CheckpointAsync();
        Assert.AreEqual((1, 0), (Blocks, Awake));
        Assert.AreEqual("$1\r\n1\r\n", _runner.Run("GET k"));
        Assert.AreEqual(":2\r\n", _runner.Run("INCR k"));
        Assert.AreEqual(":100\r\n", _runner.Run("TTL k"));
    }

    [TestMethod]
    public async Task Write_OfAPackedKey_LeavesItPacked()
    {
        _runner.Run("RPUSH k a b");
        await _runner.Keyspace.CheckpointAsync();
        Assert.AreEqual(":3\r\n", _runner.Run("RPUSH k c"));
        Assert.AreEqual((1, 0), (Blocks, Awake));
        await _runner.Keyspace.CheckpointAsync();
        await _runner.CrashAsync();
        Assert.AreEqual(":3\r\n", _runner.Run("LLEN k"));
    }

    [TestMethod]
    public async Task Write_ThatChangesNothing_LeavesItPacked()
    {
        _runner.Run("SET k v");
        await _runner.Keyspace.CheckpointAsync();
        Assert.AreEqual("$-1\r\n", _runner.Run("SET k w NX"));
        Assert.AreEqual((1, 0, 0), (Blocks, Awake, _runner.Keyspace.Statistics.DirtyKeys));
        Assert.AreEqual("$1\r\nv\r\n", _runner.Run("GET k"));
    }

    [TestMethod]
    public async Task KeyAtRest_PastItsDeadline_Goes()
    {
        _runner.Run("SET k v PX 1000");
        _runner.Run("RPUSH l a");
        _runner.Run("PEXPIRE l 1000");
        await _runner.Keyspace.CheckpointAsync();
        Assert.AreEqual((2, 0), (Blocks, Awake));
        _runner.Advance(1_001);
        Assert.AreEqual("$-1\r\n", _runner.Run("GET k"));
        _runner.TakeEvents();
        _runner.Advance(10_000);
        await _runner.Keyspace.TickAsync();
        Assert.AreEqual(":0\r\n", _runner.Run("DBSIZE"));
        await _runner.Keyspace.CheckpointAsync();
        Assert.AreEqual((0, 0), (Blocks, Awake));
    }

    [TestMethod]
    public async Task IdleTime_OfKeyAtRest_IsThatOfTheKey()
    {
        _runner.Run("SET k v");
        await _runner.Keyspace.CheckpointAsync();
        _runner.Advance(50_000);
        Assert.AreEqual(":50\r\n", _runner.Run("OBJECT IDLETIME k"));
        _runner.Run("GET k");
        _runner.Advance(10_000);
        Assert.AreEqual(":10\r\n", _runner.Run("OBJECT IDLETIME k"));
        Assert.AreEqual(":1\r\n", _runner.Run("TOUCH k"));
        Assert.AreEqual(":0\r\n", _runner.Run("OBJECT IDLETIME k"));
        Assert.AreEqual((1, 0), (Blocks, Awake));
    }

    [TestMethod]
    public async Task MemoryInUse_IsThatOfBlocksAndEntries()
    {
        const int Keys = 3_000;
        var random = new Random(3);
        for (int i = 0; i < Keys; i++)
        {
            _runner.Run($"SET k{i} {new string('v', random.Next(1, 600))}");
        }

        await _runner.Keyspace.CheckpointAsync();
        Assert.AreEqual(Keys, _runner.Keyspace.Statistics.ResidentKeys);
        Assert.AreEqual(_runner.Keyspace.Data.Shards.Sum(static shard => shard.Blocks.Bytes), _runner.Keyspace.Statistics.ResidentBytes);
        for (int i = 0; i < Keys; i++)
        {
            _runner.Run(i % 2 == 0 ? $"DEL k{i}" : $"APPEND k{i} more");
        }

        await _runner.Keyspace.CheckpointAsync();
        _runner.Keyspace.Data.Packing.PackIdle(long.MaxValue);
        Assert.AreEqual(Keys / 2, _runner.Keyspace.Statistics.ResidentKeys);
        foreach (Shard shard in _runner.Keyspace.Data.Shards)
        {
            Assert.AreEqual(shard.Blocks.Bytes, shard.ResidentBytes);
        }

        _runner.Run("FLUSHALL");
        Assert.AreEqual(0, _runner.Keyspace.Statistics.ResidentBytes);
    }

    /// <summary>Calls that wait for a key to go hear of it, though nobody woke it.</summary>
    [TestMethod]
    [DataRow(true)]
    [DataRow(false)]
    public async Task Flush_OfKeyThatIsNotAwake_EndsWaitsForItsLoss(bool isOnDisk)
    {
        _runner.Run("XGROUP CREATE s g $ MKSTREAM");
        Task<string> waiting = _runner.Connect().Start("XREADGROUP GROUP g c BLOCK 0 STREAMS s >");
        await (isOnDisk ? _runner.Keyspace.ReloadAsync() : _runner.Keyspace.CheckpointAsync());
        _runner.Run("FLUSHALL");
        Assert.StartsWith("-NOGROUP", await waiting.WaitAsync(Eventually.Patience));
    }

    /// <summary>The newest write of this node is known of a key at rest: copies may go only when owners have
    /// it.</summary>
    [TestMethod]
    [DataRow("SET k v", 0)]
    [DataRow("RPUSH k a b", 0)]
    [DataRow("RPUSH k a b|LPOP k", 0)]
    [DataRow("SET k v", 5)]
    public async Task WrittenThrough_IsKept(string lines, int later)
    {
        foreach (string line in lines.Split('|'))
        {
            _runner.Run(line);
        }

        KeyEntry written = Find();
        written.WrittenThrough = new Stamp(written.WrittenThrough.Value + (ulong)later);
        Stamp expected = written.WrittenThrough;
        await _runner.Keyspace.CheckpointAsync();
        Assert.AreEqual((1, 0), (Blocks, Awake));
        Assert.AreEqual(expected, Find().WrittenThrough);
        Assert.AreNotSame(written, Find());
    }

    [TestMethod]
    [TestCategory(Tier.Integration)]
    [DataRow(40)]
    [DataRow(1000)]
    public async Task Keys_OfAllSizesUnderATinyBound_AreNeverWrong(int bytesMax)
    {
        const int Keys = 400;
        _runner.Keyspace.MemoryMax = 64 * 1024;
        int rested = 0;
        var random = new Random(bytesMax);
        var expected = new Dictionary<int, string>();
        for (int step = 0; step < 6_000; step++)
        {
            int key = random.Next(Keys);
            if (random.Next(3) == 0)
            {
                expected[key] = new string((char)('a' + random.Next(26)), random.Next(bytesMax));
                Assert.AreEqual("+OK\r\n", _runner.Connection.RunArguments("SET", $"k{key}", expected[key]));
            }
            else
            {
                string reply = expected.TryGetValue(key, out string? value) ? Resp.Bulk(value) : "$-1\r\n";
                Assert.AreEqual(reply, _runner.Run($"GET k{key}"));
            }

            if (step % 50 == 0)
            {
                await _runner.Keyspace.CheckpointAsync();
                rested = Math.Max(rested, Blocks);
            }
        }

        Assert.AreEqual($":{expected.Count}\r\n", _runner.Run("DBSIZE"));
        Assert.IsGreaterThan(0, rested);
    }

    private KeyEntry Find()
    {
        Shard shard = _runner.Keyspace.Data.ShardOf("k"u8);
        return shard.Find(_runner.Keyspace.Data.HashOf("k"u8), "k"u8)!;
    }
}
