using Marekvs.Testing;

namespace Marekvs.Modules.Tests.Arrays;

[TestClass]
public sealed class ArlenTests : ArrayCommandTests
{
    [TestMethod]
    public void Arlen_Array_IsTheIndexBehindItsLastElement()
    {
        Given("ARMSET a 4 x 18446744073709551614 y");
        Expect(Resp.Bulk("18446744073709551615"), "ARLEN a");
        Expect(Resp.Integer(1), "ARDEL a 18446744073709551614");
        Expect(Resp.Integer(5), "ARLEN a");
        Expect(Resp.Integer(0), "ARLEN none");
    }
}
