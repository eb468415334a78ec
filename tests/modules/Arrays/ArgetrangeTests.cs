using Marekvs.Testing;

namespace Marekvs.Modules.Tests.Arrays;

[TestClass]
public sealed class ArgetrangeTests : ArrayCommandTests
{
    [TestMethod]
    public void Argetrange_EitherDirection_AnswersEverySlot()
    {
        Given("ARMSET a 1 x 3 y");
        Expect(Resp.Bulks(null, "x", null, "y"), "ARGETRANGE a 0 3");
        Expect(Resp.Bulks("y", null, "x", null), "ARGETRANGE a 3 0");
        Expect(Resp.Bulks(null, null), "ARGETRANGE none 0 1");
    }

    [TestMethod]
    public void Argetrange_MoreThanAMillion_IsRefused()
    {
        Expect(Resp.Error("ERR range exceeds maximum of 1000000 items"), "ARGETRANGE a 0 1000000");
        Expect(Resp.Error("ERR range exceeds maximum of 1000000 items"), "ARGETRANGE a 18446744073709551614 0");
    }
}
