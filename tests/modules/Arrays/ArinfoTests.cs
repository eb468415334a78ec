using Marekvs.Testing;

namespace Marekvs.Modules.Tests.Arrays;

[TestClass]
public sealed class ArinfoTests : ArrayCommandTests
{
    [TestMethod]
    public void Arinfo_Array_TellsHowItsElementsAreSpread()
    {
        Given("ARINSERT a a b c d e f g h i j k l", "ARSET a 9000 x");
        Assert.AreEqual(
            "count 13 len 9001 next-insert-index 12 slices 2 directory-size 4 super-dir-entries 0 slice-size 4096 " +
            "dense-slices 1 sparse-slices 1 avg-dense-size 16 avg-dense-fill 0.75 avg-sparse-size 4",
            Words("ARINFO a FULL"));
        Given("ARSET a 9000000 x");
        Assert.AreEqual(
            "count 14 len 9000001 next-insert-index 12 slices 3 directory-size 4 super-dir-entries 2 slice-size 4096",
            Words("ARINFO a"));
        Expect(Resp.Error("ERR no such key"), "ARINFO none");
    }

    private string Words(string line) => string.Join(
        ' ', Run(line).Split("\r\n").Where(part => part is [not ('*' or '$'), ..]).Select(part => part.TrimStart(':')));
}
