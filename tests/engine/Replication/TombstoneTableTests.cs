using Marekvs.Abstractions.Crdt;
using Marekvs.Testing;

namespace Marekvs.Storage.Engine.Tests.Replication;

/// <summary>Removals that have to be remembered until a node that is away comes back cost little while they wait.</summary>
[TestClass]
public sealed class TombstoneTableTests
{
    private const int Names = 10_000;

    [TestMethod]
    public async Task Tick_ManyWait_LooksAtSomeInTurns()
    {
        await using KeyspaceRunner runner = Finish(Names);
        int looks = 0;
        runner.Cluster.StableThrough = (_, _) =>
        {
            Interlocked.Increment(ref looks);
            return Stamp.Zero;
        };
        await runner.Keyspace.TickAsync();
        Assert.IsLessThan(Names / 2, looks);

        runner.Cluster.StableThrough = static (_, now) => now;
        await runner.Keyspace.TickAsync();
        Assert.AreEqual(0, runner.Keyspace.Data.Tombstones.Count, "all go as soon as they can");
    }

    [TestMethod]
    public async Task Checkpoint_ManyWait_WritesWhatChanged()
    {
        await using KeyspaceRunner runner = Finish(Names);
        await runner.Keyspace.CheckpointAsync();
        Assert.IsLessThan(Names, runner.Store.Get(StorageKeys.State)!.Length);
        Assert.AreEqual(Names, Rows(runner));

        runner.Run("BAG.PUT bag more v");
        runner.Run("BAG.FINISH bag more");
        Assert.IsInRange(1, Tombstone.Bytes, runner.Keyspace.Data.TombstoneRows.UnsavedBytes);
    }

    [TestMethod]
    [DataRow(false)]
    [DataRow(true)]
    public async Task Checkpoint_ThenCrash_StillWaits(bool isFlushed)
    {
        await using KeyspaceRunner runner = Finish(3);
        await runner.Keyspace.CheckpointAsync();
        if (isFlushed)
        {
            runner.Run("FLUSHALL");
            await runner.Keyspace.CheckpointAsync();
        }

        await runner.CrashAsync();
        Assert.AreEqual(3, runner.Keyspace.Data.Tombstones.Count);
        await runner.Keyspace.TickAsync();
        await runner.Keyspace.CheckpointAsync();
        Assert.AreEqual(0, Rows(runner), "a node alone waits for nobody");
    }

    /// <summary>What is removed for good while a checkpoint runs may be in it, though the journal is read from before.
    /// </summary>
    [TestMethod]
    [Timeout(60_000)]
    public async Task Removal_DuringACheckpoint_IsFoundAgainAfterACrash()
    {
        var store = new SortedStore();
        await using var runner = new KeyspaceRunner(new RunnerSettings(Shards: 1), store, new BagModule());
        runner.Cluster.IsAlone = false;
        runner.Cluster.StableThrough = static (_, _) => Stamp.Zero;
        runner.Run($"BAG.PUT large n {new string('v', Abstractions.Limits.BatchBytes)}");
        runner.Run("BAG.PUT bag n v");
        store.HoldsCommits = true;
        Task checkpoint = Task.Run(() => runner.Keyspace.CheckpointAsync());
        SpinWait.SpinUntil(() => store.IsHoldingCommit);
        runner.Run("BAG.FINISH bag n");
        store.HoldsCommits = false;
        await checkpoint;

        ushort partition = Abstractions.Records.KeyAddress.PartitionOf("bag"u8);
        ulong root = Sites.Of(runner).Partitions.RootOf(partition);
        await runner.CrashAsync();
        Assert.AreEqual(1, runner.Keyspace.Data.Tombstones.Count);
        Assert.AreEqual(root, Sites.Of(runner).Partitions.RootOf(partition));
    }

    /// <summary>Removes elements for good while another node may be writing them.</summary>
    private static KeyspaceRunner Finish(int names)
    {
        var runner = new KeyspaceRunner(new BagModule(), new FlushModule());
        runner.Cluster.IsAlone = false;
        runner.Cluster.StableThrough = static (_, _) => Stamp.Zero;
        for (int i = 0; i < names; i++)
        {
            runner.Run($"BAG.PUT bag n{i} v");
            runner.Run($"BAG.FINISH bag n{i}");
        }

        Assert.AreEqual(names, runner.Keyspace.Data.Tombstones.Count);
        return runner;
    }

    private static int Rows(KeyspaceRunner runner)
    {
        using Abstractions.Storage.IStoreScan scan = runner.Store.Scan([StorageKeys.TombstoneSpace], [StorageKeys.TombstoneSpace + 1]);
        int rows = 0;
        while (scan.MoveNext())
        {
            rows++;
        }

        return rows;
    }
}
