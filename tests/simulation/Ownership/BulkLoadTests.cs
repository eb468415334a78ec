using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Storage;
using Marekvs.Cluster.Gossip.AntiEntropy;

namespace Marekvs.Simulation.Tests.Ownership;

/// <summary>A node joins with an empty disk, and no journal tells it all.</summary>
[TestClass]
public sealed class BulkLoadTests : IDisposable
{
    private const int Keys = 400;
    private const int ValueBytes = 1000;

    /// <summary>A load takes some seconds, and many batches.</summary>
    private static readonly ReplicationOptions Slow = new()
    {
        ChunkBytes = 2 * ValueBytes,
        BulkBytesPerSecond = 40 * ValueBytes,
        LoadBytesMax = 30 * ValueBytes,
        BacklogBytes = 20 * ValueBytes,
    };

    private MovingCluster _cluster = null!;
    private string[] _keys = [];

    private SimulatedNode Donor => _cluster.Nodes[0];

    private SimulatedNode Newcomer => _cluster.Nodes[2];

    public void Dispose() => _cluster.Dispose();

    [TestMethod]
    [DataRow(Keeping.All)]
    [DataRow(Keeping.Part)]
    public void Newcomer_GetsEachKeyOnce_AndPastItsJournal(Keeping keeps)
    {
        Begin(Slow, keeps);
        _cluster.Settle();

        Assert.AreEqual((Keys, 0), (Newcomer.Keyspace.KeyCount, Newcomer.Replicator.Sessions.Sum(peer => peer.Comparison.Joined)));
        Assert.IsLessThan(Keys * ValueBytes / 4, Newcomer.Keyspace.Statistics.JournalBytes);
    }

    [TestMethod]
    [DataRow(Keeping.All)]
    [DataRow(Keeping.Part)]
    public void WritesAndDeletes_Meanwhile_DoNotWait_AndAreThereWhenItServes(Keeping keeps)
    {
        Begin(Slow, keeps);
        AwaitMiddle();
        for (int i = 0; i < Keys; i += 2)
        {
            _cluster.Run(Donor, "SET", _keys[i], new string('w', ValueBytes));
            _cluster.Run(_cluster.Nodes[1], "DEL", _keys[i + 1]);
        }

        Assert.IsTrue(Newcomer.Replicator.Load.PausesStreams);
        _cluster.Await(() => _cluster.Active.Contains(Newcomer));
        Assert.AreEqual(Keys / 2, Newcomer.Keyspace.KeyCount);
        Assert.IsTrue(_keys.Where((_, i) => i % 2 == 0).All(key => _cluster.Run(Newcomer, "GET", key).Text is ['w', ..]));
        Assert.AreEqual(0, Newcomer.Replicator.Sessions.Sum(peer => peer.Comparison.Joined));
    }

    [TestMethod]
    public void Flush_ThatANodeHasMissed_IsKnownBeforeAPartitionCountsAsLoaded()
    {
        Begin(Slow, before: () =>
        {
            _cluster.Kill(_cluster.Nodes[1]);
            _cluster.Run(Donor, "FLUSHALL");
        });
        _cluster.Await(() => Newcomer.Replicator.Load.Loaded > 0);
        Assert.IsTrue(Newcomer.Replicator.Load.PausesStreams);
        Assert.HasCount(1, ((IReplica)Newcomer.Keyspace).Partitions.ReadFlushes());
    }

    [TestMethod]
    public void Donor_ThatIsLost_LeavesItsShareToComparisons()
    {
        Begin(Slow);
        AwaitMiddle();
        _cluster.Kill(Donor);
        AssertJoins();
    }

    [TestMethod]
    public void Newcomer_ThatIsKilled_GoesOnFromWhatItHas()
    {
        Begin(Slow);
        AwaitMiddle();
        long had = Newcomer.Keyspace.Data.Partitions.Keys.Sum();
        _cluster.Kill(Newcomer, backAfter: 100, losesPower: true);
        AssertJoins();
        Assert.IsLessThanOrEqualTo(2 * (Keys - had), Newcomer.Replicator.Sessions.Sum(peer => peer.Comparison.Joined));
    }

    [TestMethod]
    public void Batch_ThatTheStoreRefuses_EndsTheLoad_AndComesByComparisons()
    {
        Begin(Slow);
        AwaitMiddle();
        Newcomer.Reader.Milliseconds = 1;
        Newcomer.Store.BeforeLoad = () => throw new StorageException("no room");
        Assert.Throws<StorageException>(() => _cluster.Run(5000));
        AssertEnds();
    }

    [TestMethod]
    public void Node_ThatLeaves_IsNotKeptWaiting()
    {
        Begin(Slow);
        AwaitMiddle();
        _cluster.Leave(Donor, backAfter: 1000);
        AssertEnds();
    }

    [TestMethod]
    public void Journal_ThatHasGrownFar_EndsTheLoad()
    {
        Begin(Slow with { LoadLagBytes = 10 * ValueBytes });
        AwaitMiddle();
        Array.ForEach(_keys[..20], key => _cluster.Run(Donor, "SET", key, new string('w', ValueBytes)));
        AssertEnds();
    }

    private void Begin(ReplicationOptions replication, Keeping keeps = Keeping.Part, Action? before = null)
    {
        _cluster = new MovingCluster(MovingOptions.Hasty() with { Replication = replication }, replicas: 3);
        _cluster.Form(2, keepAll: keeps == Keeping.All);
        before?.Invoke();
        _keys = [.. _cluster.Keys("k").Take(Keys)];
        Array.ForEach(_keys, key => _cluster.Run(Donor, "SET", key, new string('v', ValueBytes)));
        _cluster.Run(3000);
        _cluster.Active.ToList().ForEach(node => node.Keyspace.CheckpointAsync().GetAwaiter().GetResult());
        _cluster.Add(keeps);
    }

    private void AwaitMiddle() => _cluster.Await(() => Newcomer.Replicator.Load.Loaded > 4);

    private void AssertEnds()
    {
        Assert.IsTrue(_cluster.RunUntil(() => !Newcomer.Replicator.Load.PausesStreams, most: 1000));
        AssertJoins();
    }

    private void AssertJoins()
    {
        _cluster.Await(() => _cluster.Active.Contains(Newcomer));
        Assert.AreEqual(Keys, Newcomer.Keyspace.KeyCount);
    }
}
