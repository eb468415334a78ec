using Marekvs.Testing;

namespace Marekvs.Modules.Tests.Arrays;

[TestClass]
public sealed class ArgrepTests : ArrayCommandTests
{
    [TestMethod]
    public void Argrep_Predicates_AreJoinedByOrUnlessAndIsGiven()
    {
        Given("ARSET a 0 cat Catch dog scat");
        Expect(Indexes(0, 2), "ARGREP a - + EXACT cat GLOB d?g");
        Expect(Indexes(3, 1, 0), "ARGREP a + - MATCH CAT NOCASE");
        Expect(Indexes(1, 3), "ARGREP a - + MATCH at AND RE ^[^c]");
        Expect(Elements((2, "dog")), "ARGREP a 1 9 RE (at|og)$ WITHVALUES LIMIT 1");
    }

    [TestMethod]
    public void Argrep_WrongExpression_SaysWhy()
    {
        Expect(Resp.Error("ERR regular expression is empty"), "ARGREP a - + RE \"\"");
        Expect(Resp.Error("ERR invalid regular expression: Missing ')'"), "ARGREP a - + RE (a");
        Expect(Resp.Error("ERR regular expression backreferences are not supported"), "ARGREP a - + RE (a)\\1");
        Expect(Resp.SyntaxError, "ARGREP a - + AND NOCASE");
    }

    /// <summary>Who tried one way after the other would never be done.</summary>
    [TestMethod]
    [DataRow("(a+)+b")]
    [DataRow("^(a|a|aa)*b")]
    [DataRow("((a*)*)*b")]
    [DataRow("(a?){40}a{40}b")]
    public void Argrep_ExpressionWithCountlessWays_IsAnswered(string expression)
    {
        string text = new('a', 5_000);
        Given($"ARSET a 0 {text} {text}b");
        Expect(Indexes(1), $"ARGREP a - + RE {expression}");
    }

    [TestMethod]
    public void Argrep_BeyondALimit_IsRefused()
    {
        Given("ARSET a 0 x");
        string nested = $"{new string('(', 1023)}x${new string(')', 1023)}";
        string many = string.Join(' ', Enumerable.Repeat("MATCH x", 250));
        Expect(Indexes(0), $"ARGREP a - + RE {nested}");
        Expect(Resp.Error("ERR regular expression is too long, maximum is 2048 bytes"), $"ARGREP a - + RE ^{nested}");
        Expect(Indexes(0), $"ARGREP a - + {many}");
        Expect(Resp.Error("ERR too many predicates, maximum is 250"), $"ARGREP a - + {many} MATCH x");
        Expect(
            Resp.Error("ERR invalid regular expression: Repetitions make it too large"),
            "ARGREP a - + RE ((a{255}){255}){255}");
    }
}
