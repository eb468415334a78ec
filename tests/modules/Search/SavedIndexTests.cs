using System.Runtime.CompilerServices;
using System.Text;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Rdb;
using Marekvs.Modules.Search.Rdb;

namespace Marekvs.Modules.Tests.Search;

[TestClass]
public sealed class SavedIndexTests
{
    private const string Vector = "v VECTOR HNSW 12 TYPE FLOAT16 DIM 4 DISTANCE_METRIC COSINE M 8 EF_CONSTRUCTION 100 EF_RUNTIME 20";

    private static readonly object[] Shop =
    [
        1, "shop\0", 0x11B, 3,
        "title\0", 1, "$.title\0", 1, 0x223, 0, 0, 2.5,
        "kind\0", 1, "$.kind\0", 8, 0x100, -1, 7, ";",
        "price\0", 1, "$.price\0", 2, 5, 1,
        "JSON\0", 2, "a:\0", "b:\0", 1, "@price>0\0", 0, 1, "$.rank\0", 0, 0.5, 9, 0,
        1, "und",
        2, "rad\0", 1, "g\0", "velo\0", 1, "g\0",
        -1000, 1, "store\0",
    ];

    [TestMethod]
    public void Index_BecomesItsCommands() => Assert.AreEqual(
        "FT.CREATE shop ON JSON PREFIX 2 a: b: FILTER @price>0 SCORE_FIELD $.rank SCORE 0.5 LANGUAGE german STOPWORDS 1 und NOHL SCHEMA " +
        "$.title AS title TEXT WEIGHT 2.5 NOSTEM INDEXMISSING SORTABLE UNF $.kind AS kind TAG CASESENSITIVE SEPARATOR ; INDEXEMPTY " +
        "$.price AS price NUMERIC SORTABLE NOINDEX\nFT.SYNUPDATE shop g rad velo\nFT.ALIASADD store shop",
        Read("ft_index0", 27, Shop));

    [TestMethod]
    [DataRow(20, new object[] { 1, 3, 4, 2, 1000, 8, 100, 20 }, Vector)]
    [DataRow(21, new object[] { 0, 1, 4, 0, 0, 1000, 1024 }, "v VECTOR FLAT 6 TYPE FLOAT64 DIM 4 DISTANCE_METRIC L2")]
    [DataRow(24, new object[] { 2, 1, 0, 3, 4, 2, 0, 1000, 8, 100, 20 }, Vector)]
    [DataRow(25, new object[] { 0, 4, 4, 1, 0 }, "v VECTOR FLAT 6 TYPE INT8 DIM 4 DISTANCE_METRIC IP")]
    [DataRow(26, new object[] { 2, 1, 0, 3, 4, 2, 0, 8, 100, 20, 0.0 }, Vector)]
    [DataRow(26, new object[] { 2, 3, 0, 0, 4, 0, 0, 0, 32, 200, 0, 10, 0.01 }, "v VECTOR HNSW 6 TYPE FLOAT32 DIM 4 DISTANCE_METRIC L2")]
    [DataRow(27, new object[] { 2, 1, 0, 3, 4, 2, 0, 8, 100, 20, 0.0, 1 }, Vector)]
    public void VectorField_OfEachVersion_IsRead(int version, object[] parameters, string field) => Assert.AreEqual(
        $"FT.CREATE i ON HASH SCHEMA {field}",
        Read("ft_index0", version, [1, "i\0", 0x53, 1, "v\0", 0, 0x10, 0, -1, 8, .. parameters, "HASH\0", 1, "\0", 0, 0, 0, 0, 1.0, 0,
            .. version >= 24 ? (object[])[0] : [], 0, 0]));

    [TestMethod]
    public void Dictionaries_WithTerms_BecomeCommands()
    {
        Assert.AreEqual("", Read("scdtype00", 1, []));
        Assert.AreEqual("FT.DICTADD d a b", Read("scdtype00", 1, [2, "empty\0", 0, "d\0", 2, "a\0", 1.0, "b\0", 1.0]));
    }

    [TestMethod]
    public void Index_TruncatedOrTooOld_IsRefused()
    {
        Assert.ThrowsExactly<RecordFormatException>(() => Read("ft_index0", 16, Shop));
        for (int length = 0; length < Shop.Length; length++)
        {
            Assert.ThrowsExactly<RecordFormatException>(() => Read("ft_index0", 27, Shop[..length]));
        }
    }

    private static string Read(string type, int version, object[] fields)
    {
        var data = new RdbWriter();
        data.WriteLength(new RdbModuleType(type, version).Id);
        foreach (object field in fields)
        {
            switch (field)
            {
                case int integer:
                    data.WriteLength(2);
                    data.WriteLength(unchecked((ulong)integer));
                    break;
                case double number:
                    data.WriteLength(4);
                    data.WriteInt64(Unsafe.BitCast<double, long>(number));
                    break;
                default:
                    data.WriteLength(5);
                    data.WriteString(Encoding.UTF8.GetBytes((string)field));
                    break;
            }
        }

        data.WriteLength(0);
        var reader = new RdbModuleReader(data.Written);
        List<byte[][]> commands = type == SavedIndexes.IndexType.Name ? SavedIndexes.ReadIndexes(ref reader) : SavedIndexes.ReadDictionaries(ref reader);
        Assert.AreEqual(1, reader.Remaining);
        return string.Join('\n', commands.Select(static command => string.Join(' ', command.Select(static word => Encoding.UTF8.GetString(word)))));
    }
}
