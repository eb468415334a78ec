using Marekvs.Cluster.Gossip.Reads;
using Marekvs.Cluster.Gossip.Wire;
using Marekvs.Simulation.Tests.Ownership;
using Marekvs.Simulation.Tests.Reads;

namespace Marekvs.Simulation.Tests.Local;

/// <summary>Blind writes to remote keys wait for no peer, and leave the data that a single node would have.</summary>
[TestClass]
public sealed class BlindWriteTests
{
    [TestMethod]
    [DataRow("INCRBY $k 5", "SET $k 10", "GET $k", "10")]
    [DataRow("INCRBY $k 5", "MSET $k 10 {$k}2 x", "MGET $k {$k}2", "10 x")]
    [DataRow("SET $k old EX 50", "SET $k new", "GET $k; TTL $k", "new :-1")]
    [DataRow("SET $k old", "SET $k new EXAT 2000000000", "EXPIRETIME $k", ":2000000000")]
    [DataRow("SET $k old EX 50; PERSIST $k", "PSETEX $k 50 new", "EXISTS $k", ":0")]
    [DataRow("SADD $k a; EXPIRE $k 50", "SETEX $k 9 v; DEL $k; SADD $k b", "SCARD $k; TTL $k", ":1 :-1")]
    [DataRow("INCRBY $k 5", "DEL $k", "EXISTS $k", ":0")]
    [DataRow("HINCRBY $k f 5; HSET $k g 1 h 2", "UNLINK $k", "EXISTS $k", ":0")]
    [DataRow("XADD $k * f v; XGROUP CREATE $k g 0", "DEL $k", "EXISTS $k", ":0")]
    [DataRow("HINCRBY $k f 5; HINCRBY $k g 6", "HSET $k f 1", "HMGET $k f g", "1 6")]
    [DataRow("HSET $k f 5; HPEXPIRE $k 100 FIELDS 1 f", "HMSET $k f 1", "HGET $k f", "1")]
    [DataRow("HSET $k g 1; EXPIREAT $k 2000000000", "HSET $k f 1", "HLEN $k; EXPIRETIME $k", ":2 :2000000000")]
    [DataRow("SADD $k a; PEXPIRE $k 10", "SADD $k b", "SCARD $k; TTL $k", ":1 :-1")]
    [DataRow("ZINCRBY $k 5 m; ZADD $k 3 n", "ZADD $k 1 m", "ZRANGE $k 0 -1 WITHSCORES", "m 1 n 3")]
    [DataRow("ZINCRBY $k 5 m", "GEOADD $k 13.361389 38.115556 m", "ZSCORE $k m", "3479099956230698")]
    [DataRow("RPUSH $k b c", "RPUSH $k d; LPUSH $k a", "LRANGE $k 0 -1", "a b c d")]
    public void Write_OverUnseenData_HasTheResultOfOneNode(string before, string write, string read, string expected)
    {
        using var mode = new LocalMode();
        mode.Run(mode.Other, before);
        mode.Cluster.Run(40);

        mode.RunAtOnce(mode.Writer, write);

        mode.Expect(read, expected);
    }

    /// <summary>The journals are complete, so their streams alone would give the new node the donor's vector.</summary>
    [TestMethod]
    [DataRow("SET", 20)]
    [DataRow("SET", 50)]
    [DataRow("SET", 200)]
    [DataRow("INCRBY", 50)]
    public void Delete_StreamedToANewOwnerBeforeWhatItRemoved_StaysInEffect(string write, int latency)
    {
        using var cluster = new MovingCluster(MovingOptions.Hasty(), replicas: 1) { Started = LocalMode.Enable };
        SimulatedNode[] nodes = cluster.Form(3);
        cluster.Settle();
        string[] keys = [.. cluster.Keys("k").Take(40)];
        Array.ForEach(keys, key => cluster.Run(nodes[2], write, key, "5"));
        cluster.Run(1000);
        Array.ForEach(keys, key => cluster.Run(nodes[0], "DEL", key));
        cluster.Run(1000);
        cluster.Network.Latency = (from, _) => from == nodes[2].Number ? latency : 0;

        SimulatedNode joined = cluster.Add();
        cluster.Await(() => cluster.Active.Contains(joined));

        Assert.AreEqual("", string.Join(' ', keys.Where(key => cluster.Run(joined, "EXISTS", key).Number != 0)));
    }

    [TestMethod]
    [DataRow("SET $k 5 EXAT 2000000000", "SET $k 6 KEEPTTL; EXPIRETIME $k", "OK :2000000000")]
    [DataRow("SET $k 5", "SET $k 6 GET", "5")]
    [DataRow("ZADD $k 5 m", "ZADD $k GT 1 m", ":0")]
    [DataRow("SADD $k m", "EVAL \"return redis.call('SADD', ARGV[1], 'm')\" 0 $k", ":0")]
    public void Write_ThatUsesTheValue_FetchesIt(string before, string write, string expected)
    {
        using var mode = new LocalMode();
        mode.Run(mode.Other, before);
        mode.Cluster.Run(40);

        Assert.AreEqual(expected, mode.Run(mode.Writer, write));
    }

    [TestMethod]
    [DataRow("SET $k 10", "GET $k", "10")]
    [DataRow("SET $k 10", "INCR $k", ":11")]
    [DataRow("DEL $k", "GET $k", "")]
    public void Read_WhileTheOwnersLackTheWrite_SeesIt(string write, string read, string expected)
    {
        using var mode = new LocalMode();
        mode.Run(mode.Owners[0], "INCRBY $k 5");
        mode.Cluster.Run(3000);
        HoldStreams(mode, (from, _) => from == mode.Writer.Number);
        mode.RunAtOnce(mode.Writer, write);

        SteppedClient reader = mode.Send(mode.Writer, read);
        mode.Cluster.RunUntil(reader.GoOn, 200);
        mode.Cluster.Network.Release(mode.Cluster.Now);

        Assert.AreEqual(expected, mode.Finish(reader));
    }

    [TestMethod]
    [DataRow("INCR $k", "SET $k 100", "GET $k", "120")]
    [DataRow("INCR $k", "DEL $k", "GET $k", "20")]
    [DataRow("HINCRBY $k f 1", "HSET $k f 100", "HGET $k f", "120")]
    public void Increments_ThatOvertakeTheWrite_AllCount_AndEarlierOnesDoNot(string increment, string write, string read, string expected)
    {
        using var mode = new LocalMode();
        void count()
        {
            for (int i = 0; i < 10; i++, mode.Cluster.Step())
            {
                mode.Run(mode.Owners[0], increment);
                mode.Run(mode.Other, increment);
            }
        }

        count();
        mode.Cluster.Run(40);
        HoldStreams(mode, (from, _) => from == mode.Writer.Number);
        mode.RunAtOnce(mode.Writer, write);
        count();
        mode.Cluster.Network.Release(mode.Cluster.Now);

        mode.Expect(read, expected);
    }

    [TestMethod]
    public void Delete_AtANodeWithAFastClock_SparesALaterWrite()
    {
        using var mode = new LocalMode();
        mode.Writer.Time.Jump(TimeSpan.FromSeconds(3));

        mode.RunAtOnce(mode.Writer, "DEL $k");
        mode.RunAtOnce(mode.Owners[0], "SADD $k later");

        mode.Expect("SMEMBERS $k", "later");
    }

    [TestMethod]
    public void Delete_DuringANetworkPartition_SparesTheOtherSidesWrites()
    {
        using var mode = new LocalMode();
        mode.Run(mode.Owners[0], "SADD $k before");
        mode.Cluster.Run(300);
        mode.Cluster.CutOff(mode.Writer);
        mode.Cluster.Run(1000);
        mode.Run(mode.Owners[0], "SADD $k during");
        mode.Cluster.Run(300);

        mode.RunAtOnce(mode.Writer, "DEL $k");
        mode.Cluster.Heal();
        mode.Cluster.Run(2000);

        mode.Expect("SMEMBERS $k", "during");
    }

    [TestMethod]
    public void Write_ThatOnlyOneOwnerHadWhenItWasReplaced_GoesEverywhere()
    {
        using var mode = new LocalMode();
        HoldStreams(mode, (from, to) => (from, to) == (mode.Owners[0].Number, mode.Owners[1].Number));
        mode.Run(mode.Owners[0], "INCRBY $k 5");
        mode.Cluster.Run(40);
        mode.RunAtOnce(mode.Writer, "SET $k 10");
        mode.Cluster.Run(40);
        mode.Cluster.Network.Release(mode.Cluster.Now);
        mode.Cluster.Run(4000);

        mode.Expect("GET $k", "10");
    }

    [TestMethod]
    [DataRow(0)]
    [DataRow(50)]
    public void Write_SurvivesACrashOfAllNodes(int crashAfter)
    {
        using var mode = new LocalMode();
        mode.Run(mode.Owners[0], "INCRBY $k 5");
        mode.Cluster.Run(40);
        mode.RunAtOnce(mode.Writer, "SET $k 10");
        mode.Cluster.Run(crashAfter);

        mode.Cluster.Nodes.ForEach(node => mode.Cluster.Kill(node, backAfter: 100));
        mode.Cluster.Settle(withCopies: true);

        mode.Expect("GET $k", "10");
    }

    [TestMethod]
    [DataRow("SET $k v")]
    [DataRow("PSETEX $k 50 v")]
    public void StaleCopy_OfAnotherType_DoesNotDecideTheReply(string stale)
    {
        using var mode = new LocalMode();
        mode.RunAtOnce(mode.Writer, stale);
        mode.Cluster.Run(40);
        mode.Run(mode.Owners[0], "DEL $k; SADD $k a");
        mode.Cluster.Run(40);

        Assert.AreEqual(":1", mode.Run(mode.Writer, "SADD $k b"));
        mode.Expect("SCARD $k", ":2");
    }

    [TestMethod]
    [DataRow(false)]
    [DataRow(true)]
    public void Delete_OfALargeCollection_MovesNoElements_AndLeavesNoTombstonesForThem(bool isCold)
    {
        using var mode = new LocalMode(isCold: isCold);
        mode.Run(mode.Owners[0], $"SADD $k {string.Join(' ', Enumerable.Range(0, 2000))}");
        mode.Cluster.Run(6000);
        mode.Cluster.Network.Traffic.Clear();

        mode.RunAtOnce(mode.Writer, "DEL $k");
        mode.Cluster.Run(30);

        Assert.IsLessThan(2, mode.Owners.Max(owner => owner.Keyspace.Data.Tombstones.Count));
        mode.Expect("EXISTS $k", ":0");
        Assert.IsLessThan(10_000, mode.Cluster.Network.Traffic.Bytes(_ => true));
    }

    [TestMethod]
    [DataRow("SET {$k}# v", false)]
    [DataRow("SET {$k}# v", true)]
    [DataRow("SET {$k}# v; GET {$k}#", false)]
    public void NewKeys_DuringANetworkPartition_DoNotGrowTheLeaseTable_AndAreDroppedAfterIt(string write, bool isCold)
    {
        using var mode = new LocalMode(isCold, new ReadOptions { CopiesMax = 10, SweepPartitions = 4096, DropAfterMilliseconds = 3000 });
        mode.Cluster.CutOff(mode.Writer);
        mode.Cluster.Run(4000);
        for (int i = 0; i < 80; i++)
        {
            Array.ForEach(write.Replace("#", $"{i}", StringComparison.Ordinal).Split("; "), command => mode.Run(mode.Writer, command));
        }

        mode.Cluster.Run(2000);
        Assert.AreEqual(20, mode.Writer.Reads!.Table.Count);

        mode.Cluster.Heal();
        Assert.IsTrue(mode.Cluster.RunUntil(() => mode.Writer.Keyspace.Data.Partitions.Keys.All(static keys => keys == 0), 60_000));
        Assert.AreEqual(80, mode.Owners.Min(static owner => owner.Keyspace.Statistics.Keys));
    }

    [TestMethod]
    public void NewKeys_WithLongNames_FillTheLeaseTableSooner()
    {
        using var mode = new LocalMode(reads: new ReadOptions { CopiesMax = 100 });
        string name = "{$k}" + new string('x', 9 * ReadOptions.LeaseBytes);
        for (int i = 0; i < 80; i++)
        {
            mode.Run(mode.Writer, $"HSET {name}{i} a 1 b 2");
        }

        mode.Cluster.Run(200);
        Assert.AreEqual(20, mode.Writer.Reads!.Table.Count);
        mode.Expect($"HLEN {name}79", ":2");
    }

    [TestMethod]
    [DataRow("SET $k 10", "10")]
    [DataRow("DEL $k", "")]
    public void Read_OfAWriteThatTheFullLeaseTableDoesNotTrack_SeesIt(string write, string expected)
    {
        using var mode = new LocalMode(reads: new ReadOptions { CopiesMax = 1 });
        mode.Run(mode.Owners[0], "INCRBY $k 5");
        mode.Cluster.Run(3000);
        HoldStreams(mode, (from, _) => from == mode.Writer.Number);
        mode.RunAtOnce(mode.Writer, "MSET {$k}1 v {$k}2 v");
        mode.RunAtOnce(mode.Writer, write);
        mode.Cluster.Step();
        Assert.AreEqual(2, mode.Writer.Reads!.Table.Count);

        SteppedClient reader = mode.Send(mode.Writer, "GET $k");
        mode.Cluster.RunUntil(reader.GoOn, 200);
        mode.Cluster.Network.Release(mode.Cluster.Now);

        Assert.AreEqual(expected, mode.Finish(reader));
    }

    [TestMethod]
    public void NewKeys_AtASustainedRate_CauseNoRequests_AndDoNotPileUp()
    {
        using var mode = new LocalMode();
        mode.Cluster.Network.Traffic.Clear();
        for (int i = 0; i < 1500; i++, mode.Cluster.Step())
        {
            mode.RunAtOnce(mode.Writer, (i % 3) switch { 0 => $"SET {{$k}}{i} v", 1 => $"HSET {{$k}}{i} f v", _ => $"DEL {{$k}}{i}" });
            Assert.IsTrue(mode.Cluster.Nodes.TrueForAll(node => node.Keyspace.Context.Clears.IsEmpty));
        }

        Assert.AreEqual(0, Requests(mode), $"{mode.Cluster.Network.Traffic}");
        Assert.IsLessThan(600, mode.Writer.Reads!.Table.Count);
        mode.Cluster.Run(100);
        Assert.AreEqual(1000, mode.Owners[0].Keyspace.Statistics.Keys);
    }

    [TestMethod]
    [DataRow(false)]
    [DataRow(true, DisplayName = "a paged copy is not read by the protocol thread")]
    public void Producer_ThatOnlyPushes_KeepsOnlyItsRecentElements(bool isCold)
    {
        using var mode = new LocalMode(isCold: isCold);
        StoreGuard.Attach(mode.Writer.Store);
        for (int i = 0; i < 1500; i++, mode.Cluster.Step())
        {
            SteppedClient client = mode.Send(mode.Writer, $"RPUSH $k {i}");
            Assert.IsTrue(client.GoOn(), "it waits for no peer");
            Assert.IsLessThan(600, client.Reply!.Number);
        }

        mode.Expect("LLEN $k; LINDEX $k 0; LINDEX $k -1", ":1500 0 1499");
    }

    [TestMethod]
    public void OnlyTheFirstUseOfAValue_TakesARoundTrip()
    {
        using var mode = new LocalMode();
        string far = mode.Cluster.Keys("far").First(key => !mode.Writer.Replica.Holdings.IsHeld(Ownership.MovingCluster.PartitionOf(key)));
        string script = $"EVAL \"return redis.call('INCR', KEYS[1]) + redis.call('INCR', KEYS[2])\" 2 $k {far}";
        mode.Cluster.SetLatency(withinRegion: 50, betweenRegions: 0);
        long start = mode.Cluster.Now;
        mode.RunAtOnce(mode.Writer, "SET $k 10");
        Assert.AreEqual((":12", 1), (mode.Run(mode.Writer, script), (mode.Cluster.Now - start) / 100));

        mode.Cluster.Network.Traffic.Clear();
        Assert.AreEqual(":14", mode.RunAtOnce(mode.Writer, script));
        Assert.AreEqual("12 2", mode.RunAtOnce(mode.Writer, $"MGET $k {far}"));
        Assert.AreEqual(":13 :1", mode.RunAtOnce(mode.Writer, "INCR $k; EXPIRE $k 100"));
        mode.Cluster.Run(200);
        Assert.AreEqual(0, Requests(mode), $"{mode.Cluster.Network.Traffic}");
    }

    private static long Requests(LocalMode mode) => mode.Cluster.Network.Traffic.Messages(
        flow => flow.From == mode.Writer.Number && flow.Kind != MessageKind.Taken && mode.Writer.Reads!.Takes(flow.Kind));

    private static void HoldStreams(LocalMode mode, Func<ushort, ushort, bool> isHeld) =>
        mode.Cluster.Network.Holds = (from, to, bytes) => (MessageKind)bytes[0] == MessageKind.Batch && isHeld(from, to);
}
