using System.Text;
using Marekvs.Abstractions.Crdt;
using Marekvs.Modules.Json.Documents;
using Marekvs.Modules.Json.Values;

namespace Marekvs.Modules.Tests.Json;

/// <summary>Mutated input is either understood or refused with the parser's own error.</summary>
[TestClass]
public sealed class JsonParserTests : CommandTests
{
    private const string Document = """{"a":[1,-2.5e3,"x\u00e9\n",null,{"a":true,"b":[[]]}],"c":{"d":"\ud83d\ude00","d":0.1}}""";
    private const string Cbor = "a3616183012063c3a921616286f4f5f6f93e00fa3fc00000fb3ff8000000000000616382d85548cdcccc3d0000803fd84d44ffff0200";

    [TestMethod]
    public void MutatedJson_IsRefused_OrReadsBack()
    {
        var random = new Random(1);
        int accepted = 0;
        for (int round = 0; round < 10_000; round++)
        {
            byte[] text = Mutate(random, Encoding.UTF8.GetBytes(Document));
            if (Try<JsonCommandException>(() => JsonParser.Parse(text)) is { } packed)
            {
                Assert.IsTrue(Packed.IsValid(packed), Convert.ToHexString(text));
                CollectionAssert.AreEqual(packed, JsonParser.Parse(Encoding.UTF8.GetBytes(TextOf(packed))).ToArray());
                accepted++;
            }
        }

        Assert.IsInRange(100, 9000, accepted);
    }

    [TestMethod]
    public void Numbers_AreWrittenAsTheirShortestText()
    {
        var random = new Random(5);
        byte[] text = new byte[JsonNumber.TextBytesMax];
        for (int round = 0; round < 50_000; round++)
        {
            long digits = random.NextInt64(long.MinValue, long.MaxValue) >> random.Next(64);
            JsonNumber number = round % 5 == 0 ? JsonNumber.Of(digits) : JsonNumber.Of(digits / Math.Pow(10, random.Next(12)));
            Assert.AreEqual(number.ToString(), Encoding.ASCII.GetString(text, 0, number.Format(text)));
        }
    }

    [TestMethod]
    public void MutatedPaths_GetAReply()
    {
        var random = new Random(2);
        Keyspace.Connection.RunArguments("JSON.SET", "k", "$", Document);
        string[] paths =
        [
            "$..a[0,-1,1:4:2]['a',\"b\\u0041\"].*", "a[?(@.a==true||!(@ in [1,'x'])&&length(@)%2>=$.c.d)]", "$..[?@.*anyof[{\"a\":1}]]",
            "-($.a.index(1) * abs($.c.d)) / $.c.keys().append(concat($.a[2],'x')).count()", "$..*~",
        ];
        int refused = 0;
        for (int round = 0; round < 10_000; round++)
        {
            string path = Encoding.Latin1.GetString(Mutate(random, Encoding.UTF8.GetBytes(paths[round % paths.Length])));
            string reply = Keyspace.Connection.RunArguments("JSON.GET", "k", path);
            Assert.IsTrue(reply[0] == '$' || reply.StartsWith("-ERR ", StringComparison.Ordinal), path);
            refused += reply[0] == '-' ? 1 : 0;
        }

        Assert.IsInRange(1000, 9900, refused);
    }

    [TestMethod]
    public void Cbor_IsRead_AndMutationsAreReadOrRefused()
    {
        Assert.AreEqual(
            """{"a":[1,-1,"é!"],"b":[false,true,null,1.5,1.5,1.5],"c":[[0.1,1.0],[-1,2]]}""", TextOf(CborParser.Parse(Convert.FromHexString(Cbor)).ToArray()));
        var random = new Random(3);
        for (int round = 0; round < 10_000; round++)
        {
            if (Try<RecordFormatException>(() => CborParser.Parse(Mutate(random, Convert.FromHexString(Cbor)))) is { } packed)
            {
                CollectionAssert.AreEqual(packed, JsonParser.Parse(Encoding.UTF8.GetBytes(TextOf(packed))).ToArray());
            }
        }
    }

    [TestMethod]
    public void MutatedRecords_ThatPassTheCheck_AreReadable()
    {
        var random = new Random(4);
        byte[] packed = JsonParser.Parse(Encoding.UTF8.GetBytes(Document)).ToArray();
        for (int round = 0; round < 10_000; round++)
        {
            byte[] mutated = Mutate(random, packed);
            if (Try<RecordFormatException>(() => Packed.IsValid(mutated) ? mutated : []) is [_, ..])
            {
                Assert.IsFalse(JsonParser.Parse(Encoding.UTF8.GetBytes(TextOf(mutated))).IsEmpty);
            }
        }
    }

    private static string TextOf(byte[] packed) => Encoding.UTF8.GetString(new JsonText().Write(default, JsonNode.Literal(packed)).Written);

    private static byte[]? Try<TRefusal>(Func<ReadOnlyMemory<byte>> parse)
        where TRefusal : Exception
    {
        try
        {
            return parse().ToArray();
        }
        catch (TRefusal)
        {
            return null;
        }
    }

    private static byte[] Mutate(Random random, byte[] original)
    {
        List<byte> bytes = [.. original];
        for (int edits = 1 + random.Next(3); edits > 0 && bytes.Count > 0; edits--)
        {
            int at = random.Next(bytes.Count);
            bytes.RemoveRange(at, random.Next(20) == 0 ? bytes.Count - at : random.Next(2));
            if (random.Next(3) > 0)
            {
                bytes.Insert(at, random.Next(4) == 0 ? (byte)random.Next(256) : original[random.Next(original.Length)]);
            }
        }

        return [.. bytes];
    }
}
