using Marekvs.Testing;

namespace Marekvs.Modules.Tests.Arrays;

[TestClass]
public sealed class ArmgetTests : ArrayCommandTests
{
    [TestMethod]
    public void Armget_Slots_AnswersNilForEmptyOnes()
    {
        Given("ARSET a 1 x y");
        Expect(Resp.Bulks("y", null, "x", "y"), "ARMGET a 2 0 1 2");
        Expect(Resp.Bulks(null, null), "ARMGET none 0 1");
        Expect(Resp.Error("ERR invalid array index"), "ARMGET a 1 x");
    }
}
