using Marekvs.Testing;

namespace Marekvs.Modules.Tests.Arrays;

[TestClass]
public sealed class ArdelTests : ArrayCommandTests
{
    [TestMethod]
    public void Ardel_Slots_CountsThoseThatHadElements()
    {
        Given("ARSET a 0 x y z");
        Expect(Resp.Integer(1), "ARDEL a 1 1 7");
        Expect(Resp.Integer(0), "ARDEL a 7");
        Expect(Resp.Error("ERR invalid array index"), "ARDEL a 0 x");
        Expect(Resp.Bulks("x", null, "z"), "ARGETRANGE a 0 2");
        ExpectEvents("a ardel a");
    }

    [TestMethod]
    public void Ardel_LastElement_TakesCursorAndTimeToLiveAlong()
    {
        Given("ARINSERT a x", "EXPIRE a 100");
        Expect(Resp.Integer(1), "ARDEL a 0");
        Expect(Resp.Integer(0), "EXISTS a");
        Expect(Resp.Integer(0), "ARINSERT a y");
        Expect(Resp.Integer(-1), "TTL a");
        ExpectEvents("a ardel a", "g del a", "a arinsert a");
    }
}
