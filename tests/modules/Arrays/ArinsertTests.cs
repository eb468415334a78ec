using Marekvs.Testing;

namespace Marekvs.Modules.Tests.Arrays;

[TestClass]
public sealed class ArinsertTests : ArrayCommandTests
{
    [TestMethod]
    public void Arinsert_Values_GoOnAtTheCursorWhateverIsThere()
    {
        Given("ARSET a 1 p q r");
        Expect(Resp.Integer(1), "ARINSERT a x y");
        Expect(Resp.Integer(2), "ARINSERT a z");
        Expect(Resp.Bulks("x", "y", "z", "r"), "ARGETRANGE a 0 3");
        ExpectEvents("a arinsert a", "a arinsert a");
    }

    [TestMethod]
    public void Arinsert_BeyondTheLastIndex_IsRefused()
    {
        Given("ARSET a 0 x", "ARSEEK a 18446744073709551614");
        Expect(Resp.Error("ERR insert index overflow"), "ARINSERT a y z");
        Expect(Resp.Bulk("18446744073709551614"), "ARINSERT a y");
        Expect(Resp.Error("ERR insert index overflow"), "ARINSERT a z");
    }
}
