using System.Text;
using Marekvs.Abstractions.Commands;

namespace Marekvs.Abstractions.Tests.Commands;

[TestClass]
public sealed class WaitTimeoutTests
{
    [TestMethod]
    public void Seconds_WithThreeDecimals_AreExactMilliseconds()
    {
        for (int milliseconds = 0; milliseconds < 20_000; milliseconds++)
        {
            Assert.AreEqual(milliseconds, Parse($"{milliseconds / 1000}.{milliseconds % 1000:d3}"));
        }
    }

    [TestMethod]
    [DataRow("1e-300", 1)]
    [DataRow("0.0011", 2)]
    [DataRow("0.30000000000000004", 300)]
    [DataRow("9e15", 9_000_000_000_000_000_000)]
    public void Seconds_AreRoundedUp_AtFifteenDigits(string seconds, long milliseconds) => Assert.AreEqual(milliseconds, Parse(seconds));

    private static long Parse(string seconds)
    {
        Assert.IsTrue(WaitTimeout.TryParseSeconds(Encoding.ASCII.GetBytes(seconds), now: 0, out long milliseconds, out _), seconds);
        return milliseconds;
    }
}
