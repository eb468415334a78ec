using Marekvs.Compat.Suite;
using Marekvs.Testing;

namespace Marekvs.Compat;

/// <summary>The quick tests of the units whose subject is all there; <c>./dev.sh compat</c> runs the others too.
/// </summary>
[TestClass]
[TestCategory(Tier.Integration)]
public sealed class SuiteTests
{
    [TestMethod]
    [DataRow("type/string")]
    [DataRow("type/hash")]
    [DataRow("keyspace")]
    public Task CoreUnit_QuickTests_PassButForTheList(string unit) => AssertPassesAsync(unit);

    [TestMethod]
    [TestCategory(Tier.Extended)]
    [DataRow("type/incr")]
    [DataRow("type/set")]
    [DataRow("hyperloglog")]
    [DataRow("bitops")]
    [DataRow("bitfield")]
    [DataRow("geo")]
    [DataRow("auth")]
    [DataRow("functions")]
    [DataRow("scripting")]
    public Task OtherUnit_QuickTests_PassButForTheList(string unit) => AssertPassesAsync(unit);

    private static async Task AssertPassesAsync(string unit)
    {
        UnitResult result = await UnitResult.RunAsync(new UnitOptions(unit) { IsQuick = true });

        Assert.IsTrue(result.IsGood, result.Describe());
        Assert.AreNotEqual(0, result.Passed);
    }
}
