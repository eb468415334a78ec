using Marekvs.Testing;

namespace Marekvs.Modules.Tests.Arrays;

[TestClass]
public sealed class ArcountTests : ArrayCommandTests
{
    [TestMethod]
    public void Arcount_Array_CountsNeitherGapsNorTheCursor()
    {
        Given("ARINSERT a x", "ARSET a 100 y");
        Expect(Resp.Integer(2), "ARCOUNT a");
        Expect(Resp.Integer(0), "ARCOUNT none");
    }
}
