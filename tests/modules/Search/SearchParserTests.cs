using Marekvs.Abstractions;
using Marekvs.Abstractions.Hosting;
using Marekvs.Modules.Search.Catalog;
using Marekvs.Modules.Search.Expressions;
using Marekvs.Modules.Search.Planning;
using Marekvs.Modules.Search.Queries;
using Marekvs.Modules.Search.Schema;
using Marekvs.Modules.Search.Values;
using Marekvs.Testing;

namespace Marekvs.Modules.Tests.Search;

/// <summary>The parsers of queries, expressions and commands. Whatever they get, they succeed or throw an error for the client.</summary>
[TestClass]
public sealed class SearchParserTests
{
    private const string Schema = "i SCHEMA t TEXT g TAG INDEXEMPTY n NUMERIC INDEXMISSING p GEO v VECTOR HNSW 6 TYPE FLOAT32 DIM 1 DISTANCE_METRIC L2";

    private static readonly DefinitionParser Definitions = new(static () => null);
    private static readonly IndexDefinition Index = Definitions.Create(Schema.Split(' '), id: 1, now: 0);
    private static readonly CatalogSnapshot Catalog = new(
        new Dictionary<byte[], byte[]> { [new CatalogEntry(CatalogEntry.Index, "i").ToKey()] = Index.Encoded }, static (_, _) => Index);

    private static readonly Row Row = new() { ["n"] = 7, ["t"] = "Hello, world", ["p"] = "13.4,52.5", ["time"] = 1_709_210_096 };

    private static int Rounds => TestSize.Of(20_000, whenLong: 1_000_000);

    [TestMethod]
    [DataRow("1 + 2 * 3 ^ 2 - -@n % 4", "22")]
    [DataRow("2 ^ 3 ^ 2 / 1e3", "0.512")]
    [DataRow("@n == '7' && !(@t < 'A') || @none > 1", "1")]
    [DataRow("@none + 1", null)]
    [DataRow("case(exists(@none), 1 + 'x', upper(substr(@t, -5, 3)))", "WOR")]
    [DataRow("format('%s=%s%%', lower(@t), @n)", "hello, world=7%")]
    [DataRow("contains(@t, 'l') + startswith(@t, \"He\") + strlen(@t)", "16")]
    [DataRow("floor(sqrt(@n)) + ceil(log2(@n)) + abs(-1)", "6")]
    [DataRow("timefmt(@time)", "2024-02-29T12:34:56Z")]
    [DataRow("timefmt(month(@time), '%d %b %Y %H')", "01 Feb 2024 00")]
    [DataRow("parsetime('2024-02-29 12:00', '%F %R') == hour(@time)", "1")]
    [DataRow("format('%s %s %s %s', dayofweek(@time), dayofyear(@time), monthofyear(@time), year(@time))", "4 59 1 2024")]
    [DataRow("floor(geodistance(@p, 13.4, 53.5) / 1000)", "111")]
    public void Expression_HasItsValue(string text, string? expected) => Assert.AreEqual(expected, ExpressionParser.Parse(text).Evaluate(Row).AsText());

    [TestMethod]
    public void DeepOrLongInput_IsRefused()
    {
        foreach (string text in (string[])[new('(', 100_000), new('-', 100_000), string.Concat(Enumerable.Repeat("1+", Limits.SearchQueryTermsMax + 1)) + "1"])
        {
            Assert.Contains("too many", Assert.ThrowsExactly<QueryException>(() => ExpressionParser.Parse(text)).Message);
            Assert.Contains("too many", Assert.ThrowsExactly<QueryException>(() => QueryParser.Parse(text, Index, new QuerySyntax(Catalog.Settings))).Message);
        }
    }

    [TestMethod]
    [DataRow("$p ", "")]
    [DataRow("@g:{$p} ", "")]
    [DataRow("", "$p+")]
    public void Parameter_CountsAgainstTheSizeLimit_ForEachUse(string term, string operand)
    {
        AggregateRequest parse(int uses) => AggregateRequest.Parse(
            Catalog,
            [
                "i", string.Concat(Enumerable.Repeat(term, uses)) + "word", "APPLY", string.Concat(Enumerable.Repeat(operand, uses)) + "1", "AS", "x",
                "PARAMS", "2", "p", new string('x', Limits.QueryRequestBytesMax / 4), "DIALECT", "2",
            ],
            new Random(1));

        parse(uses: 4);
        Assert.Contains("too many bytes in the uses of parameters", Assert.ThrowsExactly<QueryException>(() => parse(uses: 5)).Message);
    }

    [TestMethod]
    public void RandomQueries_AreParsedOrRefused() => Fuzz(
        "( ) | - ~ * % \" ' \\ $ : ; { } [ ] => =>{ @ @t: @g:{ @n:[ @p:[ @v:[ @n >= == != ismissing( w' KNN VECTOR_RANGE @v $v $x $weight: $slop: 1 -2 inf km word the é _ _ _ _",
        "", (words, random) =>
        {
            var syntax = new QuerySyntax(Catalog.Settings) { Dialect = random.Next(1, 3), Parameters = { ["v"] = "\0\0\0\0", ["x"] = "1" } };
            ParsedQuery query = QueryParser.Parse(words[0].Replace('_', ' '), Index, syntax);
            Assert.IsNotEmpty(new QueryExplainer(new WordExpander(Index, "english", Catalog.SynonymsOf(Index))).Explain(query));
        });

    [TestMethod]
    public void RandomExpressions_AreEvaluatedOrRefused() => Fuzz(
        "( ) ) ) , , + - * / % ^ ! == < && || ' \" \\ @ @n @t @p @time @none $ 0 1 -1 1e400 .5 inf null '%' '%s' '%Y%d' '' substr( format( split( timefmt( parsetime( " +
        "geodistance( case( day( year( to_number( contains( log(",
        "", (words, _) => ExpressionParser.Parse(words[0]).Evaluate(Row));

    [TestMethod]
    public void RandomArguments_AreParsedOrRefused() => Fuzz(
        "0 1 1 2 2 -1 99999999999 * t @t @n n p v @v $v AS ASC DESC LIMIT SORTBY MAX RETURN LOAD APPLY FILTER GEOFILTER GROUPBY REDUCE COUNT SUM QUANTILE FIRST_VALUE BY " +
        "PARAMS DIALECT HIGHLIGHT SUMMARIZE FIELDS TAGS WITHCURSOR INKEYS SCORER KNN K RANGE RADIUS COMBINE RRF LINEAR WINDOW SCHEMA PREFIX TEXT TAG VECTOR FLAT SORTABLE WEIGHT",
        separator: null, (words, random) => _ = random.Next(4) switch
        {
            0 => (object)new SearchRequest(Catalog, ["i", "*", .. words]),
            1 => AggregateRequest.Parse(Catalog, ["i", "*", .. words], random),
            2 => new HybridRequest(Catalog, ["i", "SEARCH", "a", "VSIM", "@v", random.Next(9) == 0 ? "" : "\0\0\0\0", .. words], random),
            _ => Definitions.Create(["j", "SCHEMA", .. words], id: 2, now: 0),
        });

    /// <param name="vocabulary">The pieces, between spaces.</param>
    /// <param name="separator">Joins some of them into one word; null leaves them apart.</param>
    /// <param name="parse">Gets the words.</param>
    private static void Fuzz(string vocabulary, string? separator, Action<string[], Random> parse)
    {
        var random = new Random(7);
        (string[] pieces, int accepted) = (vocabulary.Split(' '), 0);
        for (int i = 0; i < Rounds; i++)
        {
            string[] words = random.GetItems(pieces, random.Next(1, 9));
            try
            {
                parse(separator is null ? words : [string.Join(separator, words)], random);
                accepted++;
            }
            catch (QueryException)
            {
                // A clear error.
            }
            catch (Exception e) when (e is not AssertFailedException)
            {
                Assert.Fail($"{string.Join(separator ?? " ", words)}: {e}");
            }
        }

        Assert.IsGreaterThan(Rounds / 1000, accepted);
    }
}
