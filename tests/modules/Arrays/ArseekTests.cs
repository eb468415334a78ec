using Marekvs.Testing;

namespace Marekvs.Modules.Tests.Arrays;

[TestClass]
public sealed class ArseekTests : ArrayCommandTests
{
    [TestMethod]
    public void Arseek_ExistingKey_MovesTheCursor()
    {
        Given("ARINSERT a x");
        Expect(Resp.Integer(0), "ARSEEK none 5");
        Expect(Resp.Integer(1), "ARSEEK a 5");
        Expect(Resp.Integer(5), "ARINSERT a y");
        Expect(Resp.Integer(1), "ARSEEK a 0");
        Expect(Resp.Integer(0), "ARNEXT a");
        ExpectEvents("a arseek a", "a arinsert a", "a arseek a");
    }
}
