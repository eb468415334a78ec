using Marekvs.Testing;

namespace Marekvs.Modules.Tests.Arrays;

[TestClass]
public sealed class ArlastitemsTests : ArrayCommandTests
{
    [TestMethod]
    public void Arlastitems_Ring_WalksBackFromTheCursor()
    {
        Given("ARRING r 4 a b c d e f");
        Expect(Resp.Bulks("d", "e", "f"), "ARLASTITEMS r 3");
        Expect(Resp.Bulks("f", "e", "d", "c"), "ARLASTITEMS r 9 REV");
        Expect(Resp.Array(), "ARLASTITEMS r 0");
        Expect(Resp.Error("ERR invalid COUNT"), "ARLASTITEMS r x");
    }

    [TestMethod]
    public void Arlastitems_NoCursor_BeginsAtTheEnd()
    {
        Given("ARMSET a 0 x 1 y 3 z");
        Expect(Resp.Bulks("y", null, "z"), "ARLASTITEMS a 9");
    }
}
