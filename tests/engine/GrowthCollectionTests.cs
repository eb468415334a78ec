namespace Marekvs.Storage.Engine.Tests;

[TestClass]
public sealed class GrowthCollectionTests
{
    /// <summary>The data at each tick, in units of 512 KiB, and a <c>*</c> for each tick that collects.</summary>
    [TestMethod]
    [DataRow("0111111", ".......")]
    [DataRow("0246666", ".****..")]
    [DataRow("8888000022", "**......**")]
    public void Look_CollectsWhileDataGrows_AndOnceMore(string sizes, string expected)
    {
        char[] ticks = [.. sizes.Select(static _ => '.')];
        int tick = 0;
        var collection = new GrowthCollection(() => ticks[tick] = '*');
        for (; tick < sizes.Length; tick++)
        {
            collection.Look((sizes[tick] - '0') * 512L * 1024);
        }

        Assert.AreEqual(expected, new string(ticks));
    }
}
