using Marekvs.Testing;

namespace Marekvs.Modules.Tests.Arrays;

[TestClass]
public sealed class ArsetTests : ArrayCommandTests
{
    [TestMethod]
    public void Arset_Values_FillSlotsInARow()
    {
        Expect(Resp.Integer(2), "ARSET a 1 x y");
        Expect(Resp.Integer(1), "ARSET a 2 z w");
        Expect(Resp.Bulks(null, "x", "z", "w"), "ARGETRANGE a 0 3");
        ExpectEvents("a arset a", "a arset a");
    }

    [TestMethod]
    public void Arset_Mistakes_WriteNothing()
    {
        Given("SET s v");
        Expect(Resp.Error("ERR invalid array index"), "ARSET a -1 x");
        Expect(Resp.Error("ERR array index overflow"), "ARSET a 18446744073709551614 x y");
        Expect(Resp.WrongType, "ARSET s 0 x");
        Expect(Resp.Integer(0), "EXISTS a");
    }
}
