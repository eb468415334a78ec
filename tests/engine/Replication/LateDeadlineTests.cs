using System.Text;
using Marekvs.Abstractions.Rdb;
using Marekvs.Testing;

namespace Marekvs.Storage.Engine.Tests.Replication;

/// <summary>A deadline that comes when it has passed, to a key that was written before and after it.</summary>
[TestClass]
public sealed class LateDeadlineTests
{
    [TestMethod]
    [DataRow(false)]
    [DataRow(true)]
    public async Task Deadline_AnotherNodeCancelledIt_TakesNothingAlong(bool restarts)
    {
        await using Sites sites = await HearLateAsync(restarts);
        Sites.Pull(sites.A, sites.C);
        Expect(sites.A, "after", "before");
        sites.PullAll();
        sites.ExchangeAll();
        sites.AssertAll(":2\r\n", "BAG.COUNT bag");
        sites.AssertSame();
    }

    [TestMethod]
    [DataRow(false)]
    [DataRow(true)]
    public async Task Deadline_NobodyCanHaveCancelledIt_TakesWhatIsOlder(bool restarts)
    {
        await using Sites sites = await HearLateAsync(restarts);
        await sites.A.Keyspace.TickAsync();
        Expect(sites.A, "after");
        Assert.AreEqual(":-1\r\n", sites.A.Run("PTTL bag"));

        sites.A.Cluster.StableThrough = static (_, now) => now;
        await sites.A.Keyspace.TickAsync();
        Expect(sites.A, "after");
        Assert.AreEqual(":-1\r\n", sites.A.Run("PTTL bag"));
    }

    [TestMethod]
    [DataRow(false)]
    [DataRow(true)]
    public async Task HiddenMembers_OfALargeSortedSet_KeepCountAndIndexThroughARestart(bool isCancelled)
    {
        await using Sites sites = await HideMembersAsync();
        await RestartAsync(sites.A);

        if (isCancelled)
        {
            Sites.Pull(sites.A, sites.C);
        }

        sites.A.Cluster.StableThrough = static (_, now) => now;
        await sites.A.Keyspace.TickAsync();

        string[] expected = [.. Enumerable.Range(isCancelled ? 0 : 30, isCancelled ? 60 : 30).Select(static i => $"m{i}")];
        Assert.AreEqual($":{expected.Length}\r\n", sites.A.Run("ZCARD z"));
        Assert.AreEqual(Resp.Bulks(expected), sites.A.Run("ZRANGE z 0 -1"));
    }

    [TestMethod]
    [DataRow(false)]
    [DataRow(true)]
    public async Task Export_OfASortedSetWithHiddenMembers_HasWhatClientsSee(bool isPaged)
    {
        await using Sites sites = await HideMembersAsync();
        await (isPaged ? RestartAsync(sites.A) : Task.CompletedTask);
        using var file = new MemoryStream();
        var writer = new RdbFileWriter(file, isForValkey: false);

        using (KeyspaceSnapshot snapshot = sites.A.Keyspace.Export.TakeSnapshot(atMoment: null, CancellationToken.None)!)
        {
            snapshot.WriteTo(writer, sites.A.Keyspace.Data.Scratch!.Create, CancellationToken.None);
        }

        writer.End();
        string dump = sites.A.Run("DUMP z");
        Assert.AreEqual(":30\r\n", sites.A.Run("ZCARD z"));
        Assert.Contains(dump[(dump.IndexOf('\n', StringComparison.Ordinal) + 2)..^12], Encoding.Latin1.GetString(file.ToArray()));
    }

    /// <summary>A count that is too small would hide other keys of the store.</summary>
    [TestMethod]
    [DataRow(1)]
    [DataRow(2)]
    public async Task Value_ThatArrivesExpired_IsCountedOnce_AfterARestartToo(int values)
    {
        await using var sites = new Sites(3);
        foreach (KeyspaceRunner site in sites.All[^(values + 1)..])
        {
            site.Run("SET s v PX 100");
        }

        Array.ForEach(sites.All, site => site.Advance(200));
        Sites.Pull(sites.A, sites.C);
        sites.B.Run("DEL s");
        Sites.Pull(sites.A, sites.B);
        Assert.AreEqual("$-1\r\n", sites.A.Run("GET s"));
        Assert.AreEqual(1, KeysOf(sites.A));

        await RestartAsync(sites.A);
        Assert.AreEqual("$-1\r\n", sites.A.Run("GET s"));
        sites.A.Cluster.StableThrough = static (_, now) => now;
        await sites.A.Keyspace.TickAsync();
        Assert.AreEqual(0, KeysOf(sites.A));
    }

    [TestMethod]
    [DataRow(false)]
    [DataRow(true)]
    public async Task LateWrites_ToAnExpiredLargeCollection_DoNotScanItEach(bool isRepair)
    {
        const int Elements = 2000;
        await using var sites = new Sites(2, new RunnerSettings(ResidentElementsMax: 16));
        sites.A.Connection.RunTransaction(Enumerable.Range(0, Elements).Select(static i => (string[])["BAG.PUT", "bag", $"{i}", "v"]));
        sites.A.Run("PEXPIRE bag 100");
        sites.PullAll();
        await sites.B.Keyspace.ReloadAsync();
        for (int i = 0; i < 50; i++)
        {
            sites.A.Advance(1);
            sites.A.Run($"BAG.PUT bag {i * 37} late");
            sites.A.Run("PEXPIRE bag 100");
        }

        sites.B.Advance(200);
        long before = ((SortedStore)sites.B.Store).RowsRead;
        if (isRepair)
        {
            Sites.Exchange(sites.B, sites.A);
        }
        else
        {
            Sites.Pull(sites.B, sites.A);
        }

        Assert.IsLessThan(5 * Elements, ((SortedStore)sites.B.Store).RowsRead - before);
        sites.AssertSame();
        Assert.AreEqual(":0\r\n", sites.B.Run("EXISTS bag"));
    }

    /// <summary>A scan allocates for each element, which shows it without a clock.</summary>
    [TestMethod]
    public async Task LateWrites_ToAnExpiredResidentCollection_DoNotScanItEach()
    {
        await using var sites = new Sites(2);
        void put(int count) => sites.A.Connection.RunTransaction(Enumerable.Range(0, count).Select(static i => (string[])["BAG.PUT", "bag", $"{i}", "v"]));
        put(2000);
        sites.A.Run("PEXPIRE bag 100");
        sites.PullAll();
        put(200);
        sites.B.Advance(200);
        long before = GC.GetAllocatedBytesForCurrentThread();

        Sites.Pull(sites.B, sites.A);

        Assert.IsLessThan(200 * 10_000, GC.GetAllocatedBytesForCurrentThread() - before);
        sites.AssertSame();
    }

    [TestMethod]
    public async Task Deadline_OfALargeResidentCollection_HidesTheOlderElements()
    {
        await using var sites = new Sites(2, new RunnerSettings(MemoryMax: 4 * 1024 * 1024));
        sites.A.Connection.RunTransaction(Enumerable.Range(0, 5000).Select(static i => (string[])["BAG.PUT", "bag", $"{i}", "v"]));
        sites.PullAll();
        sites.B.Run("PEXPIRE bag 100");
        sites.A.Advance(200);
        sites.A.Run("BAG.PUT bag after v");

        Sites.Pull(sites.A, sites.B);

        Assert.AreEqual(":1\r\n", sites.A.Run("BAG.COUNT bag"));
        sites.A.Cluster.StableThrough = static (_, now) => now;
        await sites.A.Keyspace.TickAsync();
        Expect(sites.A, "after");
    }

    [TestMethod]
    [TestCategory(Tier.Integration)]
    [DataRow(false)]
    [DataRow(true)]
    public async Task Deadline_WithMoreNewerElementsThanMemory_RemovesTheOlderInSteps(bool restarts)
    {
        const int Budget = 1024 * 1024;
        await using var sites = new Sites(2, new RunnerSettings(Shards: 1, MemoryMax: Budget));
        void add(int first) => Enumerable.Range(first, 4000).ToList().ForEach(i => sites.A.Run($"BAG.PUT bag {i} {i:D1000}"));
        sites.B.Run("BAG.PUT bag old v");
        sites.PullAll();
        add(first: 0);
        sites.B.Run("PEXPIRE bag 100");
        sites.A.Advance(200);
        add(first: 3000);
        Sites.Pull(sites.A, sites.B);

        for (int round = 0; round < 50 && (sites.A.Keyspace.Data.Tombstones.Count > 0 ||
            sites.A.Keyspace.Data.StoredTombstones.Groups.Any()); round++)
        {
            await (restarts && round == 1 ? RestartAsync(sites.A) : sites.A.Keyspace.CheckpointAsync());
            sites.A.Cluster.StableThrough = static (_, now) => now;
            await sites.A.Keyspace.TickAsync();
            Assert.IsLessThan(3 * Budget, sites.A.Keyspace.Data.Shards[0].ResidentBytes);
            Assert.IsTrue(round > 0 || sites.A.Keyspace.Data.Tombstones.Count > 0, "One round is not enough.");
        }

        await sites.A.ReopenAsync();
        Assert.AreEqual(":4000\r\n", sites.A.Run("BAG.COUNT bag"));
        Assert.AreEqual("$-1\r\n", sites.A.Run("BAG.GET bag 2999"));
        Assert.AreEqual(":-1\r\n", sites.A.Run("PTTL bag"));
    }

    /// <summary>B gives a bag a deadline and C, which knows, deletes the bag in time. A has heard of neither, and then of
    /// the deadline alone.</summary>
    private static async Task<Sites> HearLateAsync(bool restarts)
    {
        var sites = new Sites(3);
        sites.A.Run("BAG.PUT bag old v");
        sites.PullAll();
        sites.B.Run("PEXPIRE bag 100");
        Sites.Pull(sites.C, sites.B);
        sites.C.Run("DEL bag");
        sites.A.Run("BAG.PUT bag before v");
        Array.ForEach(sites.All, site => site.Advance(200));
        sites.A.Run("BAG.PUT bag after v");
        Sites.Pull(sites.A, sites.B);
        if (restarts)
        {
            await RestartAsync(sites.A);
        }

        return sites;
    }

    /// <summary>A has 30 members from before a late deadline, and 30 from after it. C has cancelled it.</summary>
    private static async Task<Sites> HideMembersAsync()
    {
        var sites = new Sites(3, new RunnerSettings(ResidentElementsMax: 16));
        sites.A.Run("ZADD z " + string.Join(' ', Enumerable.Range(0, 30).Select(static i => $"{i} m{i}")));
        sites.PullAll();
        sites.B.Run("PEXPIRE z 100");
        Sites.Pull(sites.C, sites.B);
        sites.C.Run("PERSIST z");
        Array.ForEach(sites.All, site => site.Advance(200));
        sites.A.Run("ZADD z " + string.Join(' ', Enumerable.Range(30, 30).Select(static i => $"{i} m{i}")));
        Sites.Pull(sites.A, sites.B);
        Assert.AreEqual(":30\r\n", sites.A.Run("ZCARD z"));
        await sites.A.Keyspace.CheckpointAsync();
        return sites;
    }

    private static async Task RestartAsync(KeyspaceRunner site)
    {
        await site.Keyspace.CheckpointAsync();
        await site.CrashAsync();
        site.Cluster.StableThrough = static (_, _) => Abstractions.Crdt.Stamp.Zero;
    }

    private static long KeysOf(KeyspaceRunner site) => site.Keyspace.Data.Shards.Sum(shard => shard.Keys);

    private static void Expect(KeyspaceRunner site, params string[] names) =>
        Assert.AreEqual(Resp.Bulks(names), site.Run("BAG.NAMES bag"));
}
