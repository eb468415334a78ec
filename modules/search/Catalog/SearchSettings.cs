using System.Globalization;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Commands;
using Marekvs.Modules.Search.Values;

namespace Marekvs.Modules.Search.Catalog;

/// <summary>The parameters of FT.CONFIG.</summary>
/// <param name="changed">Those that were set, by name.</param>
internal sealed class SearchSettings(IReadOnlyDictionary<string, string> changed)
{
    public const int DialectMax = 4;

    private static readonly Parameter[] All =
    [
        new("TIMEOUT", "5000", "Milliseconds that a query may take; 0 for no limit", Between(0, int.MaxValue)),
        new("ON_TIMEOUT", "fail", "A query that is late fails; it never returns a part of its results",
            static value => value.Is("fail") ? "fail" : throw Errors.Unsupported("A policy other than FAIL")),
        new("DEFAULT_DIALECT", "1", "The dialect of queries that name none", Between(1, DialectMax)),
        new("MINPREFIX", "2", "The characters that a prefix or suffix needs", Between(1, int.MaxValue)),
        new("MAXEXPANSIONS", "200", "The terms of a pattern that are scored; the others match too", Between(1, Limits.SearchQueryTermsMax)),
        new("MAXSEARCHRESULTS", "1000000", "The highest offset plus count of FT.SEARCH; -1 for no limit", Between(-1, int.MaxValue)),
        new("MAXAGGREGATERESULTS", "2147483647", "The highest offset plus count of FT.AGGREGATE; -1 for no limit", Between(-1, int.MaxValue)),
    ];

    public TimeSpan Timeout => TimeSpan.FromMilliseconds(Number("TIMEOUT"));

    public int Dialect => Number("DEFAULT_DIALECT");

    public int PrefixLengthMin => Number("MINPREFIX");

    public int ScoredTermsMax => Number("MAXEXPANSIONS");

    public int SearchResultsMax => Number("MAXSEARCHRESULTS");

    public int AggregateResultsMax => Number("MAXAGGREGATERESULTS");

    /// <summary>The name and value under which a change is stored.</summary>
    public static (string Name, string Value) Check(string name, string value) =>
        Matching(name).ToList() is [var parameter] ? (parameter.Name, parameter.Check(value)) : throw Errors.Of("Invalid option");

    /// <param name="pattern">A name, or a glob pattern.</param>
    public IEnumerable<(string Name, string Description, string Value)> Find(string pattern) =>
        Matching(pattern).Select(parameter => (parameter.Name, parameter.Description, ValueOf(parameter)));

    private static IEnumerable<Parameter> Matching(string pattern) => All.Where(parameter =>
        GlobPattern.Matches((pattern.Is("MAXPREFIXEXPANSIONS") ? "MAXEXPANSIONS" : pattern).ToBytes(), parameter.Name.ToBytes(), ignoreCase: true));

    private static Func<string, string> Between(long min, long max) =>
        value => Arguments.ParseInteger(value, "FT.CONFIG SET", min, max).ToString(CultureInfo.InvariantCulture);

    private string ValueOf(Parameter parameter) => changed.GetValueOrDefault(parameter.Name, parameter.Default);

    private int Number(string name) => int.Parse(ValueOf(Array.Find(All, parameter => parameter.Name == name)!), CultureInfo.InvariantCulture) is >= 0 and int number ? number : int.MaxValue;

    private sealed record Parameter(string Name, string Default, string Description, Func<string, string> Check);
}
