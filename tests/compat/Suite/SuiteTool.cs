using System.CommandLine;

namespace Marekvs.Compat.Suite;

/// <summary><c>./dev.sh compat</c>: runs units and prints how each went.</summary>
internal static class SuiteTool
{
    public static async Task<int> RunAsync(string[] args)
    {
        var only = new Option<string?>("--only") { Description = "Run the one test of this name." };
        var newest = new Option<bool>("--newest") { Description = "Take the newest suite that Debian has." };
        var units = new Argument<string[]>("unit") { DefaultValueFactory = _ => [] };
        var command = new RootCommand("Runs units of Redis's test suite against a node.") { units, only, newest };
        int exitCode = 0;
        command.SetAction(async parsed =>
        {
            SuiteEdition edition = parsed.GetValue(newest) ? SuiteEdition.Newest : SuiteEdition.Pinned;
            IReadOnlyList<string> chosen = parsed.GetValue(units) is [_, ..] named ? named : edition.Units;
            exitCode = await RunAsync(edition, chosen, parsed.GetValue(only)) ? 0 : 1;
        });
        int parseCode = await command.Parse(args).InvokeAsync();
        return parseCode != 0 ? parseCode : exitCode;
    }

    private static async Task<bool> RunAsync(SuiteEdition edition, IReadOnlyList<string> units, string? only)
    {
        Console.WriteLine($"The suite of {Path.GetFileName(SuiteSource.Fetch(edition))}");
        var results = new List<UnitResult>();
        foreach (string unit in units)
        {
            // What nodes say when they end would hide the results; a failing test can be run alone to see it.
            TextWriter console = Console.Out;
            Console.SetOut(only is null ? TextWriter.Null : console);
            UnitResult result = await UnitResult.RunAsync(new UnitOptions(unit) { Edition = edition, Only = only });
            Console.SetOut(console);
            results.Add(result);
            if (!result.IsGood)
            {
                Console.WriteLine(result.Describe());
            }

            Console.WriteLine(Line(unit, [result]));
        }

        Console.WriteLine(Line("all", results));
        return results.TrueForAll(result => result.IsGood);
    }

    private static string Line(string title, IReadOnlyCollection<UnitResult> results) =>
        $"== {title,-22} {results.Sum(r => r.Passed),5} passed {results.Sum(r => r.Unexpected.Count),5} failed "
        + $"{results.Sum(r => r.Excepted),5} excepted {results.Sum(r => r.Skipped),5} skipped"
        + (results.Sum(r => r.Outdated.Count) is > 0 and int outdated ? $" {outdated,5} outdated" : "");
}
