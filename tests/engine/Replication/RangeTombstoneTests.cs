using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;
using Marekvs.Testing;

namespace Marekvs.Storage.Engine.Tests.Replication;

/// <summary>A large trim is one record. Its elements are hidden at once and swept in batches, one for each tick in these tests.</summary>
[TestClass]
public sealed class RangeTombstoneTests
{
    private const int Elements = 200;
    private static readonly KeyName Key = new(KeyAddress.PartitionOf("k"u8), "k"u8.ToArray());
    private static readonly RunnerSettings Settings = new(ResidentElementsMax: 32) { RangeTombstoneElements = 8, RunsInline = true };

    [TestMethod]
    [DataRow("RPUSH k e#", "LTRIM k 50 59", "LPUSH k new", "LLEN k", "LRANGE k 1 3")]
    [DataRow("XADD k # f v", "XTRIM k MAXLEN 10", "XADD k 900 f v", "XLEN k", "XRANGE k - +")]
    [DataRow("XADD k # f v", "XADD k MINID 192 201 f v", "XADD k 900 f v", "XLEN k", "XREVRANGE k + -")]
    [DataRow("ZADD k # m#", "ZREMRANGEBYSCORE k 6 195", "ZADD k 0 new", "ZCARD k", "ZRANK k m198")]
    [DataRow("ZADD k # m#", "ZREMRANGEBYRANK k 0 -11", "ZADD k 900 new", "ZCARD k", "ZMSCORE k m7 m199")]
    [DataRow("ZADD k 0 m#", "ZREMRANGEBYLEX k - (m90", "ZADD k 0 new", "ZCARD k", "ZRANGEBYLEX k - +")]
    public async Task Trim_IsOneRecord_AndClientsDoNotWaitForTheSweep(string fill, string trim, string add, string count, string read)
    {
        await using Sites sites = Filled(2, fill);
        sites.PullAll();
        await sites.B.Keyspace.ReloadAsync();
        long[] journaled = [.. sites.All.Select(static site => site.Keyspace.Copies.End)];

        sites.A.Connection.RunTransaction([trim.Split(' '), add.Split(' ')]);
        sites.PullAll();

        sites.AssertAll(Resp.Integer(11), count);
        string shown = sites.A.Run(read);
        sites.AssertAll(shown, read);
        for (int i = 0; i < journaled.Length; i++)
        {
            Assert.IsFalse(SweepsOf(sites.All[i]).IsEmpty, "a call has waited for the sweep");
            SweepsOf(sites.All[i]).FinishAll();
            Assert.IsLessThan(600, sites.All[i].Keyspace.Copies.End - journaled[i]);
        }

        sites.AssertAll(Resp.Integer(11), count);
        sites.AssertAll(shown, read);
        sites.AssertSame();
    }

    [TestMethod]
    [DataRow("RPUSH k e#", "LTRIM k 50 59", "LPUSH k #", "LLEN k", "LRANGE k 1 3")]
    [DataRow("ZADD k # m#", "ZREMRANGEBYSCORE k 6 195", "ZADD k 0 #", "ZCARD k", "ZRANK k m198")]
    public async Task Restart_DuringASweep_HidesTheRangeAgain(string fill, string trim, string add, string count, string read)
    {
        await using Sites sites = Filled(1, fill);
        sites.A.Run(trim);
        for (int round = 1; round <= 3; round++)
        {
            await sites.A.Keyspace.TickAsync();
            sites.A.Run(add.Replace("#", $"stored{round}", StringComparison.Ordinal));
            await sites.A.ReopenAsync();
            await sites.A.Keyspace.TickAsync();
            sites.A.Run(add.Replace("#", $"replayed{round}", StringComparison.Ordinal));
            string shown = sites.A.Run(read);

            await sites.A.CrashAsync();

            Assert.AreEqual(Resp.Integer(10 + (2 * round)) + shown, sites.A.Run(count) + sites.A.Run(read));
            Assert.IsFalse(SweepsOf(sites.A).IsEmpty, "a call has waited for the sweep");
        }
    }

    [TestMethod]
    [DataRow(190, true)]
    [DataRow(20, false)]
    public async Task Sweep_OfASortedSetOnDisk_ScansTheMembers_IfManyAreRemoved(int removed, bool scans)
    {
        await using Sites sites = Filled(1, "ZADD k # m#");
        await sites.A.Keyspace.ReloadAsync();
        sites.A.Run($"ZREMRANGEBYSCORE k 1 {removed}");
        long lookups = ((SortedStore)sites.A.Store).Lookups;

        SweepsOf(sites.A).FinishAll();

        Assert.AreEqual(scans, ((SortedStore)sites.A.Store).Lookups - lookups < removed);
        Assert.AreEqual(Resp.Integer(Elements - removed) + Resp.Bulks($"m{removed + 1}"), sites.A.Run("ZCARD k") + sites.A.Run("ZRANGE k 0 0"));
    }

    [TestMethod]
    [DataRow("RPUSH k e#", "LTRIM k 50 59", "LRANGE # 0 -1")]
    [DataRow("XADD k # f v", "XTRIM k MAXLEN 10", "XRANGE # - +")]
    [DataRow("ZADD k # m#", "ZREMRANGEBYSCORE k 6 195", "ZRANGE # 0 -1 WITHSCORES")]
    public async Task CopyAndRename_OfFewSurvivors_DoNotWaitForTheSweep(string fill, string trim, string read)
    {
        await using Sites plain = Filled(1, fill);
        await using var sites = new Sites(2, Settings with { LargeKeyRecords = 50 });
        Enumerable.Range(1, Elements).ToList().ForEach(i => sites.A.Run(fill.Replace("#", $"{i}", StringComparison.Ordinal)));
        sites.PullAll();
        await sites.A.Keyspace.ReloadAsync();
        plain.A.Run(trim);

        sites.A.Connection.RunTransaction([trim.Split(' '), ["COPY", "k", "c"]]);
        Assert.AreEqual(Resp.Ok, sites.A.Run("RENAME k r"));

        Assert.IsFalse(SweepsOf(sites.A).IsEmpty, "a call has waited for the sweep");
        sites.PullAll();
        sites.AssertAll(plain.A.Run(read.Replace('#', 'k')), read.Replace('#', 'c'));
        sites.AssertAll(plain.A.Run(read.Replace('#', 'k')), read.Replace('#', 'r'));
        sites.AssertAll(Resp.Integer(0), "EXISTS k");
        sites.AssertSame();
    }

    [TestMethod]
    public async Task Copy_OfSurvivorsFarAboveTheAverageSize_WaitsForTheSweep()
    {
        await using Sites sites = Filled(1, "RPUSH k e#");
        Enumerable.Range(0, 10).ToList().ForEach(_ => sites.A.Run($"RPUSH k {new string('x', 60_000)}"));
        sites.A.Keyspace.MemoryMax = 2 * 1024 * 1024;
        sites.A.Run("LTRIM k -10 -1");

        Assert.AreEqual(Resp.Integer(1) + Resp.Integer(10), sites.A.Run("COPY k c") + sites.A.Run("LLEN c"));
        Assert.IsTrue(SweepsOf(sites.A).IsEmpty);
    }

    [TestMethod]
    public async Task Sweep_OfMostOfASortedSet_GivesItsMemoryBack()
    {
        await using var sites = new Sites(1, new RunnerSettings(Shards: 1) { RunsInline = true });
        foreach (int[] scores in Enumerable.Range(0, 40_000).Chunk(500))
        {
            sites.A.Run($"ZADD k {string.Join(' ', scores.Select(static score => $"{score} m{score}"))}");
        }

        long before = sites.A.Keyspace.Data.Shards[0].ResidentBytes;
        Assert.AreEqual(Resp.Integer(38_000), sites.A.Run("ZREMRANGEBYSCORE k 2000 +inf"));
        SweepsOf(sites.A).FinishAll();

        Assert.IsLessThan(before / 8, sites.A.Keyspace.Data.Shards[0].ResidentBytes);
        Assert.IsTrue(Enumerable.Range(0, 2000).All(score => sites.A.Run($"ZRANK k m{score}") == Resp.Integer(score)));
    }

    [TestMethod]
    [TestCategory(Tier.Integration)]
    [DataRow(1, true)]
    [DataRow(2, true)]
    [DataRow(3, false)]
    public async Task RandomCommands_WithCrashesAndPartialSweeps_AnswerAsWithoutRangeTombstones(int seed, bool runsInline)
    {
        string[] commands =
        [
            "RPUSH l @", "LPUSH l @", "LTRIM l # -#", "LTRIM l 0 #", "LPOP l #", "RPOP l", "LINDEX l #", "LRANGE l # -#", "LSET l # x", "LLEN l",
            "LINSERT l BEFORE # y", "LREM l -1 #", "LMOVE l l LEFT RIGHT", "COPY l c REPLACE", "LRANGE c 0 -1", "RENAME c l", "EXPIRE l 900", "TTL l",
            "ZADD z @", "ZADD z @", "ZADD z # #", "ZREMRANGEBYSCORE z # #", "ZREMRANGEBYRANK z # -#", "ZREMRANGEBYRANK z 0 #", "ZRANK z #", "ZCARD z",
            "ZSCORE z #", "ZCOUNT z # #", "ZREVRANGE z # # WITHSCORES", "ZREM z #", "ZPOPMIN z #", "ZUNION 1 z", "ZRANGEBYSCORE z # +inf",
            "XADD x #-* f v", "XADD x 99-* f v", "XADD x 99-* f v", "XADD x 99-* f v", "XTRIM x MAXLEN 2", "XRANGE x - +", "XLEN x", "XDEL x 99-#",
            "DBSIZE", "RENAME l c", seed == 1 ? "DEL z" : "ZINCRBY z # #", seed == 1 ? "FLUSHDB" : "TYPE z",
        ];
        await using var sites = new Sites(1, Settings with { RangeTombstoneElements = 3, RunsInline = runsInline });
        await using var plain = new Sites(1);
        var random = new Random(seed);
        string[] draw() => string.Concat(commands[random.Next(commands.Length)]
            .Replace("@", string.Join(' ', Enumerable.Repeat('#', 50)), StringComparison.Ordinal)
            .Select(letter => letter == '#' ? $"{random.Next(1, 30)}" : $"{letter}")).Split(' ');
        int unswept = 0;
        await sites.A.ReopenAsync();
        for (int step = 0; step < TestSize.Of(1200, whenLong: 12_000); step++)
        {
            string[][] calls = [.. Enumerable.Range(0, random.Next(2) == 0 ? 1 : 4).Select(_ => draw())];
            string run(KeyspaceConnection client) => calls is [var only] ? client.RunArguments(only) : client.RunTransaction(calls);
            Assert.AreEqual(run(plain.A.Connection), run(sites.A.Connection), $"step {step}: {string.Join("; ", calls.Select(args => string.Join(' ', args)))}");

            // A crash within a checkpoint is simulated after it, so its journal must stay.
            Sites.Of(sites.A).Journal.Retain(0);
            unswept += SweepsOf(sites.A).IsEmpty ? 0 : 1;
            await (random.Next(100) switch
            {
                0 => runsInline ? sites.A.CrashAsync(withinCheckpoint: random.Next(2) == 0) : sites.A.ReopenAsync(),
                < 6 => sites.A.Keyspace.ReloadAsync(),
                < 25 => sites.A.Keyspace.TickAsync(),
                _ => Task.CompletedTask,
            });
        }

        Assert.IsGreaterThan(100, unswept);
    }

    [TestMethod]
    [DataRow("RPUSH k e#", "LTRIM k -1 -1", "LINSERT k AFTER e9 new; LSET k 3 set", "LRANGE k 0 -1", "new e200")]
    [DataRow("ZADD k # m#", "ZREMRANGEBYSCORE k 1 199", "ZADD k 5 new 8 m7; ZINCRBY k 900 m9", "ZRANGE k 0 -1 WITHSCORES", "new 5 m7 8 m200 200 m9 900")]
    public async Task Trim_SparesConcurrentWrites_AndRemovesWhatArrivesAfterIt(string fill, string trim, string concurrent, string read, string left)
    {
        await using Sites sites = Filled(3, fill);
        Sites.Pull(sites.B, sites.A);
        sites.B.Run(trim);
        Array.ForEach(concurrent.Split("; "), line => sites.A.Run(line));

        Sites.Pull(sites.C, sites.B);
        await sites.C.Keyspace.TickAsync();
        await sites.C.ReopenAsync();
        sites.PullAll();

        sites.AssertAll(Resp.Bulks(left.Split(' ')), read);
        Array.ForEach(sites.All, static site => SweepsOf(site).FinishAll());
        sites.AssertSame();
    }

    [TestMethod]
    public async Task Repair_FromAnUnsweptNode_BringsTheTombstone()
    {
        await using Sites sites = Filled(3, "RPUSH k e#");
        Sites.Pull(sites.B, sites.A);
        sites.A.Run("LTRIM k -1 -1");

        Sites.Exchange(sites.B, sites.A);
        Sites.Exchange(sites.C, sites.A);
        await sites.B.CrashAsync();

        sites.AssertAll(Resp.Bulks("e200"), "LRANGE k 0 -1");
    }

    [TestMethod]
    public async Task Flush_OfAPeer_DuringASweep_LeavesWhatNeitherRemoved()
    {
        await using Sites sites = Filled(2, "RPUSH k e#");
        sites.PullAll();
        sites.B.Run("FLUSHALL");
        sites.A.Run("RPUSH k a b c d e f g h i j");
        sites.A.Run("LTRIM k 0 -10");

        sites.PullAll();
        SweepsOf(sites.A).FinishAll();

        sites.AssertAll(Resp.Bulks("a"), "LRANGE k 0 -1");
    }

    [TestMethod]
    public async Task CachedCopy_OfAnUnsweptKey_IsTrimmed()
    {
        await using Sites sites = Filled(2, "RPUSH k e#");
        var leases = new FakeLeases(sites.B, sites.A);
        Assert.AreEqual(Resp.Integer(Elements), leases.Run("LLEN k"));

        sites.A.Run("LTRIM k 100 101");
        leases.Forward();

        Assert.AreEqual(Resp.Bulks("e101", "e102"), leases.Run("LRANGE k 0 -1"));
    }

    [TestMethod]
    public async Task Xtrim_OverSeveralOrigins_RemovesTheOldest()
    {
        await using var sites = new Sites(3, Settings);
        var random = new Random(1);
        for (int id = 1; id <= 2500; id++)
        {
            sites.All[random.Next(id < 300 ? 3 : 2)].Run($"XADD k {id} f v");
        }

        sites.PullAll();

        Assert.AreEqual(Resp.Integer(1200), sites.A.Run("XTRIM k MAXLEN 1300"));
        Assert.Contains("\n1201-0\r", sites.A.Run("XRANGE k - + COUNT 1"));
        Assert.AreEqual(Resp.Integer(1299), sites.A.Run("XTRIM k MINID 2500"));
        sites.PullAll();
        sites.AssertAll(Resp.Array(Resp.Array(Resp.Bulk("2500-0"), Resp.Bulks("f", "v"))), "XRANGE k - +");
        Assert.HasCount(5, SweepsOf(sites.B).All);
    }

    [TestMethod]
    public async Task XtrimAcked_OverSeveralOrigins_KeepsALateEntry()
    {
        await using var sites = new Sites(3, Settings);
        sites.C.Run("XADD k 2500-1 late v");
        for (int id = 1; id <= 3000; id++)
        {
            sites.All[id % 2].Run($"XADD k {id} f v");
        }

        Sites.Pull(sites.A, sites.B);
        sites.A.Run("XGROUP CREATE k g 0");
        sites.A.Run("XREADGROUP GROUP g c NOACK STREAMS k >");
        sites.PullAll();

        Assert.AreEqual(Resp.Integer(1200), sites.A.Run("XTRIM k MAXLEN 1801 ACKED"));
        Assert.Contains("\n1201-0\r", sites.A.Run("XRANGE k - + COUNT 1"));
        Assert.AreEqual(Resp.Integer(1800), sites.A.Run("XTRIM k MAXLEN 0 ACKED"));
        sites.PullAll();

        sites.AssertAll(Resp.Array(Resp.Array(Resp.Bulk("2500-1"), Resp.Bulks("late", "v"))), "XRANGE k - +");
    }

    [TestMethod]
    public async Task XtrimAcked_OfMoreThanACallMayHold_KeepsWhatGroupsNeed()
    {
        await using var sites = new Sites(1, new RunnerSettings(MemoryMax: 1 << 20));
        for (int id = 1; id <= Elements; id++)
        {
            sites.A.Run($"XADD k {id} f {new string('v', 2000)}");
        }

        sites.A.Run("XGROUP CREATE k g 0");
        sites.A.Run("XREADGROUP GROUP g c COUNT 2 STREAMS k >");
        sites.A.Run("XREADGROUP GROUP g c COUNT 195 NOACK STREAMS k >");

        Assert.AreEqual(Resp.Integer(195), sites.A.Run("XTRIM k MAXLEN 0 ACKED"));
        sites.AssertAll(Resp.Integer(5), "XLEN k");
        Assert.Contains("entries-added\r\n:200", sites.A.Run("XINFO STREAM k"));
    }

    [TestMethod]
    public async Task Sweep_OfAPagedCollection_UnloadsWhatItHasRemoved()
    {
        await using var sites = new Sites(1, new RunnerSettings { RunsInline = true });
        sites.A.Run("RPUSH k " + string.Join(' ', Enumerable.Range(0, 6000)));
        await sites.A.ReopenAsync();

        sites.A.Run("LTRIM k 0 9");
        Assert.IsLessThan(1000, Resident(sites.A));
        SweepsOf(sites.A).FinishAll();

        Assert.IsLessThan(1000, Resident(sites.A));
        Assert.IsLessThan(100, ((SortedStore)sites.A.Store).Count);
    }

    [TestMethod]
    [DataRow(2, "RPUSH k e#", "LTRIM k 900 902; RPUSH k new", "LRANGE k 0 3")]
    [DataRow(2, "ZADD k # m#", "ZREMRANGEBYSCORE k 3 1998; ZREM k m1", "ZRANGE k 0 -1 WITHSCORES")]
    [DataRow(1, "ZINCRBY k # m#", "ZREMRANGEBYRANK k 0 -4; ZINCRBY k 5 m2000", "ZRANGE k 0 -1 WITHSCORES")]
    [DataRow(2, "XADD k # f v", "XGROUP CREATE k g 0; XREADGROUP GROUP g c COUNT 1 STREAMS k >; XTRIM k MAXLEN 2", "XINFO STREAM k FULL")]
    public async Task Sweep_ThatLeavesLittle_DoesNotReadTheRemovedRows(int nodes, string fill, string trim, string read)
    {
        await using Sites sites = Filled(nodes, fill, elements: 2000);
        sites.A.Run("EXPIRE k 900");
        sites.PullAll();
        await Task.WhenAll(sites.All.Select(site => nodes == 1 ? site.ReopenAsync() : site.Keyspace.ReloadAsync()));
        Array.ForEach(trim.Split("; "), line => sites.A.Run(line));
        sites.PullAll();

        foreach (KeyspaceRunner site in sites.All)
        {
            var store = (SortedStore)site.Store;
            string show() => site.Run(read) + site.Run("EXPIRETIME k");
            (string shown, long rows) = (show(), store.RowsRead);
            Assert.IsFalse(SweepsOf(site).IsEmpty);

            await site.Keyspace.TickAsync();

            Assert.IsTrue(SweepsOf(site).IsEmpty);
            Assert.IsLessThan(1000, store.RowsRead - rows);
            Assert.AreEqual(shown, show());
            Sites.Of(site).Journal.Retain(0);
            await site.CrashAsync(withinCheckpoint: true);
            Assert.AreEqual(shown, show());
            SweepsOf(site).FinishAll();
            await site.Keyspace.CheckpointAsync();
            Assert.IsLessThan(100, ((SortedStore)site.Store).Count);
        }

        sites.AssertSame();
    }

    [TestMethod]
    public async Task Sweep_ThatLeavesFewButLargeElements_DoesNotLoadThem()
    {
        await using Sites sites = Filled(1, "RPUSH k e#", elements: 2000);
        Enumerable.Range(0, 6).ToList().ForEach(_ => sites.A.Run($"RPUSH k {new string('x', 500_000)}"));
        await sites.A.Keyspace.ReloadAsync();
        sites.A.Run("LTRIM k -6 -1");

        SweepsOf(sites.A).FinishAll();

        Assert.IsLessThan(2_000_000, sites.A.ResidentBytes);
        Assert.AreEqual(Resp.Integer(6), sites.A.Run("LLEN k"));
    }

    [TestMethod]
    public async Task Sweep_OfAPagedCollection_ReadsEachRowOnce()
    {
        await using var sites = new Sites(1, new RunnerSettings { RunsInline = true });
        sites.A.Run("RPUSH k " + string.Join(' ', Enumerable.Range(0, 12_000)));
        await sites.A.ReopenAsync();
        sites.A.Run("LTRIM k 6000 -1");
        long rows = ((SortedStore)sites.A.Store).RowsRead;

        SweepsOf(sites.A).FinishAll();

        Assert.IsInRange(5000, 6600, ((SortedStore)sites.A.Store).RowsRead - rows);
    }

    [TestMethod]
    public async Task Trim_OfFewLargeElements_IsARangeTombstone()
    {
        await using var sites = new Sites(1);
        sites.A.Connection.RunArguments(["RPUSH", "k", .. Enumerable.Repeat(new string('v', 100_000), 30)]);

        sites.A.Run("LTRIM k 0 0");

        Assert.HasCount(1, SweepsOf(sites.A).All);
    }

    [TestMethod]
    public async Task Sweep_WhileTheStoreFails_RefusesWaitingCalls_AndContinuesLater()
    {
        await using var sites = new Sites(1, Settings with { RunsInline = false });
        sites.A.Run("ZADD k " + string.Join(' ', Enumerable.Range(0, Elements).Select(i => $"{i} m{i}")));
        await sites.A.ReopenAsync();
        sites.A.Run("ZREMRANGEBYRANK k 0 -2");
        var store = (SortedStore)sites.A.Store;

        store.ReadFailure = new Abstractions.Storage.StorageException("unreadable");
        store.AfterScanOpened = () => throw store.ReadFailure;
        Assert.StartsWith("-TRYAGAIN", sites.A.Run("ZSCAN k 0"));
        (store.ReadFailure, store.AfterScanOpened) = (null, null);
        await sites.A.ReopenAsync();

        Assert.AreEqual(Resp.Array(Resp.Bulk("0"), Resp.Bulks("m199", "199")), sites.A.Run("ZSCAN k 0"));
    }

    [TestMethod]
    [DataRow("", "q", 1)]
    [DataRow("qb", "qa", 1)]
    [DataRow("qa", "xb", 1)]
    [DataRow("qa", "qb", 0)]
    [DataRow("za", "zb", 1)]
    [DataRow("!a", "!b", 1)]
    public async Task Tombstone_WithAnInvalidRange_IsRefused(string from, string to, int count)
    {
        await using Sites sites = Filled(1, "RPUSH k e#");
        byte[][] bounds = CommandLine.ToBytes([from, to]);
        var range = new RangeTombstone(bounds[0], bounds[1], sites.A.Keyspace.Applied) { Count = count };
        byte[] chunk = RemovalChunks.Write(PendingClear.OfRange(Key.Partition, Key.Name, range, Stamp.Zero));

        Assert.Throws<RecordFormatException>(() => Sites.Of(sites.A).Partitions.Join(Key.Partition, chunk, new VersionVector()));
        sites.AssertAll(Resp.Integer(Elements), "LLEN k");
    }

    private static RangeSweeps SweepsOf(KeyspaceRunner site) => site.Keyspace.Data.RangeSweeps;

    private static int Resident(KeyspaceRunner site) =>
        site.Keyspace.Data.ShardOf(Key.Partition).Find(site.Keyspace.Data.HashOf(Key.Name), Key.Name)!.Elements!.Tree.Count;

    private static Sites Filled(int nodes, string fill, int elements = Elements)
    {
        var sites = new Sites(nodes, Settings);
        for (int i = 1; i <= elements; i++)
        {
            sites.A.Run(fill.Replace("#", $"{i}", StringComparison.Ordinal));
        }

        return sites;
    }
}
