using Marekvs.Testing;

namespace Marekvs.Modules.Tests.Arrays;

[TestClass]
public sealed class AropTests : ArrayCommandTests
{
    [TestMethod]
    public void Arop_Numbers_AreFoldedAndOtherValuesSkipped()
    {
        Given("ARSET a 0 6 x 3.7 -0.1 x");
        Expect(Resp.Bulk("9.6"), "AROP a 0 9 SUM");
        Expect(Resp.Bulk("-0.1"), "AROP a 9 0 MIN");
        Expect(Resp.Bulk("6"), "AROP a 0 9 MAX");
        Expect(Resp.Integer(2), "AROP a 0 2 AND");
        Expect(Resp.Integer(7), "AROP a 0 9 OR");
        Expect(Resp.Integer(5), "AROP a 0 9 XOR");
        Expect(Resp.Nil, "AROP a 1 1 SUM");
        Expect(Resp.Integer(2), "AROP a 0 9 MATCH x");
        Expect(Resp.Integer(4), "AROP a 1 9 USED");
    }

    [TestMethod]
    public void Arop_LargeAndSmallNumbers_HaveSeventeenDigits()
    {
        Given("ARSET a 0 9007199254740993 9223372036854775807 1e30 0.00001 -inf");
        Expect(Resp.Bulk("9007199254740993"), "AROP a 0 0 SUM");
        Expect(Resp.Bulk("9.2323792361095168e+18"), "AROP a 0 1 SUM");
        Expect(Resp.Bulk("1e+30"), "AROP a 0 4 MAX");
        Expect(Resp.Bulk("1e-05"), "AROP a 0 3 MIN");
        Expect(Resp.Bulk("-inf"), "AROP a 0 4 SUM");
        Expect(Resp.Integer(9223372036854775807), "AROP a 1 2 OR");
    }

    [TestMethod]
    public void Arop_Mistakes_AreRefused()
    {
        Expect(Resp.Error("ERR unknown operation"), "AROP a 0 9 AVG");
        Expect(Resp.Error("ERR MATCH requires a value argument"), "AROP a 0 9 MATCH");
        Expect(Resp.Error("ERR wrong number of arguments for 'arop' command"), "AROP a 0 9 SUM 1");
    }
}
