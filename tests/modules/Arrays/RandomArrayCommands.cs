namespace Marekvs.Modules.Tests.Arrays;

/// <summary>Draws array commands, mistakes included.</summary>
/// <param name="random">The source of every choice.</param>
/// <param name="slots">Most indexes are smaller.</param>
internal sealed class RandomArrayCommands(Random random, int slots)
{
    private static readonly string[] Values =
    [
        "", "0", "1", "-1", "07", "300", "2.5", "-0.25", "4.0", "1e3", "0x10", " 5", "nan", "a", "A", "ab", "b a",
        "\0\xff\r\n", "a value that is not short",
    ];

    private static readonly string[] RareIndexes =
    [
        "4096", "9000000", "9223372036854775808", "18446744073709551613", "18446744073709551614",
        "18446744073709551615", "-1", "+2", "x", "",
    ];

    private static readonly string[] ExpressionParts =
    [
        "a", "a", "b", "b", "A", " ", ".", "*", "+", "?", "|", "(", ")", "(a|b)", "(ab)", "(?:b|)", "(?i:a)", "{2}", "{1,2}",
        "{2,}", "{,1}", "{3,1}", "[ab]", "[^a]", "[A-a]", "[[:upper:]1]", "[", "]", "-", @"\d", @"\W", @"\x31", @"\.",
    ];

    /// <summary>The next command.</summary>
    internal string[] Next() => random.Next(26) switch
    {
        0 or 1 => ["ARSET", Key(), Index(), .. Many(Value)],
        2 => ["ARMSET", Key(), .. Many(Index, Value)],
        3 => ["ARGET", Key(), Index()],
        4 => ["ARMGET", Key(), .. Many(Index)],
        5 => ["ARGETRANGE", Key(), Index(), Index()],
        6 => ["ARSCAN", Key(), Index(), Index()],
        7 => ["ARSCAN", Key(), Index(), Index(), "LIMIT", Count()],
        8 or 9 => ["ARDEL", Key(), .. Many(Index)],
        10 => ["ARDELRANGE", Key(), .. Many(Index, Index)],
        11 or 12 => [Any("ARLEN", "ARCOUNT", "ARNEXT", "TYPE"), Key()],
        13 or 14 => ["ARINSERT", Key(), .. Many(Value)],
        15 => ["ARSEEK", Key(), Index()],
        16 or 17 => ["ARRING", Key(), Count(), .. Many(Value)],
        18 => ["ARLASTITEMS", Key(), Count()],
        19 => ["ARLASTITEMS", Key(), Count(), Any("REV", "rev", "x")],
        20 or 21 => ["AROP", Key(), Index(), Index(), Any("SUM", "min", "MAX", "AND", "OR", "XOR", "USED", "MATCH")],
        22 => ["AROP", Key(), Index(), Index(), Any("MATCH", "match", "SUM", "x"), Value()],
        23 or 24 => ["ARGREP", Key(), Any("-", "+", Index()), Any("-", "+", Index()), .. Term(), .. Term(), .. Term()],
        _ => ["COPY", Any("a", "b"), Any("a", "b"), "REPLACE"],
    };

    /// <summary>A regular expression, or nearly one. Branches get no anchors: of those that may be empty, Redis tries
    /// the first only.</summary>
    internal string Expression()
    {
        string[] parts = [Any("a", "b", "."), .. random.GetItems(ExpressionParts, random.Next(6))];
        return parts.Contains("|")
            ? string.Concat(parts)
            : Any("", "^", "^", @"\<", @"\b", @"\B") + string.Concat(parts) + Any("", "$", "$", @"\>", @"\b");
    }

    private string[] Term() => random.Next(7) switch
    {
        0 or 1 => [Any("EXACT", "match"), Value()],
        2 => ["GLOB", Any("*", "a*", "?", "[0-3]*", "*A", "")],
        3 => ["RE", Any("^a", "[0-9]$", "A|b", "", "(")],
        4 => ["LIMIT", Count()],
        _ => [Any("AND", "OR", "WITHVALUES", "NOCASE", "nocase", "RE")],
    };

    private string Key() => random.Next(20) == 0 ? "text" : Any("a", "b");

    private string Index() => random.Next(15) == 0 ? Any(RareIndexes) : $"{random.Next(slots)}";

    private string Count() => random.Next(15) == 0 ? Any("-1", "x", "9223372036854775807") : $"{random.Next(slots)}";

    private string Value() => Any(Values);

    private string Any(params ReadOnlySpan<string> choices) => choices[random.Next(choices.Length)];

    private string[] Many(params Func<string>[] parts) =>
        [.. Enumerable.Range(0, 1 + random.Next(4)).SelectMany(_ => parts.Select(part => part()))];
}
