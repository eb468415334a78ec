using Marekvs.Testing;

namespace Marekvs.Modules.Tests.Arrays;

[TestClass]
public sealed class ArringTests : ArrayCommandTests
{
    [TestMethod]
    public void Arring_MoreValuesThanSlots_GoesRound()
    {
        Expect(Resp.Integer(0), "ARRING r 3 a b c d");
        Expect(Resp.Bulks("d", "b", "c", null), "ARGETRANGE r 0 3");
        Expect(Resp.Error("ERR size must be positive"), "ARRING r 0 a");
        ExpectEvents("a arring r");
    }

    [TestMethod]
    public void Arring_AnotherSize_LaysOutTheNewestAnew()
    {
        Given("ARRING r 4 a b c d e");
        Expect(Resp.Integer(4), "ARRING r 6 f");
        Expect(Resp.Bulks("b", "c", "d", "e", "f", null), "ARGETRANGE r 0 5");
        Expect(Resp.Integer(0), "ARRING r 2 g");
        Expect(Resp.Bulks("g", "f", null), "ARGETRANGE r 0 2");
    }

    [TestMethod]
    public void Arring_ResizedWithNothingToKeep_KeepsTheTimeToLive()
    {
        Given("ARRING r 4 a b c d e", "ARDEL r 0", "EXPIRE r 100");
        Expect(Resp.Integer(0), "ARRING r 2 f");
        Expect(Elements((0, "f")), "ARSCAN r 0 9");
        Expect(Resp.Integer(100), "TTL r");
    }
}
