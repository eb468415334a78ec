using Marekvs.Testing;

namespace Marekvs.Modules.Tests.Probabilistic;

[TestClass]
[Covers(
    "CF.ADD", "CF.ADDNX", "CF.COMPACT", "CF.COUNT", "CF.DEL", "CF.EXISTS", "CF.INFO", "CF.INSERT", "CF.INSERTNX", "CF.LOADCHUNK", "CF.MEXISTS",
    "CF.RESERVE", "CF.SCANDUMP")]
public sealed class CuckooTests : SketchTests
{
    [TestMethod]
    public void Items_AreCountedAndDeleted_InBothProtocols()
    {
        Given("CF.ADD k a", "CF.INSERT k ITEMS a b", "CF.COMPACT k");
        Shows("0", "CF.ADDNX k b");
        Shows("2", "CF.COUNT k a");
        Shows("1", "CF.DEL k b");
        Shows("0", "CF.DEL k b");
        Shows("[1, 0]", "CF.MEXISTS k a b");
        Shows(
            "[Size, 1080, Number of buckets, 512, Number of filters, 1, Number of items inserted, 2, Number of items deleted, 1, Bucket size, 2, " +
            "Expansion rate, 1, Max iterations, 20]", "CF.INFO k");
        Assert.AreEqual("#t\r\n*1\r\n#t\r\n*2\r\n:0\r\n:1\r\n", Keyspace.Run3("CF.EXISTS k a") + Keyspace.Run3("CF.INSERT k ITEMS c") + Keyspace.Run3("CF.INSERTNX k ITEMS c d"));
    }

    [TestMethod]
    public void FullFilter_RefusesAnInsert_AndKeepsItsItems()
    {
        Given("CF.RESERVE k 4 EXPANSION 0 MAXITERATIONS 65535");
        Shows("[1, 1, -1]", "CF.INSERT k ITEMS a a a");
        Refuses("Filter is full", "CF.ADD k a");
        Shows("2", "CF.COUNT k a");
        Given("CF.RESERVE growing 4", $"CF.INSERT growing ITEMS {Items(0, 400)}");
        Refuses("Maximum expansions reached", "CF.ADD growing a");
    }

    [TestMethod]
    public void RandomInsertsAndDeletes_LoseNoItem_AndReuseSlots()
    {
        var random = new Random(1);
        List<string> held = [];
        Given("CF.RESERVE k 64 BUCKETSIZE 3 EXPANSION 2");
        for (int i = 0; i < 3000; i++)
        {
            held.Add($"item{random.Next(1000)}");
            Shows("1", $"CF.ADD k {held[^1]}");
            if (held.Count > 200)
            {
                int gone = random.Next(held.Count);
                Shows("1", $"CF.DEL k {held[gone]}");
                held.RemoveAt(gone);
            }
        }

        held.ForEach(item => Shows($"{held.Count(other => other == item)}", $"CF.COUNT k {item}"));
        Assert.IsLessThanOrEqualTo(3, Read("CF.INFO k").Items![5].Number);
    }

    [TestMethod]
    [DataRow("Bad capacity", "CF.RESERVE k x")]
    [DataRow("Capacity must be in the range [2 * BUCKETSIZE, 1073741824]", "CF.RESERVE k 1073741825")]
    [DataRow("BUCKETSIZE: value must be in the range [1, 255]", "CF.RESERVE k 1000 BUCKETSIZE 256")]
    [DataRow("Couldn't parse EXPANSION", "CF.RESERVE k 1000 EXPANSION x")]
    [DataRow("ERR wrong number of arguments", "CF.RESERVE k 1000 x EXPANSION")]
    [DataRow("ERR not found", "CF.INSERT k NOCREATE ITEMS a")]
    [DataRow("Not found", "CF.DEL k a")]
    [DataRow("Invalid header", "CF.LOADCHUNK k 1 short")]
    public void BadArguments_CreateNothing(string error, string line)
    {
        Refuses(error, line);
        Shows("0", "EXISTS k");
    }

    /// <summary>The bytes are those that Redis answers to the same commands.</summary>
    [TestMethod]
    public void ScanDump_HasRedisLayoutAndHashes_AndLoads()
    {
        Given("CF.RESERVE k 8 EXPANSION 2");
        Shows("[0, (nil)]", "CF.SCANDUMP k 0");
        Given($"CF.INSERT k ITEMS {Items(0, 14)}");
        List<(string Iterator, string Chunk)> chunks = ScanDump("CF", "k");
        CollectionAssert.AreEqual(
            new[]
            {
                ("1", Bytes("0e00000000000000040000000000000000000000000000000200000000000000020014000200")),
                ("9", Bytes("a596b40783190000")),
                ("25", Bytes("3904b4001e009c00000038ad9c000000")),
            },
            chunks);

        chunks.ForEach(chunk => Assert.AreEqual(Resp.Ok, Send("CF.LOADCHUNK", "copy", chunk.Iterator, chunk.Chunk)));
        Expect(Run("DUMP k"), "DUMP copy");
        Refuses("Couldn't load chunk!", "CF.LOADCHUNK copy 27 ab");
        for (int i = 0; i < 14; i++)
        {
            Shows("1", $"CF.DEL copy item{i}");
        }

        Shows("[0, (nil)]", "CF.SCANDUMP copy 0");
    }
}
