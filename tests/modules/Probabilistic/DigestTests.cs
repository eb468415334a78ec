namespace Marekvs.Modules.Tests.Probabilistic;

[TestClass]
[Covers(
    "TDIGEST.ADD", "TDIGEST.BYRANK", "TDIGEST.BYREVRANK", "TDIGEST.CDF", "TDIGEST.CREATE", "TDIGEST.INFO", "TDIGEST.MAX", "TDIGEST.MERGE",
    "TDIGEST.MIN", "TDIGEST.QUANTILE", "TDIGEST.RANK", "TDIGEST.RESET", "TDIGEST.REVRANK", "TDIGEST.TRIMMED_MEAN")]
public sealed class DigestTests : SketchTests
{
    [TestInitialize]
    public void Create() => Given("TDIGEST.CREATE k", "TDIGEST.ADD k 10 20 20 30", "TDIGEST.ADD k 40");

    [TestMethod]
    public void FewObservations_AreExact()
    {
        Shows("[10, 20, 40]", "TDIGEST.QUANTILE k 0 0.5 1");
        Shows("[0, 0.1, 0.4, 0.6, 1]", "TDIGEST.CDF k 5 10 20 25 inf");
        Shows("[-1, 0, 2, 4, 5]", "TDIGEST.RANK k 5 10 20 40 50");
        Shows("[5, 4, 3, 0, -1]", "TDIGEST.REVRANK k 5 10 20 40 50");
        Shows("[10, 30, inf]", "TDIGEST.BYRANK k 0 3 5");
        Shows("[40, 20, -inf]", "TDIGEST.BYREVRANK k 0 3 5");
        Shows("20", "TDIGEST.TRIMMED_MEAN k 0.2 0.6");
        Assert.AreEqual(",10\r\n,40\r\n", Keyspace.Run3("TDIGEST.MIN k") + Keyspace.Run3("TDIGEST.MAX k"));
        Shows(
            "[Compression, 100, Capacity, 610, Merged nodes, 0, Unmerged nodes, 5, Merged weight, 0, Unmerged weight, 5, Observations, 5, " +
            "Total compressions, 0, Memory usage, 9840]", "TDIGEST.INFO k");
    }

    [TestMethod]
    public void Reset_KeepsTheKeyAndItsTtl()
    {
        Given("EXPIRE k 100", "TDIGEST.RESET k");
        Shows("100", "TTL k");
        Shows("nan", "TDIGEST.MIN k");
        Shows("nan", "TDIGEST.TRIMMED_MEAN k 0 1");
        Shows("[nan]", "TDIGEST.QUANTILE k 0.5");
        Shows("[nan]", "TDIGEST.CDF k 1");
        Shows("[-2]", "TDIGEST.RANK k 1");
    }

    [TestMethod]
    [DataRow("k 1 other", 100, 6)]
    [DataRow("k 2 k other", 100, 11)]
    [DataRow("k 1 other OVERRIDE", 500, 1)]
    [DataRow("k 1 other COMPRESSION 50", 50, 6)]
    [DataRow("new 2 k other", 500, 6)]
    public void Merge_AddsOrOverrides(string arguments, int compression, int observations)
    {
        Given("TDIGEST.CREATE other COMPRESSION 500", "TDIGEST.ADD other 99", "EXPIRE k 100", $"TDIGEST.MERGE {arguments}");
        string key = arguments.Split(' ')[0];
        Assert.AreEqual((compression, observations), ((int)Read($"TDIGEST.INFO {key}").Items![1].Number, (int)Read($"TDIGEST.INFO {key}").Items![13].Number));
        Shows("99", $"TDIGEST.MAX {key}");
        Shows("-1", $"TTL {key}");
    }

    [TestMethod]
    public void ExtremeValuesAndWeights_StayFinite()
    {
        Given("TDIGEST.CREATE wide COMPRESSION 1", $"TDIGEST.ADD wide {string.Join(' ', Enumerable.Repeat("1.7e308 -1.7e308", 100))}");
        Assert.DoesNotContain("n", Run("TDIGEST.QUANTILE wide 0.1 0.5 0.9") + Run("TDIGEST.CDF wide 0 1e308"));
        Given([.. Enumerable.Repeat("TDIGEST.MERGE k 1 k", 60)]);
        Refuses("ERR T-Digest: overflow detected", "TDIGEST.MERGE k 1 k");
        Shows("[10, 40]", "TDIGEST.QUANTILE k 0 1");
    }

    [TestMethod]
    [DataRow("key already exists", "TDIGEST.CREATE k")]
    [DataRow("compression parameter may be at most", "TDIGEST.CREATE new COMPRESSION 100001")]
    [DataRow("compression parameter may be at most", "TDIGEST.MERGE new 1 k COMPRESSION 9223372036854775807")]
    [DataRow("val parameter needs to be a finite number", "TDIGEST.ADD k 1 inf")]
    [DataRow("error parsing val parameter", "TDIGEST.ADD k 1 nan")]
    [DataRow("key does not exist", "TDIGEST.MERGE k 1 new OVERRIDE")]
    [DataRow("wrong keyword", "TDIGEST.MERGE k 1 k what")]
    [DataRow("quantile should be in [0,1]", "TDIGEST.QUANTILE k 0.5 2")]
    [DataRow("rank needs to be non negative", "TDIGEST.BYRANK k -1")]
    public void BadArguments_ChangeNothing(string error, string line)
    {
        string before = Run("DUMP k");
        Refuses($"ERR T-Digest: {error}", line);
        Expect(before, "DUMP k");
        Shows("0", "EXISTS new");
    }
}
