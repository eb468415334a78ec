using Marekvs.Abstractions;
using Marekvs.Abstractions.Records;
using Marekvs.Cluster.Gossip.AntiEntropy;
using Marekvs.Cluster.Gossip.Wire;
using Marekvs.Simulation.Tests.Ownership;
using Marekvs.Simulation.Tests.Reads;
using Marekvs.Testing;

namespace Marekvs.Simulation.Tests.Scenarios;

/// <summary>RENAME of a large key: a hidden copy and one record that publishes it. A replica that cannot apply the record is repaired.</summary>
[TestClass]
[TestCategory(Tier.Integration)]
public sealed class LargeRenameTests
{
    private const int Size = 300;
    private static readonly string Members = string.Join(' ', Enumerable.Range(0, Size));
    private static readonly string Pairs = string.Join(' ', Enumerable.Range(0, Size).Select(static i => $"{i} m{i}"));

    [TestMethod]
    [DataRow("SADD", "SCARD", false)]
    [DataRow("RPUSH", "LLEN", false)]
    [DataRow("HSET", "HLEN", false)]
    [DataRow("ZADD", "ZCARD", false)]
    [DataRow("SADD", "SCARD", true)]
    [DataRow("RPUSH", "LLEN", true)]
    [DataRow("HSET", "HLEN", true)]
    [DataRow("ZADD", "ZCARD", true)]
    public void Rename_BackAndForth_NeedsNoRepair(string add, string count, bool isCold)
    {
        using ScenarioCluster cluster = Cluster(isCold);
        cluster.Run(cluster.B, $"{add} {{t}}a {(add is "HSET" or "ZADD" ? Pairs : Members)}", "EXPIRE {t}a 1000", $"SADD {{t}}b {Members}");
        cluster.Agree();
        string[] content = NodeChecks.Show(cluster.B, "{t}a").Split(' ', ',');
        cluster.Network.Traffic.Clear();

        cluster.Run(cluster.A, "RENAME {t}a {t}b");
        cluster.Agree();
        cluster.Run(cluster.B, "RENAME {t}b {t}a");
        cluster.Agree();
        cluster.Run(cluster.C, "RENAME {t}a {t}b");
        cluster.Agree();

        Assert.AreEqual(0, RepairedBytes(cluster));
        foreach (SimulatedNode node in cluster.Nodes)
        {
            CollectionAssert.AreEquivalent(content, NodeChecks.Show(node, "{t}b").Split(' ', ','));
        }

        cluster.Expect($"{count} {{t}}b", $"{Size}");
        cluster.Expect("DBSIZE", "1");
        cluster.Check();
    }

    [TestMethod]
    [DataRow(false)]
    [DataRow(true)]
    public void MovedElements_ChangedOnEveryNode_NeedNoRepair_AndLeaveNoDigest(bool isCold)
    {
        using ScenarioCluster cluster = Cluster(isCold);
        ushort partition = KeyAddress.PartitionOf("t"u8);
        ulong empty = cluster.A.Replica.Partitions.RootOf(partition);
        cluster.Run(cluster.B, $"HSET {{t}}a {Pairs}", "HEXPIRE {t}a 1000 FIELDS 1 3");
        cluster.Agree();
        cluster.Network.Traffic.Clear();

        cluster.Run(cluster.A, "RENAME {t}a {t}b", "HSET {t}b 0 x", "HSET {t}a 0 y");
        cluster.Run(cluster.B, "HDEL {t}b 1", "HSET {t}b 2 z");
        cluster.Run(cluster.C, "HPERSIST {t}b FIELDS 1 3");
        cluster.Agree();
        cluster.Expect("HMGET {t}b 0 2 3 4", "x z m3 m4");
        cluster.Expect("HTTL {t}b FIELDS 2 1 3", "-2 -1");
        cluster.Expect("HGETALL {t}a", "0 y");

        cluster.Run(cluster.C, $"HDEL {{t}}b {Members}", "DEL {t}a");
        cluster.Agree();
        Assert.AreEqual(0, RepairedBytes(cluster));
        Assert.AreEqual(empty, cluster.A.Replica.Partitions.RootOf(partition));
        cluster.Check();
    }

    [TestMethod]
    [DataRow("SADD {t}a late 7", "7 late", Size)]
    [DataRow("SREM {t}a 7", "", Size)]
    [DataRow("DEL {t}a", "", Size)]
    [DataRow("SADD {t}b early", "", Size + 1)]
    [DataRow("DEL {t}b", "", Size)]
    [DataRow("FLUSHALL", "", Size)]
    [DataRow("RENAME {t}a {t}c", "", Size)]
    [DataRow("RENAME {t}a {t}b", "", Size)]
    public void ConcurrentWrite_MergesAsWithASmallKey(string concurrent, string source, int destination)
    {
        using ScenarioCluster cluster = Cluster();
        cluster.Run(cluster.C, $"SADD {{t}}a {Members}", "SADD {t}b old");
        cluster.Agree();
        cluster.Part();
        cluster.Run(cluster.A, "RENAME {t}a {t}b", "SET other 1");
        cluster.Run(cluster.B, concurrent);
        cluster.Meet();
        cluster.Agree();

        cluster.Expect("SMEMBERS {t}a", source);
        cluster.Expect("SCARD {t}b", $"{destination}");
        cluster.Expect("SCARD {t}c", concurrent.EndsWith('c') ? $"{Size}" : "0");
        cluster.Expect("GET other", "1");
        cluster.Check();
    }

    [TestMethod]
    [DataRow("DEL {t}b", 0)]
    [DataRow("SREM {t}b 7", Size - 1)]
    [DataRow("FLUSHALL", 0)]
    public void Removal_ThatOvertakesTheRename_Holds(string removal, int left)
    {
        using ScenarioCluster cluster = Cluster();
        cluster.Run(cluster.A, $"SADD {{t}}a {Members}");
        cluster.Agree();
        cluster.Network.Holds = (from, to, message) => (from, to) == (cluster.A.Number, cluster.C.Number) && IsBatch(message);
        cluster.Run(cluster.A, "RENAME {t}a {t}b");
        cluster.Run(cluster.B, removal);
        cluster.Network.Holds = static (_, _, _) => false;
        cluster.Release();
        cluster.Wait(100);

        Assert.IsLessThanOrEqualTo(left, int.Parse(ScenarioCluster.Answer(cluster.C, "SCARD {t}b"), provider: null));
        cluster.Agree();
        cluster.Expect("SCARD {t}b", $"{left}");
        cluster.Expect("EXISTS {t}a", "0");
        cluster.Check();
    }

    [TestMethod]
    [DataRow(false, false)]
    [DataRow(true, false)]
    [DataRow(true, true)]
    public void Restart_KeepsTheNewDots(bool isCheckpointed, bool isCold)
    {
        using ScenarioCluster cluster = Cluster(isCold);
        cluster.Run(cluster.B, $"ZADD {{t}}a {Pairs}");
        cluster.Run(cluster.A, "RENAME {t}a {t}b", "ZREM {t}b m0", "ZADD {t}a 1 new");
        foreach (SimulatedNode node in new[] { cluster.A, cluster.B })
        {
            if (isCheckpointed)
            {
                node.Stop();
            }
            else
            {
                node.Crash(losesTail: false);
            }

            cluster.Start(node);
        }

        cluster.Network.Traffic.Clear();
        cluster.Agree();
        cluster.Run(cluster.A, "ZREM {t}b m1");
        cluster.Run(cluster.C, "ZREM {t}b m2");
        cluster.Agree();

        Assert.AreEqual(0, RepairedBytes(cluster));
        cluster.Expect("ZRANGE {t}b 0 1", "m3 m4");
        cluster.Expect("ZRANGE {t}a 0 -1", "new");
        cluster.Check();
    }

    [TestMethod]
    [DataRow(false)]
    [DataRow(true)]
    public void NodeWithANewDisk_GetsTheElements_AndRepairEnds(bool isCold)
    {
        using ScenarioCluster cluster = Cluster(isCold);
        cluster.Run(cluster.C, $"HSET {{t}}a {Pairs}");
        cluster.Run(cluster.C, "RENAME {t}a {t}b");
        string content = NodeChecks.Show(cluster.C, "{t}b");
        cluster.C.Stop();
        cluster.C.Wipe();
        cluster.Start(cluster.C);
        cluster.Agree();

        Assert.AreEqual(content, NodeChecks.Show(cluster.C, "{t}b"));
        cluster.Check();
    }

    [TestMethod]
    [DataRow(false, false)]
    [DataRow(true, false)]
    [DataRow(true, true)]
    public void LargeString_KeepsItsPatches(bool isCold, bool differs)
    {
        using ScenarioCluster cluster = Cluster(isCold);
        cluster.Run(cluster.B, $"SET {{t}}a {new string('x', 3 * Limits.ValuePartBytes)} EX 1000", "SETRANGE {t}a 5 patch", $"SADD {{t}}b {Members}");
        cluster.Agree();
        cluster.Network.Traffic.Clear();
        if (differs)
        {
            cluster.C.Run("SET", "{t}a", "late");
        }

        cluster.Run(cluster.A, "RENAME {t}a {t}b");
        cluster.Agree();
        cluster.Run(cluster.B, "SETBIT {t}b 7 1");
        cluster.B.Crash(losesTail: false);
        cluster.Start(cluster.B);
        cluster.Agree();

        Assert.AreEqual(0, RepairedBytes(cluster));
        cluster.Expect("GETRANGE {t}b 0 10", "yxxxxpatchx");
        cluster.Expect("STRLEN {t}b", $"{3 * Limits.ValuePartBytes}");
        cluster.Expect("EXISTS {t}a", differs ? "1" : "0");
        cluster.Expect("PERSIST {t}b", "1");
        cluster.Agree();
        cluster.Check();
    }

    [TestMethod]
    [DataRow(false)]
    [DataRow(true)]
    public void Stream_KeepsItsGroupsAndIds(bool isCold)
    {
        using ScenarioCluster cluster = Cluster(isCold);
        cluster.Run(cluster.B, [.. Enumerable.Range(1, Size).Select(static i => $"XADD {{t}}a {i}-0 f v"), "XADD {t}a IDMP p once * f v"]);
        cluster.Run(cluster.B, "XGROUP CREATE {t}a g 0", "XREADGROUP GROUP g c COUNT 2 STREAMS {t}a >", "XDEL {t}a 7-0");
        cluster.Run(cluster.C, "XADD {t}b 9999999999999-0 f v", "XGROUP CREATE {t}b g $");
        cluster.Agree();
        string info = cluster.A.Run("XINFO", "STREAM", "{t}a", "FULL");
        cluster.Network.Traffic.Clear();

        cluster.Run(cluster.A, "RENAME {t}a {t}b");
        cluster.Agree();

        Assert.AreEqual(info, cluster.C.Run("XINFO", "STREAM", "{t}b", "FULL"));
        Assert.Contains("3-0", cluster.C.Run("XREADGROUP", "GROUP", "g", "c", "COUNT", "1", "STREAMS", "{t}b", ">"));
        cluster.Run(cluster.B, "XACK {t}b g 1-0", "XADD {t}b IDMP p once * f v");
        cluster.Agree();
        Assert.AreEqual(0, RepairedBytes(cluster));
        Assert.AreEqual(2, ReplyText.Read(cluster.A.Run("XPENDING", "{t}b", "g")).Parts[0].Number);
        cluster.Expect("XLEN {t}b", $"{Size}");
        cluster.Check();
    }

    [TestMethod]
    public void ConcurrentAppends_ToALargeString_AreBothKept()
    {
        using ScenarioCluster cluster = Cluster();
        cluster.Run(cluster.A, $"SET log {new string('x', 3 * Limits.ValuePartBytes)}");
        cluster.Agree();
        cluster.Part();
        cluster.Run(cluster.A, $"APPEND log {new string('a', 500)}");
        cluster.Run(cluster.B, "APPEND log bbb");
        cluster.Meet();
        cluster.Agree();

        cluster.Expect("GETRANGE log -5 -1", "aabbb");
        cluster.Check();
    }

    /// <summary>A copy gives the parts and pages of a sketch new IDs, which must agree across its batches.</summary>
    [TestMethod]
    [DataRow("COPY old new")]
    [DataRow("RENAME old new")]
    public void Filter_CopiedInBatchesOverTime_KeepsItsItems(string command)
    {
        using var cluster = new ScenarioCluster(Delivery.Stream, static options => options with { LargeKeyRecords = 1 });
        cluster.Run(cluster.A, "BF.INSERT old CAPACITY 10000 ITEMS a b c");

        SteppedClient client = new SteppedClient(cluster.A).Send(command);
        cluster.WaitUntil(client.GoOnUntilBuilding, "the build starts");
        cluster.Wait(1000);
        cluster.WaitUntil(client.GoOn, "the command ends");

        cluster.Agree();
        cluster.Expect("BF.MEXISTS new a b c d", "1 1 1 0");
    }

    [TestMethod]
    [DataRow("{t}a")]
    [DataRow("{t}b")]
    public void Counters_OfAnotherNode_KeepOnlyAConcurrentIncrement(string counted)
    {
        using ScenarioCluster cluster = Cluster();
        cluster.Run(cluster.B, $"ZINCRBY {counted} 10 n");
        cluster.Run(cluster.A, $"ZADD {{t}}a {Pairs}", "ZINCRBY {t}a 1 own");
        cluster.Agree();
        cluster.Cut(cluster.B);
        cluster.Run(cluster.A, "RENAME {t}a {t}b");
        cluster.Run(cluster.B, $"ZINCRBY {counted} 1 n");
        cluster.Meet();
        cluster.Check();
        cluster.Agree();

        cluster.Expect($"ZSCORE {counted} n", "1");
        cluster.Expect("ZSCORE {t}b own", "1");
    }

    [TestMethod]
    [DataRow(false)]
    [DataRow(true)]
    public void Counters_OfTheSameNode_GoOnCounting(bool isCold)
    {
        using ScenarioCluster cluster = Cluster(isCold);
        string fields = string.Join(' ', Enumerable.Range(0, 600).Select(static i => $"f{i} {i}"));
        cluster.Run(cluster.A, "HINCRBY {t}a whole 10", "HINCRBYFLOAT {t}a part 1.5", "HINCRBY {t}a brief 3", "HEXPIRE {t}a 1000 FIELDS 2 brief part");
        cluster.Run(cluster.A, $"HSET {{t}}a {fields}", "HINCRBY {t}a f7 10", "HINCRBY {t}b whole 100", "HINCRBY {t}b old 1");
        cluster.Agree();
        Restart(cluster, cluster.A);
        string content = NodeChecks.Show(cluster.A, "{t}a");
        cluster.Network.Traffic.Clear();

        cluster.Run(cluster.A, "RENAME {t}a {t}b", "RENAME {t}b {t}a", "RENAME {t}a {t}b");
        cluster.Agree();

        Assert.AreEqual(content, NodeChecks.Show(cluster.C, "{t}b"));
        cluster.Run(cluster.A, "HINCRBY {t}b whole 1", "HINCRBYFLOAT {t}b part 1", "HINCRBY {t}a whole 1");
        cluster.Run(cluster.B, "HINCRBY {t}b whole 1", "HINCRBY {t}b f7 1", "HDEL {t}b brief");
        cluster.Agree();
        Restart(cluster, cluster.C);
        cluster.Expect("HMGET {t}b whole part f7", "12 2.5 18");
        cluster.Expect("HLEN {t}b", "602");
        cluster.Expect("HGETALL {t}a", "whole 1");
        Assert.AreEqual(0, RepairedBytes(cluster));
        cluster.Check();
    }

    [TestMethod]
    [DataRow("ZINCRBY {t}a 1 n", "n 1", "10")]
    [DataRow("ZINCRBY {t}b 1 n", "", "11")]
    [DataRow("ZREM {t}a n", "", "10")]
    [DataRow("DEL {t}b", "", "10")]
    public void Counters_MergeAsInASmallKey(string concurrent, string source, string destination)
    {
        using ScenarioCluster cluster = Cluster();
        cluster.Run(cluster.A, $"ZADD {{t}}a {Pairs}", "ZINCRBY {t}a 10 n", "ZINCRBY {t}b 100 n", "ZINCRBY {t}b 100 old");
        cluster.Agree();
        cluster.Cut(cluster.B);
        cluster.Run(cluster.A, "RENAME {t}a {t}b");
        cluster.Run(cluster.B, concurrent);
        cluster.Meet();
        cluster.Agree();

        cluster.Expect("ZRANGE {t}a 0 -1 WITHSCORES", source);
        cluster.Expect("ZSCORE {t}b n", destination);
        cluster.Expect("ZCARD {t}b", $"{Size + 1}");
        cluster.Check();
    }

    /// <summary>The node that is away keeps the resets from being forgotten.</summary>
    [TestMethod]
    [DataRow("ZSCORE {t}a gone", "", false)]
    [DataRow("ZINCRBY {t}a 1 gone", "gone 1", false)]
    [DataRow("ZINCRBY {t}a 1 gone", "gone 1", true)]
    public void Counters_ThatWereJustRemoved_StayReset(string concurrent, string source, bool isCold)
    {
        using ScenarioCluster cluster = Cluster(isCold);
        cluster.Run(cluster.A, $"ZADD {{t}}a {Pairs}", "ZINCRBY {t}a 10 gone", "ZINCRBY {t}a 10 set", "ZINCRBY {t}a 10 n");
        cluster.Run(cluster.A, "ZINCRBY {t}b 100 n", "ZINCRBY {t}b 100 old");
        cluster.Agree();
        cluster.Cut(cluster.B);
        cluster.Run(cluster.A, "ZREM {t}a gone", "ZADD {t}a 7 set", "ZREM {t}b n");
        cluster.Wait(200);

        cluster.Run(cluster.A, "RENAME {t}a {t}b");
        cluster.Wait(200);

        Assert.AreEqual("7 10", ScenarioCluster.Answer(cluster.C, "ZMSCORE {t}b set n"));
        cluster.Run(cluster.B, concurrent);
        cluster.Meet();
        cluster.Agree();
        Restart(cluster, cluster.C);
        cluster.Expect("ZRANGE {t}a 0 -1 WITHSCORES", source);
        cluster.Expect("ZMSCORE {t}b set n", "7 10");
        cluster.Expect("ZCARD {t}b", $"{Size + 2}");
        cluster.Check();
    }

    /// <summary>The node that is away keeps the acknowledgements from being forgotten, and has claimed one of their entries.</summary>
    [TestMethod]
    [DataRow("XACK {t}a g 1-0 2-0", "RENAME {t}a {t}b", false)]
    [DataRow("XACK {t}a g 1-0 2-0", "RENAME {t}a {t}b", true)]
    [DataRow("DBSIZE", "XACK {t}a g 1-0 2-0; RENAME {t}a {t}b", false)]
    public void RecentAcknowledgements_AreTakenAlong(string before, string commands, bool isCold)
    {
        using ScenarioCluster cluster = Cluster(isCold);
        Deliver(cluster, "{t}a");
        cluster.Cut(cluster.B);
        cluster.Run(cluster.C, before);
        cluster.Run(cluster.B, "XCLAIM {t}a g other 0 1-0");
        cluster.Wait(200);

        Assert.IsFalse(NeedsRepair(cluster, commands));

        Assert.AreEqual("1 3-0 3-0 c 1", ScenarioCluster.Answer(cluster.C, "XPENDING {t}b g"));
        cluster.C.Crash(losesTail: false);
        cluster.Start(cluster.C);
        cluster.Meet();
        cluster.Agree();
        cluster.Expect("XPENDING {t}b g", "1 3-0 3-0 c 1");
        cluster.Run(cluster.A, "XGROUP CREATE {t}a g 0 MKSTREAM", "XCLAIM {t}b g again 0 2-0 FORCE");
        cluster.Agree();
        cluster.Expect("XPENDING {t}a g - + 10", "");
        cluster.Expect("XPENDING {t}b g", "2 2-0 3-0 again 1 c 1");
        cluster.Check();
    }

    /// <summary>Both streams have the same pending entries. The two acknowledgements survive the delete. A cold node joins only one
    /// survivor into a result, so it leaves the first publication to repair.</summary>
    [TestMethod]
    [DataRow("DBSIZE", false, 10)]
    [DataRow("XADD {t}a * f late", false, 100)]
    [DataRow("XADD {t}a * f late", true, 10)]
    [DataRow("XADD {t}a * f late", true, 100)]
    public void RecentAcknowledgements_OfTheReplacedStream_HideNothing(string concurrent, bool isCold, int acknowledgeMilliseconds)
    {
        using ScenarioCluster cluster = Cluster(isCold, new() { AcknowledgeMilliseconds = acknowledgeMilliseconds });
        Deliver(cluster, "{t}a");
        Deliver(cluster, "{t}b");
        cluster.Cut(cluster.B);
        cluster.Run(cluster.C, "XACK {t}b g 1-0 2-0");
        cluster.Run(cluster.B, concurrent);
        cluster.Wait(200);

        Assert.AreEqual(isCold, NeedsRepair(cluster, "RENAME {t}a {t}b"));
        cluster.Run(cluster.A, "XCLAIM {t}b g other 0 1-0", "XACK {t}b g 3-0");
        Assert.IsFalse(NeedsRepair(cluster, "RENAME {t}b {t}a") && !isCold);
        Assert.IsFalse(NeedsRepair(cluster, "RENAME {t}a {t}b") && !isCold);

        cluster.Meet();
        cluster.Agree();
        cluster.Wait(3000);
        cluster.Expect("XPENDING {t}b g", "2 1-0 2-0 c 1 other 1");
        cluster.Check();
    }

    /// <summary>Both streams have an entry and a group of the same names. </summary>
    [TestMethod]
    [DataRow(2)]
    [DataRow(Size)]
    public void LateAcknowledgement_InTheReplacedStream_SuppressesNoDelivery(int length)
    {
        using ScenarioCluster cluster = Cluster();
        cluster.Run(cluster.B, [.. Enumerable.Range(1, length).Select(static i => $"XADD {{t}}a {i}-0 f new"), "XGROUP CREATE {t}a g 0"]);
        cluster.Run(cluster.B, "XADD {t}b 1-0 f old", "XGROUP CREATE {t}b g 0", "XREADGROUP GROUP g c STREAMS {t}b >");
        cluster.Agree();
        cluster.Cut(cluster.C);
        cluster.Cut(cluster.A, cluster.B);
        cluster.Run(cluster.B, "XACK {t}b g 1-0");
        cluster.Run(cluster.A, "RENAME {t}a {t}b");

        // The third node stays away, so the acknowledgement is remembered.
        cluster.Meet();
        cluster.Cut(cluster.C);
        cluster.Wait(3000);

        Assert.AreEqual("{t}b 1-0 f new", ScenarioCluster.Answer(cluster.A, "XREADGROUP GROUP g c COUNT 1 STREAMS {t}b >"));
        cluster.Meet();
        cluster.Agree();
        cluster.Expect("XPENDING {t}b g", "1 1-0 1-0 c 1");
    }

    [TestMethod]
    public void ShardedCluster_UpdatesCachedKeys()
    {
        var moving = new MovingCluster(MovingOptions.Hasty() with { Reads = new(), SegmentBytes = 1024 * 1024, LargeKeyRecords = 64 }, replicas: 2);
        moving.FormRegions(("", 4));
        moving.Settle();
        using var cluster = new ShardedCluster(moving);
        SimulatedNode reader = cluster.Nodes[0];
        string tag = cluster.Keys(1, "t", reader)[0];
        (string source, string destination, SimulatedNode[] owners) = ($"{{{tag}}}a", $"{{{tag}}}b", cluster.OwnersOf(tag));
        cluster.Run(owners[0], $"SADD {source} {Members}");
        cluster.Run(owners[0], $"SADD {destination} old");
        moving.Run(200);
        Assert.AreEqual((Size, 1), (cluster.Run(reader, $"SCARD {source}").Number, cluster.Run(reader, $"SCARD {destination}").Number));

        cluster.Run(owners[0], $"RENAME {source} {destination}");
        moving.Run(200);

        foreach (SimulatedNode node in owners.Append(reader))
        {
            Assert.AreEqual((0, Size), (cluster.Run(node, $"SCARD {source}").Number, cluster.Run(node, $"SCARD {destination}").Number));
        }

        cluster.Run(reader, $"SREM {destination} 7");
        moving.Settle(withCopies: true);
        Array.ForEach(owners, owner => Assert.AreEqual(Size - 1, cluster.Run(owner, $"SCARD {destination}").Number));
    }

    private static ScenarioCluster Cluster(bool isCold = false, ReplicationOptions? replication = null) =>
        new(default, options => options with { LargeKeyRecords = 64, IsCold = isCold, SegmentBytes = 1024 * 1024, Replication = replication ?? new() });

    /// <summary>Makes a stream with three pending entries.</summary>
    private static void Deliver(ScenarioCluster cluster, string key)
    {
        cluster.Run(cluster.A, [.. Enumerable.Range(1, Size).Select(i => $"XADD {key} {i}-0 f v")]);
        cluster.Run(cluster.A, $"XGROUP CREATE {key} g 0", $"XREADGROUP GROUP g c COUNT 3 STREAMS {key} >");
        cluster.Agree();
    }

    /// <summary>Runs a rename, alone or in a transaction, on A, and waits until C has it. C never lacks both keys.</summary>
    /// <returns>Whether it came by repair.</returns>
    private static bool NeedsRepair(ScenarioCluster cluster, string commands)
    {
        string[][] all = [.. commands.Split("; ").Select(static line => line.Split(' '))];
        string[] rename = Array.Find(all, static words => words[0] == "RENAME")!;
        cluster.Network.Traffic.Clear();
        Assert.DoesNotContain("-", all is [var only] ? cluster.A.Run(only) : cluster.A.Connection.RunTransaction(all));
        cluster.WaitUntil(() => ScenarioCluster.Answer(cluster.C, $"EXISTS {rename[1]}") == "0", "the source is removed");
        Assert.AreEqual("1", ScenarioCluster.Answer(cluster.C, $"EXISTS {rename[2]}"));
        cluster.Wait(200);
        return RepairedBytes(cluster) > 0;
    }

    private static void Restart(ScenarioCluster cluster, SimulatedNode node)
    {
        node.Stop();
        cluster.Start(node);
        cluster.Agree();
    }

    private static long RepairedBytes(ScenarioCluster cluster) => cluster.Network.Traffic.Bytes(static flow => flow.Kind == MessageKind.Records);

    private static bool IsBatch(byte[] message) => message[0] == (byte)MessageKind.Batch;
}
