using Marekvs.Testing;

namespace Marekvs.Modules.Tests.Arrays;

[TestClass]
public sealed class ArgetTests : ArrayCommandTests
{
    [TestMethod]
    public void Arget_Slot_AnswersItsBytesOrNil()
    {
        Given("ARMSET a 1 007 18446744073709551614 x", "SET s v");
        Expect(Resp.Bulk("007"), "ARGET a 1");
        Expect(Resp.Bulk("007"), "ARGET a +01");
        Expect(Resp.Bulk("x"), "ARGET a 18446744073709551614");
        Expect(Resp.Nil, "ARGET a 0");
        Expect(Resp.Nil, "ARGET none 0");
        Expect(Resp.Error("ERR invalid array index"), "ARGET a 18446744073709551615");
        Expect(Resp.WrongType, "ARGET s x");
    }
}
