using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Storage;
using Marekvs.Testing;
using static Marekvs.Storage.Engine.Tests.Replication.PacedReplication;

namespace Marekvs.Storage.Engine.Tests.Replication;

/// <summary>Deleting counters while a replica is away takes bounded memory on every node, and spares its concurrent increments.</summary>
[TestClass]
public sealed class StoredResetTests : IAsyncDisposable
{
    private const int Budget = 1024 * 1024;
    private const int Counters = 12_000;

    private readonly Sites _sites = new(3, new RunnerSettings(Shards: 1, MemoryMax: Budget, ResidentElementsMax: 1024));
    private long _peak;

    private KeyspaceRunner A => _sites.A;

    private KeyspaceRunner B => _sites.B;

    /// <summary>It has written the counters, and is away during the delete.</summary>
    private KeyspaceRunner C => _sites.C;

    public ValueTask DisposeAsync() => _sites.DisposeAsync();

    [TestMethod]
    [TestCategory(Tier.Extended)]
    [DataRow("DEL z")]
    [DataRow("RENAME z other")]
    [DataRow("ZUNIONSTORE z 1 z WEIGHTS 0")]
    public async Task Delete_OfManyCounters_KeepsFewTombstones_AndSparesAConcurrentIncrement(string command)
    {
        await FillAsync(member => $"ZINCRBY z 10 {member}");
        C.Run("ZINCRBY z 1 7000");

        Assert.DoesNotStartWith("-", A.Run(command));
        await A.Keyspace.TickAsync();
        await Eventually.HoldsAsync("the counters are reset", () => A.Keyspace.Data.Hidden.All.Length == 0);
        await PullAsync(B, A);

        Assert.IsLessThan(3 * Budget, _peak);
        foreach (KeyspaceRunner site in new[] { A, B })
        {
            Assert.IsLessThan(Counters / 20, site.Keyspace.Data.Tombstones.Count);
            await CrashAsync(site);
            Assert.IsLessThan(Counters / 20, site.Keyspace.Data.Tombstones.Count);
            await PullAsync(site, C);
            Assert.AreEqual(Resp.Bulk("1"), site.Run("ZSCORE z 7000"));
        }

        await RepairAsync(C, A, sendsRemovals: true);
        Assert.AreEqual(Resp.Bulk("1"), C.Run("ZSCORE z 7000"));
        Assert.AreEqual(Sites.Of(A).Partitions.RootOf(Partition), Sites.Of(C).Partitions.RootOf(Partition));
    }

    [TestMethod]
    public async Task Resets_OfCountersThatAReplicaHasInMemory_AreJoinedWithoutLookups()
    {
        await using var sites = new Sites(2);
        Sites.Of(sites.A).Journal.Retain(0);
        Enumerable.Range(0, Counters).ToList().ForEach(member => sites.A.Run($"ZINCRBY z 1{(member % 2 == 0 ? ".5" : "")} {member}"));
        sites.PullAll();
        long before = ((SortedStore)sites.B.Store).Lookups;

        sites.A.Run("ZREMRANGEBYRANK z 1 -1");
        sites.PullAll();

        Assert.IsLessThan(100, ((SortedStore)sites.B.Store).Lookups - before);
        sites.AssertAll(Resp.Integer(1), "ZCARD z");
    }

    [TestMethod]
    [TestCategory(Tier.Extended)]
    public async Task Delete_OfManySmallKeys_UnloadsThem()
    {
        await FillAsync(number => $"INCRBY {number} 10");
        C.Run("INCR 7000");

        Enumerable.Range(0, Counters).ToList().ForEach(number => A.Run($"DEL {number}"));
        await A.Keyspace.CheckpointAsync();
        await A.Keyspace.TickAsync();

        Assert.IsLessThan(Counters / 20, A.Keyspace.Data.Tombstones.Count);
        Assert.IsLessThan(2 * Budget, A.Keyspace.Statistics.ResidentBytes);
        await PullAsync(A, C);
        Assert.AreEqual(Resp.Bulk("1") + ":1\r\n", A.Run("GET 7000") + A.Run("DBSIZE"));
    }

    /// <summary>Without the resets, the receiver finds the counters deleted by the sender's vector.</summary>
    [TestMethod]
    [TestCategory(Tier.Integration)]
    [DataRow(true)]
    [DataRow(false)]
    public async Task Repair_AfterAMissedDelete_StaysWithinTheBudget(bool sendsResets)
    {
        await FillAsync(member => member % 3 == 0 ? $"ZADD z 10 {member}" : $"ZINCRBY z 10 {member}");
        C.Run("ZINCRBY z 1 7000");
        A.Run("DEL z");
        _peak = 0;

        await RepairAsync(B, A, sendsResets);
        Assert.AreEqual(":0\r\n", B.Run("EXISTS z"));
        Assert.IsLessThan(Counters / 20, B.Keyspace.Data.Tombstones.Count);
        Assert.IsLessThan(3 * Budget, _peak);

        await RepairAsync(B, C, sendsRemovals: true);
        Assert.AreEqual(Resp.Bulk("1") + ":1\r\n", B.Run("ZSCORE z 7000") + B.Run("ZCARD z"));
    }

    [TestMethod]
    [TestCategory(Tier.Integration)]
    public async Task Resets_UnderALongKeyName_StayWithinTheBudget()
    {
        string key = "{z}" + new string('x', 20_000);
        await FillAsync(member => $"ZINCRBY {key} 10 {member}", count: 600);
        Sites.Pull(B, A);
        Sites.Of(A).Journal.Retain(0);

        A.Run($"DEL {key}");
        await RepairAsync(B, A, sendsRemovals: false);

        await B.Keyspace.CheckpointAsync();
        Assert.AreEqual(":0\r\n", B.Run($"ZCOUNT {key} 10 10"));
        Assert.IsLessThan(3 * Budget, _peak);
    }

    [TestMethod]
    public async Task Resets_CountTheirKeyName_AgainstTheWriteLimit()
    {
        await using var sites = new Sites(1, new RunnerSettings { WriteLimit = 1 << 20 });
        string key = new('x', 20_000);
        int[] members = [.. Enumerable.Range(0, 100)];
        Array.ForEach(members, member => sites.A.Run($"ZINCRBY {key} 10 {member}"));

        Assert.Contains("memory.writeLimit", sites.A.Run($"ZREM {key} {string.Join(' ', members)}"));
        Assert.AreEqual(":1\r\n", sites.A.Run($"DEL {key}"));
    }

    /// <summary>A comparison that has to start again sends all resets again.</summary>
    [TestMethod]
    [DataRow("DEL z", false)]
    [DataRow("ZINCRBY z 1 7", true)]
    public async Task StreamDuringARepair_RestartsIt_OnlyIfItBringsLiveData(string write, bool restarts)
    {
        await FillAsync(member => $"ZINCRBY z 10 {member}", count: 100);
        A.Run(write);
        using IPartitionWatch watch = Sites.Of(B).Partitions.Watch(Partition, Sites.Of(A).Partitions.AppliedIn(Partition));

        await PullAsync(B, A);

        Assert.AreEqual(restarts, watch.IsDisturbed);
    }

    [TestMethod]
    public async Task Rows_OutliveAFailedCheckpoint_AndGoOnceEveryReplicaHasThem()
    {
        await FillAsync(member => $"ZINCRBY z 10 {member}", count: 1000);
        A.Keyspace.MemoryMax = 1L << 30;
        A.Run("DEL z");
        ((SortedStore)A.Store).FailsCommits = true;
        await Assert.ThrowsAsync<StorageException>(() => A.Keyspace.CheckpointAsync());
        ((SortedStore)A.Store).FailsCommits = false;
        await A.Keyspace.CheckpointAsync();
        Assert.AreEqual(1000, Rows(A));

        A.Cluster.StableThrough = static (_, now) => now;
        A.Cluster.IsActive = static (_, origin) => origin.Node != 3;
        await A.Keyspace.TickAsync();
        await A.Keyspace.CheckpointAsync();
        Assert.AreEqual(1000, Rows(A), "their origin may still be adding to them");

        A.Cluster.IsActive = static (_, _) => true;
        await A.Keyspace.TickAsync();
        await A.Keyspace.CheckpointAsync();
        Assert.AreEqual(0, Rows(A));
        Assert.IsFalse(A.Keyspace.Data.StoredTombstones.HasIn(Partition));
        Assert.AreEqual(0, A.Keyspace.Data.Shards[0].UnsavedTombstoneBytes);
    }

    private static int Rows(KeyspaceRunner site) => CountRows(site, StorageKeys.CounterResets);

    /// <summary>From now on the memory of the two other nodes is sampled whenever a checkpoint is about to release some.</summary>
    private async Task FillAsync(Func<int, string> write, int count = Counters)
    {
        C.Keyspace.MemoryMax = 1L << 30;
        Enumerable.Range(0, count).ToList().ForEach(number => C.Run(write(number)));
        foreach (KeyspaceRunner site in new[] { A, B })
        {
            await PullAsync(site, C);
            await site.Keyspace.ReloadAsync();
            ((SortedStore)site.Store).AfterCommit = () => _peak = Math.Max(_peak, site.Keyspace.Data.Shards[0].ResidentBytes);
        }
    }
}
