using Marekvs.Testing;

namespace Marekvs.Modules.Tests.Arrays;

[TestClass]
public sealed class ArnextTests : ArrayCommandTests
{
    [TestMethod]
    public void Arnext_Cursor_IsNilOnceNoIndexIsLeft()
    {
        Given("ARINSERT a x y", "ARSET b 5 x");
        Expect(Resp.Integer(2), "ARNEXT a");
        Expect(Resp.Integer(0), "ARNEXT b");
        Expect(Resp.Integer(0), "ARNEXT none");
        Expect(Resp.Integer(1), "ARSEEK a 18446744073709551615");
        Expect(Resp.Nil, "ARNEXT a");
    }
}
