using Marekvs.Testing;

namespace Marekvs.Modules.Tests.Arrays;

[TestClass]
public sealed class ArmsetTests : ArrayCommandTests
{
    [TestMethod]
    public void Armset_Pairs_CountSlotsThatWereEmpty()
    {
        Expect(Resp.Integer(2), "ARMSET a 9 x 2 y 9 z");
        Expect(Elements((2, "y"), (9, "z")), "ARSCAN a 0 9");
        ExpectEvents("a armset a");
    }

    [TestMethod]
    public void Armset_Mistakes_WriteNothing()
    {
        Expect(Resp.Error("ERR invalid array index"), "ARMSET a 0 x y z");
        Expect(Resp.Error("ERR wrong number of arguments for 'armset' command"), "ARMSET a 0 x 1");
        Expect(Resp.Integer(0), "EXISTS a");
    }
}
