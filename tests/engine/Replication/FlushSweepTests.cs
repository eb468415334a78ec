using System.Text;
using Marekvs.Abstractions.Resp;
using Marekvs.Abstractions.Storage;
using Marekvs.Testing;

namespace Marekvs.Storage.Engine.Tests.Replication;

/// <summary>A peer's flush of a partition with concurrent writes: nobody may notice that it is finished later.</summary>
[TestClass]
[TestCategory(Tier.Integration)]
public sealed class FlushSweepTests
{
    private const string OnlyNew = "*1\r\n$3\r\nnew\r\n";

    [TestMethod]
    [DataRow("GET {p}old", "$-1\r\n")]
    [DataRow("INCR {p}count", ":1\r\n")]
    [DataRow("SET {p}old again NX", "+OK\r\n")]
    [DataRow("BAG.NAMES {p}bag", OnlyNew)]
    [DataRow("TTL {p}bag", ":100\r\n")]
    [DataRow("DBSIZE", ":1\r\n")]
    [DataRow("KEYS *", "*1\r\n$6\r\n{p}bag\r\n")]
    [DataRow("RANDOMKEY", "$6\r\n{p}bag\r\n")]
    public async Task Command_BeforeTheSweep_SeesOnlySurvivors(string line, string expected)
    {
        foreach (bool restarts in (bool[])[false, true])
        {
            await using Sites sites = await FlushAsync();
            await (restarts ? sites.B.ReopenAsync() : Task.CompletedTask);
            sites.B.Keyspace.Context.Forget();
            Assert.AreEqual(expected, sites.B.Run(line));
        }
    }

    [TestMethod]
    [DataRow("{p}old", true)]
    [DataRow("{p}both", true)]
    [DataRow("{p}new", false)]
    public async Task Exec_AfterAPeersFlush_AbortsOnlyIfTheWatchedKeyLostSomething(string key, bool aborts)
    {
        await using var sites = new Sites(2);
        Array.ForEach(["SET {p}old v", "BAG.PUT {p}both old v"], line => sites.A.Run(line));
        sites.PullAll();
        Array.ForEach(["SET {p}new v", "BAG.PUT {p}both new v"], line => sites.B.Run(line));
        Transaction transaction = Watch(sites.B, key);
        sites.A.Run("FLUSHDB");
        Sites.Pull(sites.B, sites.A);
        Assert.AreEqual(aborts, await IsAbortedAsync(sites.B, transaction));
    }

    [TestMethod]
    public async Task Exec_AfterTheStreamRepeatsAFlushThatRepairBrought_Commits()
    {
        await using var sites = new Sites(2);
        sites.A.Run("SET k old");
        sites.PullAll();
        sites.A.Run("FLUSHALL");
        Sites.Exchange(sites.B, sites.A);
        Assert.AreEqual("+OK\r\n", sites.B.Run("SET k new NX"));
        Transaction transaction = Watch(sites.B, "k");
        Sites.Pull(sites.B, sites.A);
        Assert.IsFalse(await IsAbortedAsync(sites.B, transaction));
    }

    [TestMethod]
    public async Task FailedCheckpoint_DoesNotLoseTheMarkOfAnUnsweptSlice()
    {
        await using Sites sites = await FlushAsync();
        var store = (SortedStore)sites.B.Store;
        store.FailsCommits = true;
        await Assert.ThrowsAsync<StorageException>(() => sites.B.Keyspace.CheckpointAsync());
        store.FailsCommits = false;
        await sites.B.ReopenAsync();
        Assert.AreEqual(Resp.Nil, sites.B.Run("GET {p}old"));
    }

    [TestMethod]
    public async Task PeersWrite_ToASweptKeyOfAnUnsweptSlice_DoesNotScanTheKey()
    {
        await using var sites = new Sites(2, new RunnerSettings(ResidentElementsMax: 16));
        sites.A.Run("SET {p}old v");
        sites.PullAll();
        Array.ForEach([.. Enumerable.Range(0, 200)], i => sites.B.Run($"BAG.PUT {{p}}bag e{i} v"));
        sites.A.Run("FLUSHDB");
        Sites.Pull(sites.B, sites.A);
        await sites.B.Keyspace.ReloadAsync();
        Assert.AreEqual(":200\r\n", sites.B.Run("BAG.COUNT {p}bag"));
        var store = (SortedStore)sites.B.Store;
        long before = store.RowsRead;

        sites.A.Run("BAG.PUT {p}bag new v");
        Sites.Pull(sites.B, sites.A);

        Assert.IsFalse(sites.B.Keyspace.Data.Unswept.IsEmpty);
        Assert.IsLessThan(5, store.RowsRead - before);
        Assert.AreEqual(":201\r\n", sites.B.Run("BAG.COUNT {p}bag"));
    }

    [TestMethod]
    public async Task Repair_FromAnUnsweptNode_BringsOnlySurvivors()
    {
        await using Sites sites = await FlushAsync();
        Sites.Exchange(sites.A, sites.B);
        sites.AssertAll(":1\r\n", "DBSIZE");
        sites.AssertAll(OnlyNew, "BAG.NAMES {p}bag");
        sites.AssertSame();
    }

    [TestMethod]
    public async Task Snapshot_FinishesTheSweepFirst()
    {
        await using Sites sites = await FlushAsync();
        sites.B.Keyspace.Export.TakeSnapshot(atMoment: null, CancellationToken.None)!.Dispose();
        Assert.AreEqual(1, sites.B.Keyspace.KeyCount);
    }

    [TestMethod]
    [DataRow("GET other", "FLUSHDB\r\n")]
    [DataRow("SET other v", "DEL\r\n$3\r\nold\r\n")]
    public async Task RedisReplica_IsSentTheFlushOrItsDeletes(string concurrent, string expected)
    {
        await using var sites = new Sites(2);
        sites.A.Run("SET old v");
        sites.PullAll();
        sites.B.Run(concurrent);
        var backlog = new ReplicationBacklog(0, default, static () => (1024, 1024));
        sites.B.Keyspace.Export.TakeSnapshot(() => backlog, CancellationToken.None)!.Dispose();
        using ReplicationBacklog.Cursor cursor = backlog.Open(from: null)!;
        sites.A.Run("FLUSHALL");
        sites.PullAll();
        await sites.B.Keyspace.TickAsync();
        Assert.IsGreaterThan(0, backlog.Offset);
        byte[] sent = new byte[1024];
        Assert.EndsWith(expected, Encoding.ASCII.GetString(sent, 0, await cursor.ReadAsync(sent, CancellationToken.None)));
    }

    [TestMethod]
    [DataRow(1)]
    [DataRow(2000)]
    public async Task Sweep_OfMoreThanFitsInMemory_StaysWithinTheBound(int survivors)
    {
        const int MemoryMax = 512 * 1024;
        string value = new('v', 1000);
        await using var sites = new Sites(2, new RunnerSettings(Shards: 1, MemoryMax: MemoryMax, SegmentBytes: 8 << 20, ResidentElementsMax: 64));
        foreach ((KeyspaceRunner site, int count, string age) in new[] { (sites.A, 2000, "old"), (sites.B, survivors, "new") })
        {
            for (int i = 0; i < count; i++)
            {
                site.Run($"SET {{p}}{i}{age} {value}");
                site.Run($"BAG.PUT {{p}}bag {i}{age} {value[..100]}");
            }
        }

        sites.A.Run("FLUSHDB");
        sites.PullAll();
        await sites.B.Keyspace.ReloadAsync();
        long most = 0;
        ((SortedStore)sites.B.Store).BeforeGet = () => most = Math.Max(most, sites.B.Keyspace.Data.Shards[0].ResidentBytes);
        Assert.AreEqual($":{survivors + 1}\r\n", sites.B.Run("DBSIZE"));
        Assert.IsInRange(1, 2 * MemoryMax, most);
        Assert.AreEqual($":{survivors}\r\n", sites.B.Run("BAG.COUNT {p}bag"));
        sites.AssertSame();
    }

    /// <summary>Each element is written once, so a node has those that it has received and no received flush had seen.</summary>
    [TestMethod]
    [DataRow(1)]
    [DataRow(2)]
    [DataRow(3)]
    public async Task RandomHistory_MatchesTheModel(int seed)
    {
        var random = new Random(seed);
        await using var sites = new Sites(2, new RunnerSettings(ResidentElementsMax: seed % 2 * 64, PacksEagerly: seed > 2));
        HashSet<(int Database, string Key, int Element)>[] seen = [[], []], flushed = [[], []];
        for (int step = 0; step < 1500; step++)
        {
            (int node, int database, string key) = (random.Next(2), random.Next(2), $"{{{random.Next(6)}}}{random.Next(2)}");
            KeyspaceRunner site = sites.All[node];
            site.Connection.Database = database;
            site.Cluster.StableThrough = static (_, _) => default;
            string[] put = ["BAG.PUT", key, $"{step}", "v"];
            switch (random.Next(100))
            {
                case < 35:
                    site.Connection.RunArguments(put);
                    seen[node].Add((database, key, step));
                    break;
                case < 39 and int choice:
                    site.Connection.RunTransaction([["BAG.PUT", key, "gone", "v"], [choice == 35 ? "FLUSHALL" : "FLUSHDB"], put]);
                    flushed[node].UnionWith(seen[node].Where(write => choice == 35 || write.Database == database));
                    seen[node].Add((database, key, step));
                    break;
                case < 50:
                    Sites.Pull(site, sites.All[1 - node]);
                    seen[node].UnionWith(seen[1 - node]);
                    flushed[node].UnionWith(flushed[1 - node]);
                    break;
                case < 56 and int choice:
                    await (choice == 50 ? site.CrashAsync() : choice == 51 ? site.Keyspace.TickAsync() : site.Keyspace.ReloadAsync());
                    break;
                default:
                    int count = seen[node].Except(flushed[node]).Count(write => (write.Database, write.Key) == (database, key));
                    Assert.AreEqual($":{count}\r\n", site.Run($"BAG.COUNT {key}"), $"step {step}");
                    break;
            }
        }

        sites.PullAll();
        await Task.WhenAll(sites.All.Select(static site => site.Keyspace.TickAsync()));
        sites.AssertSame();
    }

    private static Transaction Watch(KeyspaceRunner site, string key)
    {
        var transaction = new Transaction();
        transaction.Add(ChangeCommitTests.Watch(site, key));
        return transaction;
    }

    private static async Task<bool> IsAbortedAsync(KeyspaceRunner site, Transaction transaction)
    {
        while (site.Keyspace.Execute(transaction, site.Connection, new RespWriter(), site.Connection.Ticket) == ExecuteOutcome.Parked)
        {
            await site.Connection.Ticket.WhenReady();
            await Task.Yield();
        }

        return transaction.IsAborted;
    }

    /// <summary>B has received a flush that did not see one of its elements.</summary>
    private static async Task<Sites> FlushAsync()
    {
        var sites = new Sites(2);
        Array.ForEach(["SET {p}old v", "INCRBY {p}count 5", "BAG.PUT {p}bag old v", "EXPIRE {p}bag 100"], line => sites.A.Run(line));
        sites.PullAll();
        sites.B.Run("BAG.PUT {p}bag new v");
        await sites.B.Keyspace.CheckpointAsync();
        sites.A.Run("FLUSHDB");
        Sites.Pull(sites.B, sites.A);
        Assert.IsFalse(sites.B.Keyspace.Data.Unswept.IsEmpty);
        return sites;
    }
}
