using System.Globalization;
using System.Text;
using System.Text.RegularExpressions;
using Marekvs.Testing;

namespace Marekvs.Lua.Tests;

/// <summary>Random scripts answer as on a redis-server beside this test.</summary>
[TestClass]
public sealed partial class RandomScriptTests
{
    private const int Scripts = 2_000;

    [TestMethod]
    [TestCategory(Tier.Integration)]
    [DataRow(1)]
    [DataRow(2)]
    public void RandomScripts_AnswerAsOnRedis(int seed)
    {
        using var server = new RedisServer();
        var scripts = new RandomScript(new Random(seed));
        var differences = new StringBuilder();
        for (int i = 0; i < Scripts; i++)
        {
            string script = scripts.Write();
            string expected = WithoutAddresses(server.Connection.RunArguments("EVAL", script, "0"));
            string actual = WithoutAddresses(Evaluation.Eval(script));
            if (actual != expected)
            {
                differences.AppendLine(CultureInfo.InvariantCulture, $"{script}\n  is     {actual}\n  not    {expected}");
            }
        }

        Assert.AreEqual("", differences.ToString());
    }

    private static string WithoutAddresses(string reply) => Address().Replace(reply, "$1: somewhere");

    [GeneratedRegex("(table|function|userdata): (0x)?[0-9a-f]+")]
    private static partial Regex Address();
}
