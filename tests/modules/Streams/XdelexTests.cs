using Marekvs.Testing;
using static Marekvs.Modules.Tests.Streams.StreamReading;

namespace Marekvs.Modules.Tests.Streams;

[TestClass]
[Covers("XACKDEL")]
public sealed class XdelexTests : CommandTests
{
    [TestInitialize]
    public void Fill() => Given(
        "XADD s 1 f v", "XADD s 2 f v", "XADD s 3 f v", "XGROUP CREATE s g 0", "XGROUP CREATE s h 0",
        "XREADGROUP GROUP g a COUNT 2 STREAMS s >", "XREADGROUP GROUP h a STREAMS s >");

    [TestMethod]
    [DataRow("XDELEX s IDS 1 1", 1)]
    [DataRow("XDELEX s IDS 1 1 DELREF", 0)]
    [DataRow("XACKDEL s g KEEPREF IDS 1 1", 1)]
    [DataRow("XACKDEL s g DELREF IDS 1 1", 0)]
    [DataRow("XTRIM s MAXLEN 2 DELREF", 0)]
    [DataRow("XADD s DELREF MINID 2 4 f v", 0)]
    public void Removal_OfAPendingEntry_LeavesItPendingUnlessAsked(string line, int pending)
    {
        Given(line);
        Expect(Resp.Array(), "XRANGE s 1 1");
        Expect(Resp.Integer(pending), "XACK s h 1");
    }

    [TestMethod]
    public void Xackdel_Acked_DeletesWithTheLastGroup()
    {
        Expect(Resp.Array(Resp.Integer(2), Resp.Integer(2), Resp.Integer(-1)), "XACKDEL s h ACKED IDS 3 1 3 9");
        ExpectEvents();
        Expect(Resp.Array(Resp.Integer(1)), "XACKDEL s g ACKED IDS 1 1");
        ExpectEvents("t xdel s");
    }

    [TestMethod]
    public void Xtrim_Acked_LeavesWhatIsPendingOrUnread()
    {
        Given("XACK s h 1 2 3", "XACK s g 2");
        Expect(Resp.Integer(1), "XTRIM s MAXLEN 0 ACKED");
        Expect(Resp.Array(Entry("1-0", "f", "v"), Entry("3-0", "f", "v")), "XRANGE s - +");
    }
}
