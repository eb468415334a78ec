using Marekvs.Testing;
using static Marekvs.Modules.Tests.Streams.StreamReading;

namespace Marekvs.Modules.Tests.Streams;

[TestClass]
public sealed class XnackTests : CommandTests
{
    private const string Claim = "XREADGROUP GROUP g b BLOCK 0 CLAIM 1000 STREAMS s >";

    [TestInitialize]
    public void Fill() => Given("XADD s 1 f v", "XADD s 2 f v", "XGROUP CREATE s g 0", "XREADGROUP GROUP g a STREAMS s >");

    [TestMethod]
    [DataRow("SILENT", 0)]
    [DataRow("FAIL", 1)]
    [DataRow("FATAL", long.MaxValue)]
    [DataRow("FATAL RETRYCOUNT 5", 5)]
    public void Xnack_EachMode_LeavesTheEntryWithoutAConsumer(string mode, long deliveries)
    {
        Given("XGROUP CREATECONSUMER s g \"\"");
        Expect(Resp.Integer(1), $"XNACK s g {mode} IDS 2 1 9");
        Expect(Resp.Integer(0), "XGROUP DELCONSUMER s g \"\"");
        Expect(
            Resp.Array(Resp.Array(Resp.Bulk("1-0"), Resp.Bulk(""), Resp.Integer(-1), Resp.Integer(deliveries))),
            "XPENDING s g - + 1");
    }

    [TestMethod]
    public void Claim_OfEveryKind_TakesReleasedThenIdleThenNew()
    {
        Given("XNACK s g SILENT IDS 1 2", "XADD s 3 f v");
        Keyspace.Advance(1000);
        Expect(Answer(Claimed(2, Keyspace.Now, 0), Claimed(1, 1000, 1), Claimed(3, 0, 0)), Claim);
    }

    [TestMethod]
    public void Restore_ReleasedEntries_KeepTheirOrder()
    {
        Given("XNACK s g FAIL IDS 2 2 1");
        Assert.AreEqual(Resp.Ok, Keyspace.Connection.RunArguments("RESTORE", "s", "0", RespReading.String(Run("DUMP s")), "REPLACE"));
        Expect(Answer(Claimed(2, Keyspace.Now, 1), Claimed(1, Keyspace.Now, 1)), Claim);
    }

    [TestMethod]
    public async Task Claim_Waiting_EndsWithARelease()
    {
        Task<string> waiting = Keyspace.Connect().Start(Claim);
        Given("XNACK s g FAIL IDS 1 2");
        Assert.AreEqual(Answer(Claimed(2, Keyspace.Now, 1)), await waiting.WaitAsync(Eventually.Patience));
    }

    [TestMethod]
    public async Task Claim_Waiting_EndsWhenAnEntryIsIdleEnough()
    {
        Keyspace.Advance(400);
        Given("XCLAIM s g a 0 1");
        Task<string> waiting = Keyspace.Connect().Start(Claim);
        Keyspace.Advance(600);
        Assert.AreEqual(Answer(Claimed(2, 1000, 1)), await waiting.WaitAsync(Eventually.Patience));
    }

    [TestMethod]
    public async Task Claim_OnlyRemovedEntriesAreIdle_TimesOut()
    {
        Given("XDEL s 1 2");
        Task<string> waiting = Keyspace.Connect().Start("XREADGROUP GROUP g b BLOCK 50 CLAIM 0 STREAMS s >");
        Keyspace.Advance(50);
        Assert.AreEqual(Resp.NilArray, await waiting.WaitAsync(Eventually.Patience));
    }

    private static string Answer(params string[] entries) => Resp.Array(Stream("s", entries));

    private static string Claimed(int id, long idle, long deliveries) =>
        Resp.Array(Resp.Bulk($"{id}-0"), Resp.Bulks("f", "v"), Resp.Integer(idle), Resp.Integer(deliveries));
}
