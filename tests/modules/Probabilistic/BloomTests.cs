using Marekvs.Testing;

namespace Marekvs.Modules.Tests.Probabilistic;

[TestClass]
[Covers("BF.ADD", "BF.CARD", "BF.EXISTS", "BF.INFO", "BF.INSERT", "BF.LOADCHUNK", "BF.MADD", "BF.MEXISTS", "BF.RESERVE", "BF.SCANDUMP")]
public sealed class BloomTests : SketchTests
{
    [TestMethod]
    public void Add_CreatesTheDefaultFilter_InBothProtocols()
    {
        Shows("1", "BF.ADD k a");
        Shows("[0, 1, 0]", "BF.MADD k a b b");
        Shows("[1, 0]", "BF.MEXISTS k b c");
        Shows("[Capacity, 100, Size, 240, Number of filters, 1, Number of items inserted, 2, Expansion rate, 2]", "BF.INFO k");
        Shows("[2]", "BF.INFO k items");
        Shows("MBbloom--", "TYPE k");
        Assert.AreEqual("#t\r\n#f\r\n*1\r\n#t\r\n", Keyspace.Run3("BF.EXISTS k a") + Keyspace.Run3("BF.ADD k a") + Keyspace.Run3("BF.INSERT k ITEMS c"));
        Assert.AreEqual(Resp.Map("+Capacity\r\n", ":100\r\n"), Keyspace.Run3("BF.INFO k CAPACITY"));
    }

    [TestMethod]
    public void Filter_GrowsByItsExpansion_OrIsFull()
    {
        Given("BF.RESERVE k 0.0001 10 EXPANSION 3", $"BF.MADD k {Items(0, 50)}");
        Shows("[130]", "BF.INFO k CAPACITY");
        Shows("50", "BF.CARD k");
        Shows("[1, 1, (error) ERR non scaling filter is full]", "BF.INSERT fixed CAPACITY 2 ERROR 0.0001 NONSCALING ITEMS a b c d");
        Refuses("ERR non scaling filter is full", "BF.ADD fixed c");
        Shows("[(nil)]", "BF.INFO fixed EXPANSION");
    }

    [TestMethod]
    public void MissingKeyAndOtherType_AnswerAsInRedis()
    {
        Given("SET text a");
        Shows("0", "BF.EXISTS text a");
        Shows("0", "BF.CARD none");
        Refuses("WRONGTYPE", "BF.ADD text a");
        Refuses("ERR not found", "BF.INFO none");
        Refuses("ERR not found", "BF.INSERT none NOCREATE ITEMS a");
        Given("BF.RESERVE k 0.1 10");
        Refuses("ERR item exists", "BF.RESERVE k 0.1 10");
    }

    [TestMethod]
    [DataRow("ERR bad error rate", "BF.RESERVE k x 10")]
    [DataRow("ERR error rate must be in the range", "BF.RESERVE k 1 10")]
    [DataRow("ERR capacity must be in the range [1, 1073741824]", "BF.RESERVE k 0.1 1073741825")]
    [DataRow("ERR no expansion", "BF.RESERVE k 0.1 10 EXPANSION")]
    [DataRow("Nonscaling filters cannot expand", "BF.RESERVE k 0.1 10 NONSCALING EXPANSION 2")]
    [DataRow("ERR could not create filter", "BF.RESERVE k 1e-100 10")]
    [DataRow("ERR could not create filter", "BF.RESERVE k 5e-324 10")]
    [DataRow("ERR could not create filter", "BF.INSERT k ERROR 1e-60 CAPACITY 1073741824 ITEMS a")]
    [DataRow("Bad capacity", "BF.INSERT k CAPACITY 0 ITEMS a")]
    [DataRow("Unknown argument received", "BF.INSERT k what ITEMS a")]
    [DataRow("ERR wrong number of arguments for 'bf.insert'", "BF.INSERT k NOCREATE ITEMS")]
    [DataRow("ERR received bad data", "BF.LOADCHUNK k 1 short")]
    public void BadArguments_CreateNothing(string error, string line)
    {
        Refuses(error, line);
        Shows("0", "EXISTS k");
    }

    /// <summary>The bytes are those that Redis answers to the same commands.</summary>
    [TestMethod]
    public void ScanDump_HasRedisLayoutAndHashes()
    {
        Given("BF.RESERVE k 0.1 2", "BF.MADD k apple banana a-longer-item-name");
        CollectionAssert.AreEqual(
            new[]
            {
                ("1", Bytes("03000000000000000200000005000000020000000800000000000000400000000000000002000000000000009a9999999999a93f4af7d49edef01840" +
                    "050000000200000000000000000800000000000000400000000000000001000000000000009a9999999999993f0bd81f7830b61e4006000000040000" +
                    "000000000000")),
                ("9", Bytes("0012020802060022")),
                ("17", Bytes("0000000092240100")),
            },
            ScanDump("BF", "k"));
    }

    [TestMethod]
    public void LoadChunk_InPiecesOfAnySize_RebuildsTheFilter()
    {
        Given("BF.RESERVE k 0.01 500", $"BF.MADD k {Items(0, 2000)}");
        List<(string Iterator, string Chunk)> chunks = ScanDump("BF", "k");
        Assert.AreEqual(Resp.Ok, Send("BF.LOADCHUNK", "copy", "1", chunks[0].Chunk));
        int end = 1;
        foreach (char[] piece in chunks.Skip(1).SelectMany(chunk => chunk.Chunk.Chunk(77)))
        {
            Assert.AreEqual(Resp.Ok, Send("BF.LOADCHUNK", "copy", $"{end += piece.Length}", new string(piece)));
        }

        Expect(Run("DUMP k"), "DUMP copy");
        Refuses("ERR invalid offset", $"BF.LOADCHUNK copy {end + 1} a");
        Refuses("ERR invalid chunk", $"BF.LOADCHUNK copy {end + 1} ab");
    }
}
