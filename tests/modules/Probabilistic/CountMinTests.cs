namespace Marekvs.Modules.Tests.Probabilistic;

[TestClass]
[Covers("CMS.INCRBY", "CMS.INFO", "CMS.INITBYDIM", "CMS.INITBYPROB", "CMS.MERGE", "CMS.QUERY")]
public sealed class CountMinTests : SketchTests
{
    [TestInitialize]
    public void Create() => Given("CMS.INITBYDIM a 1000 5", "CMS.INITBYDIM b 1000 5", "CMS.INCRBY a x 5 y 3", "CMS.INCRBY b x 1 z 2");

    [TestMethod]
    public void Increments_AddUp_AndSaturate()
    {
        Shows("[6, 8, (error) CMS: INCRBY overflow]", "CMS.INCRBY a x 1 x 2 y 9223372036854775807");
        Shows("[8, 4294967295, 0]", "CMS.QUERY a x y z");
        Given("CMS.INITBYPROB k 0.001 0.01");
        Shows("[width, 2000, depth, 7, count, 0]", "CMS.INFO k");
    }

    [TestMethod]
    [DataRow("2 a b", "[6, 3, 2]", 11)]
    [DataRow("1 b", "[1, 0, 2]", 3)]
    [DataRow("2 a b WEIGHTS 2 3", "[13, 6, 6]", 25)]
    [DataRow("3 a a b WEIGHTS 1 -1 1", "[1, 0, 2]", 3)]
    [DataRow("2 a a", "[10, 6, 0]", 16)]
    public void Merge_StoresTheWeightedSum_AndKeepsTheTtl(string sources, string counts, int total)
    {
        Given("EXPIRE a 100", $"CMS.MERGE a {sources}");
        Shows(counts, "CMS.QUERY a x y z");
        Shows($"[width, 1000, depth, 5, count, {total}]", "CMS.INFO a");
        Shows("100", "TTL a");
    }

    [TestMethod]
    [DataRow("CMS: key already exists", "CMS.INITBYDIM a 1 1")]
    [DataRow("CMS: invalid width", "CMS.INITBYDIM k 0 1")]
    [DataRow("CMS: invalid init arguments", "CMS.INITBYDIM k 9223372036854775807 2")]
    [DataRow("CMS: invalid init arguments", "CMS.INITBYDIM k 1 1025")]
    [DataRow("CMS: invalid init arguments", "CMS.INITBYPROB k 1e-300 1e-300")]
    [DataRow("CMS: key does not exist", "CMS.QUERY k x")]
    [DataRow("CMS: Number cannot be negative", "CMS.INCRBY a x 1 y -1")]
    [DataRow("CMS: MERGE overflow", "CMS.MERGE a 2 a b WEIGHTS 1 -1")]
    [DataRow("CMS: MERGE overflow", "CMS.MERGE a 2 a b WEIGHTS 1 9223372036854775807")]
    [DataRow("CMS: wrong number of keys", "CMS.MERGE a 3 a b")]
    [DataRow("CMS: width/depth is not equal", "CMS.MERGE a 1 narrow")]
    public void BadArguments_ChangeNothing(string error, string line)
    {
        Given("CMS.INITBYDIM narrow 10 5");
        string before = Run("DUMP a");
        Refuses(error, line);
        Expect(before, "DUMP a");
        Shows("0", "EXISTS k");
    }
}
