using System.Text;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Rdb;
using Marekvs.Storage.Engine;
using Marekvs.Testing;

namespace Marekvs.Simulation.Tests.Scenarios;

/// <summary>What concurrent writes leave in filters and sketches. Each test covers all types, since a cluster takes long to start.</summary>
[TestClass]
[TestCategory(Tier.Integration)]
public sealed class SketchMergeTests
{
    [TestMethod]
    [DataRow(Delivery.Stream)]
    [DataRow(Delivery.Exchange)]
    [DataRow(Delivery.Unreliable)]
    public void ConcurrentAdds_AllCountOnce_AlsoWhereFiltersGrowAndRelocate(Delivery delivery) => new Scenario("adds")
    {
        Before = ["BF.RESERVE b 0.001 10", $"CF.INSERT c CAPACITY 32 ITEMS {Items(0, 20)}", "CMS.INITBYDIM m 100 3", "TOPK.RESERVE t 2 50 3 0.9", "TDIGEST.CREATE d COMPRESSION 1"],
        A = [$"BF.MADD b {Items(0, 25)}", $"CF.INSERT c ITEMS {Items(20, 30)}", "3*CMS.INCRBY m x 1", "TOPK.INCRBY t x 9 y 8 z 6", "20*TDIGEST.ADD d 1"],
        B = [$"BF.MADD b {Items(25, 75)}", $"CF.INSERT c ITEMS {Items(50, 50)}", "CMS.INCRBY m x 10 y 2", "TOPK.INCRBY t z 7 w 5", "TDIGEST.ADD d 7"],
        C = ["3*CF.ADD c same", "CMS.INCRBY m x 100", "TDIGEST.ADD d -5"],
        Then = ["3*CF.ADD c same", "BF.ADD b later"],
        After =
        [
            ($"BF.MEXISTS b later {Items(0, 100)}", Ones(101)), ($"CF.MEXISTS c {Items(0, 100)}", Ones(100)), ("CF.COUNT c same", "6"),
            ("CMS.QUERY m x y", "113 2"), ("CMS.INFO m", "width 100 depth 3 count 115"), ("TOPK.LIST t WITHCOUNT", "z 13 x 9"), ("TOPK.QUERY t z y", "1 0"),
            ("TDIGEST.BYRANK d 0 21 22", "-5 7 inf"), ("DUMP b", "*"), ("DUMP c", "*"), ("DUMP m", "*"), ("DUMP t", "*"), ("DUMP d", "*"),
        ],
    }.Play(delivery);

    [TestMethod]
    [DataRow(Delivery.Stream)]
    [DataRow(Delivery.Exchange)]
    public void CreationWithDifferentParameters_KeepsTheItemsOfBoth(Delivery delivery) => new Scenario("creation")
    {
        A = ["BF.INSERT b CAPACITY 5000 ERROR 0.001 ITEMS a", "CF.RESERVE c 64 BUCKETSIZE 4", "CF.ADD c a", "CMS.INITBYDIM m 100 3", "CMS.INCRBY m x 5", "TOPK.RESERVE t 3 50 3 0.9", "TOPK.INCRBY t x 5 y 2", "TDIGEST.CREATE d COMPRESSION 50", "TDIGEST.ADD d 1"],
        B = ["BF.INSERT b NONSCALING ITEMS b", "CF.ADD c b", "CMS.INITBYDIM m 40 2", "CMS.INCRBY m x 2 y 1", "TOPK.RESERVE t 1", "TOPK.INCRBY t y 4", "TDIGEST.CREATE d COMPRESSION 20", "TDIGEST.ADD d 2"],
        Then = ["BF.ADD b c", "CF.ADD c c", "CMS.INCRBY m x 1"],
        After =
        [
            ("BF.MEXISTS b a b c", "1 1 1"), ("BF.INFO b CAPACITY", "5100"), ("CF.MEXISTS c a b c", "1 1 1"), ("CMS.QUERY m x y", "8 1"),
            ("CMS.INFO m", "width 100 depth 3 count 9"), ("TOPK.LIST t WITHCOUNT", "y 6 x 5"), ("TDIGEST.BYRANK d 0 1", "1 2"),
            ("DUMP c", "-ERR cannot dump 'c': nodes have created the filter with different bucket sizes"),
            ("DUMP m", "-ERR cannot dump 'm': nodes have created the sketch with different dimensions"),
            ("DUMP t", "-ERR cannot dump 't': nodes have created the sketch with different dimensions"),
        ],
    }.Play(delivery);

    /// <summary>In a table of two buckets, some of the other items have the fingerprint of the deleted one.</summary>
    [TestMethod]
    [DataRow(Delivery.Stream)]
    [DataRow(Delivery.Unreliable)]
    public void CuckooItem_DeletedByAllNodes_TakesNoOtherItemAlong(Delivery delivery) => new Scenario("double delete")
    {
        Before = ["CF.RESERVE c 510 BUCKETSIZE 255", $"CF.INSERT c ITEMS {Items(0, 400)}", "CF.ADD again x"],
        A = [.. Enumerable.Range(0, 100).Select(number => $"CF.DEL c i{number}"), "CF.DEL again x", "CF.ADD again x"],
        B = [.. Enumerable.Range(0, 100).Select(number => $"CF.DEL c i{number}"), "CF.DEL again x"],
        C = ["CF.DEL c i0", "CF.ADD c new"],
        After = [($"CF.MEXISTS c new {Items(100, 300)}", Ones(301)), ($"CF.MEXISTS c {Items(0, 100)}", Ones(100).Replace('1', '0')), ("CF.COUNT again x", "1")],
    }.Play(delivery);

    [TestMethod]
    [DataRow(Delivery.Stream)]
    [DataRow(Delivery.Exchange)]
    public void Delete_SparesConcurrentAddsWhole(Delivery delivery) => new Scenario("delete")
    {
        Before = ["BF.RESERVE b 0.001 100000", $"BF.MADD b {Items(0, 50)}", "CF.ADD c old", "CMS.INITBYDIM m 5000 4", "CMS.INCRBY m old 7", "TOPK.RESERVE t 3", "TOPK.ADD t old", "TDIGEST.CREATE d", "TDIGEST.ADD d 1"],
        A = ["BF.MADD b i1 new", "CF.ADD c new", "CMS.INCRBY m new 2", "TOPK.INCRBY t new 5", "TDIGEST.ADD d 2"],
        B = ["DEL b c m t d", "BF.ADD b anew", "CMS.INITBYDIM m 5000 4", "CMS.INCRBY m new 1"],
        After =
        [
            ("BF.MEXISTS b i1 new anew i2", "1 1 1 0"), ("CF.EXISTS c new", "1"), ("CMS.QUERY m new old", "3 0"), ("TOPK.LIST t WITHCOUNT", "new 5"),
            ("TDIGEST.BYRANK d 0 1", "2 inf"),
        ],
    }.Play(delivery);

    [TestMethod]
    [DataRow(Delivery.Stream)]
    [DataRow(Delivery.Exchange)]
    public void MergeAndReset_KeepConcurrentAdds(Delivery delivery) => new Scenario("merge")
    {
        Before =
        [
            .. ((string[])["source", "summed", "replaced"]).SelectMany(key => (string[])[$"CMS.INITBYDIM {key} 5000 3", $"CMS.INCRBY {key} x 10 old 1"]),
            .. ((string[])["d", "joined", "overridden", "reset"]).SelectMany(key => (string[])[$"TDIGEST.CREATE {key}", $"TDIGEST.ADD {key} 1"]),
        ],
        A = ["CMS.INCRBY summed x 1", "CMS.INCRBY replaced x 1 new 2", "TDIGEST.ADD joined 5", "TDIGEST.ADD overridden 5", "TDIGEST.ADD reset 5"],
        B = ["CMS.MERGE summed 2 summed source", "CMS.MERGE replaced 1 source WEIGHTS 10", "TDIGEST.MERGE joined 1 d", "TDIGEST.MERGE overridden 1 d OVERRIDE", "TDIGEST.RESET reset"],
        After =
        [
            // The page that A has rewritten keeps A's earlier 10.
            ("CMS.QUERY summed x old", "21 2"), ("CMS.QUERY replaced x new old", "111 2 10"),
            ("TDIGEST.BYRANK joined 1 2 3", "1 5 inf"), ("TDIGEST.BYRANK overridden 0 1 2", "1 5 inf"), ("TDIGEST.BYRANK reset 0 1", "5 inf"),
        ],
    }.Play(delivery);

    [TestMethod]
    public void NewIncarnations_LoseNoCount_AndStopAddingRecords()
    {
        using var cluster = new ScenarioCluster(Delivery.Stream);
        cluster.Run(cluster.A, "CMS.INITBYDIM m 10 2", "TOPK.RESERVE t 2", "CF.RESERVE c 100", "TDIGEST.CREATE d", "BF.RESERVE b 0.001 5000");
        cluster.Agree();
        const int Lives = Limits.SketchPartsPerNodeMax + 3;
        List<string> sizes = [];
        HashSet<uint> origins = [];
        for (int life = 0; life < Lives; life++)
        {
            cluster.Run(cluster.B, "CMS.INCRBY m x 1", "TOPK.ADD t x", "CF.ADD c x", "TDIGEST.ADD d 1", $"BF.ADD b i{life}");
            cluster.Agree();
            origins.Add(cluster.B.Keyspace.Origin.Value);
            sizes.Add(string.Join(' ', ((string[])["m", "t", "c", "b"]).Select(key => NodeChecks.Records(cluster.A, key).Count(record => IsPart(record, key)))));
            cluster.B.Stop();
            cluster.B.Wipe();
            cluster.Start(cluster.B);
            cluster.WaitUntil(() => cluster.B.IsServing, "the node serves again");
            cluster.Agree();
        }

        Assert.HasCount(Lives, origins);
        Assert.AreEqual(("5 5 5 2", "5 5 5 2"), (sizes[Limits.SketchPartsPerNodeMax - 1], sizes[^1]));
        cluster.Expect("CMS.QUERY m x", $"{Lives}");
        cluster.Expect("TOPK.COUNT t x", $"{Lives}");
        cluster.Expect("CF.COUNT c x", $"{Lives}");
        cluster.Expect("TDIGEST.RANK d 2", $"{Lives}");
        cluster.Expect("BF.CARD b", $"{Lives}");
    }

    [TestMethod]
    public void Export_HoldsMergedValues_AndNamesTheOthers()
    {
        using var cluster = new ScenarioCluster(Delivery.Stream);
        cluster.Part();
        cluster.Run(cluster.A, $"BF.INSERT b CAPACITY 10 ITEMS {Items(0, 40)}", $"CF.INSERT c CAPACITY 16 ITEMS {Items(0, 40)}", "CMS.INITBYDIM mixed 9 2", "CMS.INCRBY mixed x 1");
        cluster.Run(cluster.B, $"BF.MADD b {Items(40, 40)}", $"CF.INSERT c ITEMS {Items(40, 40)}", "CMS.INITBYDIM mixed 7 2", "CMS.INCRBY mixed x 1");
        cluster.Meet();
        cluster.Agree();
        foreach ((string key, string exists) in new[] { ("b", "BF.MEXISTS"), ("c", "CF.MEXISTS") })
        {
            Assert.AreEqual(Resp.Ok, cluster.C.Run("RESTORE", $"{key}2", "0", ReplyText.Read(cluster.C.Run("DUMP", key)).Text!));
            Assert.AreEqual(Ones(80), ScenarioCluster.Answer(cluster.C, $"{exists} {key}2 {Items(0, 80)}"));
        }

        using var directory = new TemporaryDirectory();
        using var file = new MemoryStream();
        using KeyspaceSnapshot snapshot = cluster.A.Keyspace.Export.TakeSnapshot(atMoment: null, CancellationToken.None)!;
        snapshot.WriteTo(new RdbFileWriter(file, isForValkey: false), () => File.Create(directory.Combine("scratch")), CancellationToken.None);
        Assert.AreEqual("CMSk-TYPE (database 0, 'mixed': nodes have created the sketch with different dimensions)", snapshot.LeftOut.Keys.Single());
        Assert.AreEqual(2, snapshot.Keys);
    }

    /// <summary>Redis 8.12 refuses a sub-filter with more items than its capacity, a total that is not their sum, and a cuckoo filter
    /// with several tables and an expansion of 0.</summary>
    [TestMethod]
    public void Export_OfMergedFilters_StaysWithinTheBoundsOfRedis()
    {
        using var cluster = new ScenarioCluster(Delivery.Stream);
        cluster.Run(cluster.A, "BF.RESERVE b 0.0001 100", "CF.RESERVE c 64 EXPANSION 0");
        cluster.Agree();
        cluster.Part();
        cluster.Run(cluster.A, $"BF.MADD b {Items(0, 100)}", "CF.ADD c x");
        cluster.Run(cluster.B, $"BF.MADD b {Items(100, 5)}", "CF.ADD c y");
        cluster.Meet();
        cluster.Agree();
        cluster.Run(cluster.C, "BF.ADD b later");
        Assert.AreEqual("106", ScenarioCluster.Answer(cluster.C, "BF.CARD b"));

        var bloom = new RdbModuleReader(Dump("b"));
        Assert.AreEqual((101, 2), (bloom.ReadInt64(), bloom.ReadInt64()), "items and sub-filters");
        _ = (bloom.ReadInt64(), bloom.ReadInt64());
        Assert.AreEqual(100, bloom.ReadInt64(), "capacity");
        _ = (bloom.ReadDouble(), bloom.ReadInt64(), bloom.ReadDouble(), bloom.ReadInt64(), bloom.ReadInt64(), bloom.ReadString().Length);
        Assert.AreEqual(100, bloom.ReadInt64(), "items of the first sub-filter");

        var header = new RecordReader(Encoding.Latin1.GetBytes(ReplyText.Read(cluster.C.Run("BF.SCANDUMP", "b", "0")).Texts[1]));
        Assert.AreEqual(101, header.ReadInt64(), "items");
        header.ReadBytes((3 * sizeof(uint)) + (2 * sizeof(long)));
        Assert.AreEqual(100, header.ReadInt64(), "items of the first sub-filter");

        var cuckoo = new RdbModuleReader(Dump("c"));
        Assert.AreEqual(2, cuckoo.ReadInt64(), "tables");
        _ = (cuckoo.ReadInt64(), cuckoo.ReadInt64(), cuckoo.ReadInt64(), cuckoo.ReadInt64(), cuckoo.ReadInt64());
        Assert.AreEqual(1, cuckoo.ReadInt64(), "expansion");

        byte[] Dump(string key) => Encoding.Latin1.GetBytes(ReplyText.Read(cluster.C.Run("DUMP", key)).Text!)[1..];
    }

    internal static string Items(int from, int count) => string.Join(' ', Enumerable.Range(from, count).Select(static number => $"i{number}"));

    private static string Ones(int count) => string.Join(' ', Enumerable.Repeat(1, count));

    /// <summary>The tags of parts are odd.</summary>
    private static bool IsPart(string record, string key) => Convert.FromHexString(record.AsSpan($"n1 {key} ".Length, 2))[0] % 2 == 1;
}
