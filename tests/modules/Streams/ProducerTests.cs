using Marekvs.Testing;

namespace Marekvs.Modules.Tests.Streams;

[TestClass]
[Covers("XCFGSET", "XIDMPRECORD")]
public sealed class ProducerTests : CommandTests
{
    private const string Add = "XADD s IDMP p a * f v";

    [TestMethod]
    public async Task Xadd_Again_AnswersWithTheFirstIdUntilTimeIsUp()
    {
        string first = Run(Add);
        Given("XTRIM s MAXLEN 0");
        await Keyspace.CrashAsync();
        Keyspace.Advance(99_999);
        Expect(first, Add);
        Keyspace.Advance(2);
        Assert.Contains("iids-tracked\r\n:0", Run("XINFO STREAM s"));
        ExpectEvents();
        Assert.AreNotEqual(first, Run(Add));
    }

    [TestMethod]
    public void Xadd_BeyondTheWindow_ForgetsTheOldestOfThatProducer()
    {
        Given("XADD s IDMP p expired * f v", "XCFGSET s IDMP-MAXSIZE 2", "XADD s IDMP p expired * f v");
        Keyspace.Advance(200_000);
        string other = Run("XADD s IDMP q z * f v");
        string oldest = Run("XADD s IDMP p z * f v");
        string kept = Run(Add);
        Given("XADD s IDMP p b * f v");
        Expect(other, "XADD s IDMP q z * f v");
        Expect(kept, Add);
        Assert.AreNotEqual(oldest, Run("XADD s IDMP p z * f v"));
    }

    [TestMethod]
    [DataRow("c d a b", 1)]
    [DataRow("a d c b", 2)]
    [DataRow("ab \"\" c d", 2)]
    [DataRow("a b c d e f e f", 2)]
    public void IdmpAuto_Content_CountsButForTheOrderOfPairs(string second, int length)
    {
        Given("XADD s IDMPAUTO p * a b c d", $"XADD s IDMPAUTO p * {second}");
        Expect(Resp.Integer(length), "XLEN s");
    }

    [TestMethod]
    [DataRow(100, 1)]
    [DataRow(101, 2)]
    public void Xcfgset_OnlyAChange_ForgetsReceipts(int seconds, int length)
    {
        Given(Add, $"XCFGSET s IDMP-DURATION {seconds}", Add);
        Expect(Resp.Integer(length), "XLEN s");
    }

    [TestMethod]
    public void Receipts_RestoredAndRenamed_Hold()
    {
        string first = Run(Add);
        Keyspace.Connection.RunArguments("RESTORE", "t", "0", RespReading.String(Run("DUMP s")));
        Given("RENAME t s");
        Expect(first, Add);
    }

    [TestMethod]
    public void Xidmprecord_OfAnEntry_MakesItsReceipt()
    {
        Given("XADD s * f v", "XADD s * f v", $"XIDMPRECORD s p a {Keyspace.Now}-0");
        Expect(Resp.Bulk($"{Keyspace.Now}-0"), Add);
        Expect(
            Resp.Error("ERR IID already exists for this producer with a different stream ID"),
            $"XIDMPRECORD s p a {Keyspace.Now}-1");
    }
}
