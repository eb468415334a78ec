using Marekvs.Testing;

namespace Marekvs.Modules.Tests.Arrays;

[TestClass]
public sealed class ArscanTests : ArrayCommandTests
{
    [TestMethod]
    public void Arscan_EitherDirection_LeavesOutEmptySlots()
    {
        Given("ARMSET a 1 x 300 y 70000 z");
        Expect(Elements((300, "y"), (70000, "z")), "ARSCAN a 2 18446744073709551614");
        Expect(Elements((300, "y"), (1, "x")), "ARSCAN a 69999 0");
        Expect(Elements((1, "x")), "ARSCAN a 0 300 LIMIT 1");
        Expect(Resp.Array(), "ARSCAN none 0 9");
    }

    [TestMethod]
    public void Arscan_WrongLimit_IsRefused()
    {
        Expect(Resp.Error("ERR LIMIT must be positive"), "ARSCAN a 0 9 LIMIT 0");
        Expect(Resp.Error("ERR wrong number of arguments for 'arscan' command"), "ARSCAN a 0 9 LIMIT");
        Expect(Resp.SyntaxError, "ARSCAN a 0 9 COUNT 1");
    }
}
