using Marekvs.Abstractions.Cluster;
using Marekvs.Cluster.Gossip.Wire;
using Marekvs.Simulation.Tests.Ownership;

namespace Marekvs.Simulation.Tests.Scenarios;

/// <summary>A node gets a writer's entries through a third node. The writer moves jobs between lists of different partitions, and
/// the reader is checked after every step.</summary>
[TestClass]
public sealed class RelayTests
{
    private const int Jobs = 24;

    [TestMethod]
    [DataRow(false, DisplayName = "without repair")]
    [DataRow(true, DisplayName = "repair waits")]
    public void CrashedWriter_ItsMovesArriveWholeAndInOrder(bool repairs)
    {
        using var story = new Story(Options(repairs));
        story.Cluster.CutOff(story.Reader);
        story.Cluster.Run(2000);
        story.Move(0, Jobs);
        story.CrashWriter();

        // The relay then takes longer than repair would need to begin.
        story.Cluster.SetLatency(withinRegion: 100, betweenRegions: 100);
        story.Cluster.Heal();

        story.AwaitMoves(Jobs);
        Assert.AreEqual((Jobs, 0), (story.Relayed, story.Repaired));
    }

    [TestMethod]
    [DataRow(false, 0, DisplayName = "without repair")]
    [DataRow(true, 0, DisplayName = "repair waits")]
    [DataRow(false, 10, DisplayName = "lost and duplicated messages")]
    public void BrokenLink_TheRelayKeepsUp_AndTheStreamResumes(bool repairs, int lossPercent)
    {
        using var story = new Story(Options(repairs));
        story.BreakLink();
        story.Cluster.Network.Loss = story.Cluster.Network.Duplication = lossPercent;
        for (int job = 0; job < Jobs; job++)
        {
            story.Move(job, job + 1);
            story.Cluster.Run(100);
            Assert.IsTrue(lossPercent > 0 || story.Moved >= job - 4, $"after move {job} the reader has {story.Moved}");
        }

        story.AwaitMoves(Jobs);
        story.Cluster.Run(story.Writer, "INCR", story.Counter);
        story.Cluster.Await(() => story.Relayed == Jobs + 1);
        story.Cluster.Network.Loss = 0;
        story.Cluster.Heal();
        story.Cluster.Settle();
        story.Cluster.Run(story.Writer, "INCR", story.Counter);
        story.Cluster.Settle();

        Assert.AreEqual("2", story.Cluster.Run(story.Reader, "GET", story.Counter).Text);
        Assert.AreEqual((Jobs + 1, 0), (story.Relayed, story.Repaired));
    }

    [TestMethod]
    public void RelayedEntries_AreRelayedAgain()
    {
        using var story = new Story(Options(repairs: false), nodes: 4);
        story.Cut(story.Writer, story.Cluster.Nodes[3]);
        story.Cut(story.Relay, story.Reader);
        story.BreakLink();

        story.Move(0, Jobs);

        story.AwaitMoves(Jobs);
        Assert.AreEqual(0, story.Repaired);
    }

    [TestMethod]
    public void RestartedNode_HasTheCrashedWritersMovesWhenItServes()
    {
        using var story = new Story(Options(repairs: true));
        story.Cluster.Kill(story.Reader);
        story.Move(0, Jobs);
        story.CrashWriter();

        story.Cluster.Start(story.Reader);
        story.Cluster.Await(() => story.Cluster.Active.Contains(story.Reader));

        Assert.AreEqual((Jobs, Jobs, 0), (story.Moved, story.Relayed, story.Repaired));
    }

    [TestMethod]
    public void WriterThatLostPower_ItsLostEntriesAreRelayed()
    {
        using var story = new Story(Options(repairs: false));
        story.Cluster.CutOff(story.Reader);
        story.Cluster.Run(2000);
        story.Move(0, Jobs / 2);
        story.Writer.Sync();
        story.Writer.StallSyncs();
        story.Writer.StallBackgroundWork();
        story.Move(Jobs / 2, Jobs);
        story.Cluster.Run(500);
        story.Cluster.Kill(story.Writer, backAfter: 100, losesPower: true);
        story.Cluster.Run(200);
        story.Cluster.Network.Holds = static (_, _, message) => message[0] == (byte)MessageKind.Records;

        story.Cluster.Heal();

        story.AwaitMoves(Jobs);
        Assert.IsGreaterThanOrEqualTo(Jobs / 2, story.Relayed);
    }

    [TestMethod]
    public void Journal_IsRetainedForAConnectedPeerThatNeedsARelay()
    {
        using var story = new Story(Options(repairs: false) with { CheckpointMilliseconds = 100, SegmentBytes = 4096 });
        story.BreakLink();
        story.Cluster.Network.Holds = static (_, _, message) => message[0] == (byte)MessageKind.RelayRequest;
        story.Move(0, Jobs);
        story.CrashWriter();
        story.Cluster.OutrunJournal(story.Relay);
        story.Cluster.Run(1000);
        story.Reader.Keyspace.CheckpointAsync().GetAwaiter().GetResult();
        story.Cluster.Run(1000);
        story.Cluster.OutrunJournal(story.Relay);
        Assert.AreEqual(0, story.Moved);

        story.Cluster.Network.Release(story.Cluster.Now);

        story.AwaitMoves(Jobs);
        Assert.AreEqual(Jobs, story.Relayed);
    }

    [TestMethod]
    [DataRow("truncated")]
    [DataRow("restarted")]
    [DataRow("split")]
    [DataRow("repaired")]
    public void IncompleteJournal_LeavesTheWritesToRepair(string cause)
    {
        SimulationOptions options = Options(repairs: true);
        using var story = new Story(options with
        {
            RetainBytes = cause is "truncated" or "repaired" ? 0 : options.RetainBytes,
            SplitsEveryEntry = cause == "split",
        });
        story.Cluster.Stepped = static () => { };
        story.Cluster.CutOff(story.Reader);
        story.Cluster.CutOff(cause == "repaired" ? [story.Relay] : []);
        story.Cluster.Run(2000);
        story.Move(0, Jobs);
        if (cause == "repaired")
        {
            story.Cluster.OutrunJournal(story.Writer);
            story.Cluster.Heal();
            story.Cluster.CutOff(story.Reader);
        }

        story.CrashWriter();
        if (cause == "truncated")
        {
            story.Cluster.OutrunJournal(story.Relay);
        }
        else if (cause == "restarted")
        {
            story.Relay.Keyspace.CheckpointAsync().GetAwaiter().GetResult();
            story.Cluster.Kill(story.Relay, backAfter: 100);
        }

        story.Cluster.Heal();

        story.AwaitMoves(Jobs);
        Assert.AreEqual(0, story.Relayed);
        Assert.IsGreaterThan(0, story.Repaired);
    }

    [TestMethod]
    public void SilentRelay_DelaysRepairOnlyForSomeSeconds()
    {
        using var story = new Story(Options(repairs: true));
        story.Cluster.Stepped = static () => { };
        story.Cluster.Network.Holds = static (_, _, message) => message[0] == (byte)MessageKind.RelayRequest;
        story.BreakLink();

        story.Move(0, Jobs);

        Assert.IsTrue(story.Cluster.RunUntil(() => story.Moved == Jobs, 8000));
        Assert.AreEqual(0, story.Relayed);
    }

    [TestMethod]
    public void LargeResult_IsPublishedFromARelay()
    {
        using var story = new Story(Options(repairs: false) with { LargeKeyRecords = 4 });
        story.BreakLink();
        (string source, string copy) = ($"{{{story.Counter}}}source", $"{{{story.Counter}}}copy");
        story.Cluster.Run(story.Writer, ["SADD", source, .. Enumerable.Range(0, 100).Select(static i => $"m{i}")]);
        long size() => ReplyText.Read(story.Reader.Run("SCARD", copy)).Number;

        story.Cluster.Run(story.Writer, "COPY", source, copy);

        story.Cluster.Await(() => size() > 0);
        Assert.AreEqual((100, 0), (size(), story.Repaired));
    }

    [TestMethod]
    public void ShardedNode_GetsItsPartitionsFromAFullReplica()
    {
        using var cluster = new MovingCluster(Options(repairs: true), replicas: 2);
        (SimulatedNode writer, SimulatedNode relay) = (cluster.Add(Keeping.All, "a"), cluster.Add(Keeping.All, "a"));
        SimulatedNode[] sharded = cluster.FormRegions(("b", 3))[0];
        cluster.Settle();
        cluster.Run(3000);
        cluster.Network.Isolate(sharded, cluster.Nodes);
        cluster.Run(2000);
        string[] keys = [.. cluster.Keys("key").Take(Jobs)];
        Array.ForEach(keys, key => cluster.Run(writer, "SET", key, "v"));
        cluster.Run(500);
        cluster.Kill(writer);
        long repaired = sharded.Sum(RepairedAt);

        cluster.Heal();

        cluster.Await(() => sharded.Sum(static node => node.Replica.Relay.AppliedEntries) == 2 * Jobs);
        Assert.AreEqual(repaired, sharded.Sum(RepairedAt));
        foreach (SimulatedNode node in sharded)
        {
            PartitionSet held = node.Replica.Holdings.Held;
            Assert.IsTrue(keys.Select(MovingCluster.PartitionOf).All(partition => held.Contains(partition)
                ? node.Replica.Partitions.RootOf(partition) == relay.Replica.Partitions.RootOf(partition)
                : node.Replica.Holdings.KeysIn(partition) == 0));
        }
    }

    private static long RepairedAt(SimulatedNode node) => node.Replicator.Sessions.Sum(static peer => peer.Comparison.Joined);

    /// <summary>Each batch has about one entry, and each window about three.</summary>
    private static SimulationOptions Options(bool repairs)
    {
        SimulationOptions options = MovingOptions.Hasty();
        return options with
        {
            DefersApplies = true,
            Replication = options.Replication with
            {
                BatchBytes = 200,
                BulkWindowBytes = 400,
                CompareMilliseconds = repairs ? options.Replication.CompareMilliseconds : SimulationOptions.NeverMilliseconds,
            },
        };
    }

    private sealed class Story : IDisposable
    {
        private readonly string[] _keys;
        private readonly long _relayedBefore;
        private readonly long _repairedBefore;
        private long _checkedEnd;

        public Story(SimulationOptions options, int nodes = 3)
        {
            Cluster = new MovingCluster(options, replicas: nodes);
            Cluster.Form(nodes, keepAll: true);
            _keys = [.. Cluster.Keys("list").Take((2 * Jobs) + 1)];
            Array.ForEach(_keys[..Jobs], key => Cluster.Run(Writer, "RPUSH", key, "job"));
            Cluster.Settle();
            (_relayedBefore, _repairedBefore) = (Relayed, Repaired);
            Cluster.Stepped = CheckReader;
        }

        public MovingCluster Cluster { get; }

        public SimulatedNode Writer => Cluster.Nodes[0];

        public SimulatedNode Relay => Cluster.Nodes[1];

        public SimulatedNode Reader => Cluster.Nodes[2];

        public string Counter => _keys[^1];

        public int Relayed => (int)(Reader.Replica.Relay.AppliedEntries - _relayedBefore);

        public int Repaired => (int)(RepairedAt(Reader) - _repairedBefore);

        public int Moved => MovedAt(Reader);

        public void Move(int from, int to)
        {
            for (int job = from; job < to; job++)
            {
                Writer.Run("LMOVE", _keys[job], _keys[Jobs + job], "LEFT", "RIGHT");
            }
        }

        public void Cut(SimulatedNode node, SimulatedNode other) => Cluster.Network.Isolate([node], [other]);

        public void BreakLink()
        {
            Cut(Writer, Reader);
            Cluster.Run(2000);
        }

        /// <summary>Kills the writer once the relay has all its moves, and its version vector covers them.</summary>
        public void CrashWriter()
        {
            Cluster.Await(() => MovedAt(Relay) == Jobs);
            Cluster.Run(2000);
            Cluster.Kill(Writer);
        }

        public void AwaitMoves(int count) => Cluster.Await(() => Moved == count, () => $"the reader has {Moved} moves");

        public void Dispose() => Cluster.Dispose();

        private static bool Has(SimulatedNode node, string key) => ReplyText.Read(node.Run("EXISTS", key)).Number == 1;

        private int MovedAt(SimulatedNode node) => Enumerable.Range(0, Jobs).Count(job => Has(node, _keys[Jobs + job]) && !Has(node, _keys[job]));

        private void CheckReader()
        {
            if (!Reader.IsUp || Reader.Replica.Journal.End.Position == _checkedEnd)
            {
                return;
            }

            _checkedEnd = Reader.Replica.Journal.End.Position;
            for (int job = 0, moved = Moved; job < Jobs; job++)
            {
                Assert.AreEqual((job >= moved, job < moved), (Has(Reader, _keys[job]), Has(Reader, _keys[Jobs + job])), $"job {job} of {moved} moved");
            }
        }
    }
}
