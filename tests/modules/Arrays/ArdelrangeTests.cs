using Marekvs.Testing;

namespace Marekvs.Modules.Tests.Arrays;

[TestClass]
public sealed class ArdelrangeTests : ArrayCommandTests
{
    [TestMethod]
    public void Ardelrange_BoundsInEitherOrder_EmptiesThem()
    {
        Given("ARSET a 0 p q r s t u");
        Expect(Resp.Integer(4), "ARDELRANGE a 1 0 3 4 4 4");
        Expect(Elements((2, "r"), (5, "u")), "ARSCAN a 0 9");
        Expect(Resp.Error("ERR wrong number of arguments for 'ardelrange' command"), "ARDELRANGE a 0 1 2");
        ExpectEvents("a ardelrange a");
    }

    [TestMethod]
    public void Ardelrange_AllElements_DeletesTheKey()
    {
        Given("ARINSERT a x y", "ARINSERT b x y");
        Expect(Resp.Integer(2), "ARDELRANGE a 0 18446744073709551614");
        Expect(Resp.Integer(2), "ARDELRANGE b 0 0 1 1");
        Expect(Resp.Integer(0), "EXISTS a b");
        ExpectEvents("a ardelrange a", "g del a", "a ardelrange b", "g del b");
    }
}
