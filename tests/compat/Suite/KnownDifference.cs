namespace Marekvs.Compat.Suite;

/// <summary>A test of the suite that is known not to pass, a row of its list of exceptions.</summary>
/// <param name="Unit">Its unit.</param>
/// <param name="Test">Its name.</param>
/// <param name="IsRun">Whether it is run and expected to fail; else it is left out, because it would never end or
/// leave the server in a state in which nothing else can run.</param>
/// <param name="Reason">Why.</param>
internal sealed record KnownDifference(string Unit, string Test, bool IsRun, string Reason)
{
    /// <summary>The committed list.</summary>
    public static IReadOnlyList<KnownDifference> ReadAll(SuiteEdition edition) =>
        [.. File.ReadLines(Path.Combine(AppContext.BaseDirectory, edition.Exceptions)).Skip(1).Select(Parse)];

    private static KnownDifference Parse(string line) => line.Split('\t') switch
    {
        [string unit, string test, "fails", string reason] when reason.Length > 0 => new(unit, test, true, reason),
        [string unit, string test, "not run", string reason] when reason.Length > 0 => new(unit, test, false, reason),
        _ => throw new FormatException($"An exception is not unit, test, 'fails' or 'not run', reason: {line}"),
    };
}
