using Marekvs.Testing;

namespace Marekvs.Modules.Tests.VectorSets;

/// <summary>What differs from Redis or needs none; <see cref="VectorSetDifferentialTests"/> has the rest.</summary>
[TestClass]
[Covers("VADD", "VCARD", "VDIM", "VEMB", "VGETATTR", "VINFO", "VISMEMBER", "VLINKS", "VRANDMEMBER", "VRANGE", "VREM", "VSETATTR", "VSIM")]
public sealed class VectorSetCommandTests : CommandTests
{
    [TestInitialize]
    public void AddElements() => Given(
        """VADD k VALUES 2 1 0 east NOQUANT SETATTR '{"n":1,"city":"K\u00f6ln","say":"a\"b"}'""",
        "VADD k VALUES 2 0 2 north NOQUANT", "VADD k VALUES 2 -4 0 west NOQUANT");

    [TestMethod]
    public void Reads_ShowTheElements()
    {
        Expect(Resp.Bulks("east", "1", "north", "0.5", "west", "0"), "VSIM k VALUES 2 5 0 WITHSCORES");
        Expect(Resp.Array(Resp.Bulks("north", "0.5", "west", "0")), "VLINKS k east WITHSCORES");
        Expect(Resp.Bulks("-4", "0"), "VEMB k west");
        Expect(Resp.Bulks("north", "west"), "VRANGE k (east +");
        Expect(Resp.Bulks("east", "north", "west"), "VRANDMEMBER k 9");
        Assert.HasCount(7, RespReading.Strings(Run("VRANDMEMBER k -7")));
        Expect(Resp.Bulks("north"), "EVAL \"return redis.call('VSIM', KEYS[1], 'VALUES', 2, 0, 1, 'COUNT', 1)\" 1 k");
    }

    [TestMethod]
    public void Vrem_OfTheLastElement_FreesTheKeyForAnotherShape()
    {
        Given("EXPIRE k 100", "VREM k east", "VREM k north", "VREM k west");
        Expect(Resp.Integer(0), "EXISTS k");
        Given("VADD k VALUES 3 1 2 3 east BIN");
        Expect(Resp.Integer(3), "VDIM k");
        Expect(Resp.Nil, "VGETATTR k east");
        Expect(Resp.Integer(-1), "TTL k");
    }

    [TestMethod]
    [DataRow(".city == \"K\u00c3\u00b6ln\"")]
    [DataRow(".say == \"a\\\"b\"")]
    public void Filter_DecodesEscapes(string filter) =>
        Assert.AreEqual(Resp.Bulks("east"), Keyspace.Connection.RunArguments("VSIM", "k", "ELE", "west", "FILTER", filter));

    [TestMethod]
    public void BadInput_IsRefused_AndChangesNothing()
    {
        string before = Run("DUMP k");
        Expect(Resp.Error("ERR invalid vector specification"), "VADD k VALUES 2 inf 0 east NOQUANT");
        Expect(Resp.Error("ERR invalid vector specification"), "VADD k VALUES 2 3e38 3e38 east NOQUANT");
        Expect(Resp.Error("ERR invalid vector specification"), "VSIM k VALUES 2 1e39 0");
        Expect(Resp.Error("ERR invalid vector specification"), $"VADD new FP32 {new string('a', 4 * 65_537)} e");
        Assert.StartsWith("-ERR the product of the dimensions", Run($"VADD new REDUCE 5000 FP32 {new string('0', 4 * 5000)} e"));
        Assert.StartsWith("-ERR a FILTER expression may have at most 1024 terms", Run($"VSIM k ELE east FILTER {new string('(', 5000)}"));
        Assert.StartsWith("-ERR a FILTER expression may have at most 65536 bytes", Run($"VSIM k ELE east FILTER {new string('1', 70_000)}"));
        Expect(before, "DUMP k");
        Expect(Resp.Integer(0), "EXISTS new");
    }

    [TestMethod]
    public void Filter_OnRandomBytes_AnswersOrNamesTheError()
    {
        var random = new Random(1);
        string noise(string alphabet) => new(random.GetItems(alphabet.AsSpan(), random.Next(12)));
        for (int i = 0; i < 3000; i++)
        {
            string json = random.Next(9) == 0 ? new string('[', 200) : noise("\"\\ud8[]{},:1e9-tn\0\u00ff");
            Keyspace.Connection.RunArguments("VSETATTR", "k", "west", $"{{\"n\":{json}}}");
            string reply = Keyspace.Connection.RunArguments("VSIM", "k", "ELE", "east", "FILTER", i % 2 == 0 ? ".n" : noise(".n1e-*!()[],'\"\\ \0\u00ff"));
            Assert.IsTrue(reply[0] == '*' || reply.StartsWith("-ERR syntax error in FILTER", StringComparison.Ordinal), reply);
        }
    }
}
