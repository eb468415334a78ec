using Marekvs.Testing;
using static Marekvs.Storage.Engine.Tests.Replication.PacedReplication;

namespace Marekvs.Storage.Engine.Tests.Replication;

/// <summary>Stored tombstones are purged when they are due, and no sooner. All that can be stored are.</summary>
[TestClass]
public sealed class StoredTombstoneTests : IAsyncDisposable
{
    private const int Counters = 200;

    private readonly Sites _sites = new(3);

    public StoredTombstoneTests() => A.Keyspace.Data.Tombstones.WeightMaxInTests = 0;

    private KeyspaceRunner A => _sites.A;

    public ValueTask DisposeAsync() => _sites.DisposeAsync();

    [TestMethod]
    [DataRow(false)]
    [DataRow(true)]
    public async Task Reset_ThatIsReplacedWhileItIsPurged_Stays(bool isSaved)
    {
        IncrementAndDelete(_sites.B, "z");
        await A.Keyspace.CheckpointAsync();
        TombstoneRow outdated = A.Keyspace.Data.StoredTombstones.In(Partition).Single();
        IncrementAndDelete(_sites.B, "z");
        await (isSaved ? A.Keyspace.CheckpointAsync() : Task.CompletedTask);

        A.Keyspace.Data.TombstoneRows.DeleteIfUnchanged(outdated);

        await A.Keyspace.CheckpointAsync();
        _sites.B.Run("INCR z");
        Sites.Pull(A, _sites.B);
        Assert.AreEqual(Resp.Bulk("1"), A.Run("GET z"));
    }

    [TestMethod]
    public async Task Sweep_DoesNotReadTheResetsOfAnAbsentOrigin()
    {
        Enumerable.Range(0, Counters).ToList().ForEach(number => IncrementAndDelete(_sites.C, $"{{z}}{number}"));
        IncrementAndDelete(_sites.B, "z");
        await A.Keyspace.CheckpointAsync();
        long before = ((SortedStore)A.Store).RowsRead;

        A.Cluster.StableThrough = static (_, now) => now;
        A.Cluster.IsActive = static (_, origin) => origin.Node != 3;
        await A.Keyspace.TickAsync();

        Assert.IsLessThan(Counters / 10, ((SortedStore)A.Store).RowsRead - before);
        await A.Keyspace.CheckpointAsync();
        Assert.AreEqual(Counters, CountRows(A, StorageKeys.CounterResets));
    }

    [TestMethod]
    public async Task Reset_ThatIsDueBeforeItIsSaved_LeavesNoRow()
    {
        IncrementAndDelete(_sites.B, "z");
        Assert.IsTrue(A.Keyspace.Data.StoredTombstones.HasIn(Partition));

        A.Cluster.StableThrough = static (_, now) => now;
        await A.Keyspace.TickAsync();
        await A.Keyspace.CheckpointAsync();

        Assert.IsFalse(A.Keyspace.Data.StoredTombstones.HasIn(Partition));
        Assert.AreEqual(0, CountRows(A, StorageKeys.CounterResets));
        Assert.AreEqual(0, A.Keyspace.Data.TombstoneRows.UnsavedBytes);
    }

    private void IncrementAndDelete(KeyspaceRunner writer, string key)
    {
        writer.Run($"INCRBY {key} 10");
        Sites.Pull(A, writer);
        Assert.AreEqual(":1\r\n", A.Run($"DEL {key}"));
    }
}
