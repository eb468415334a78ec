using Marekvs.Host.Tests.Following;
using Marekvs.Host.Tests.Startup;
using Marekvs.Testing;

namespace Marekvs.Host.Tests.Search;

/// <summary>The query language and the replies, on one small index that no test changes.</summary>
[TestClass]
public sealed class SearchQueryTests
{
    private static TestNode s_node = null!;

    [ClassInitialize]
    public static async Task StartAsync(TestContext _)
    {
        s_node = await SearchClient.StartAsync();
        using RedisConnection client = s_node.Connect();
        client.Do(
            "FT.CREATE i SCHEMA title TEXT WEIGHT 2 SORTABLE body TEXT INDEXEMPTY name TEXT NOSTEM PHONETIC dm:en tags TAG INDEXEMPTY " +
            "code TAG CASESENSITIVE SEPARATOR ; n NUMERIC INDEXMISSING place GEO v VECTOR HNSW 6 TYPE FLOAT32 DIM 2 DISTANCE_METRIC L2",
            "FT.SYNUPDATE i animals hound dogs");

        // Equal scores are in the order of the writes only once the scan has ended.
        await client.WhenScannedAsync();
        client.Ask("HSET a title \"Running dogs\" body \"The quick brown fox jumps\" name John tags \"red, Light Blue\" code \"A-1;b\" n 1 place 13.4,52.5 v", SearchModel.Blob(0, 0));
        client.Ask("HSET b title \"A fox\" body \"Foxes run, and brown bears walk\" name Jon tags green code a-1 n 2.5 place 2.35,48.85 v", SearchModel.Blob(3, 4));
        client.Ask("HSET c body \"\" tags \"\" name running place 179.99,0 v", SearchModel.Blob(1, 0), "title", SearchClient.Utf8("ÉCOLE e\\-mail"));
    }

    [ClassCleanup]
    public static async Task StopAsync() => await s_node.DisposeAsync();

    [TestMethod]
    [DataRow("fox", "a b")]
    [DataRow("runs", "a b")]
    [DataRow("@name:run", "")]
    [DataRow("@name:jon", "a b")]
    [DataRow("@name:jon=>{$phonetic: false}", "b")]
    [DataRow("hound", "a")]
    [DataRow("\"runs\"", "")]
    [DataRow("\"brown fox\"", "a")]
    [DataRow("'run and brown'", "b")]
    [DataRow("\"dogs quick\"", "")]
    [DataRow("(fox quick)=>{$slop: 1}", "a")]
    [DataRow("(fox quick)=>{$slop: 1; $inorder: true}", "")]
    [DataRow("the", "")]
    [DataRow("the bears", "b")]
    [DataRow("quick dogs | bears", "a b")]
    [DataRow("@title|name:(fox | john) -walk", "a")]
    [DataRow("qui* | *ears", "a b")]
    [DataRow("*uic*", "a")]
    [DataRow("q*", "")]
    [DataRow("w'b?a*s'", "b")]
    [DataRow("%quack%", "a")]
    [DataRow("%beerz%", "")]
    [DataRow("%%beerz%%", "b")]
    [DataRow("école e\\-mail", "c")]
    [DataRow("@body:\"\"", "c")]
    [DataRow("@tags:{light blue|GREEN}", "a b")]
    [DataRow("@tags:{light\\ b*}", "a")]
    [DataRow("@tags:{\"\"}", "c")]
    [DataRow("@code:{A\\-1}", "a")]
    [DataRow("@code:{\"a-1\"}", "b")]
    [DataRow("@code:{\\b}", "")]
    [DataRow("@n:[(1 +inf]", "b")]
    [DataRow("@n:[2.5]", "b")]
    [DataRow("@n!=1", "b c")]
    [DataRow("ismissing(@n)", "c")]
    [DataRow("@place:[13 52 100 km]", "a")]
    [DataRow("@place:[-179.99 0 5 km]", "c")]
    [DataRow("@place:[0 0 30000 km]", "a b c")]
    [DataRow("@nope:x", "(error) ERR Unknown field at offset 6 near nope")]
    [DataRow("(fox", "(error) ERR Syntax error at offset 4 near ")]
    [DataRow("@code:{\"\"}", "(error) ERR Use `INDEXEMPTY` in field creation in order to index and query for empty strings")]
    public void Query_InDialect2_FindsItsDocuments(string query, string expected)
    {
        using RedisConnection client = s_node.Connect();
        Assert.AreEqual(expected, client.Find(SearchClient.Utf8(query)));
    }

    [TestMethod]
    [DataRow("@title:fox walk", "", "")]
    [DataRow("@title:fox walk", "DIALECT 2", "b")]
    [DataRow("-quick walk", "", "a b c")]
    [DataRow("@tags:{red} | @tags:{green} @n:[2 3]", "", "b")]
    [DataRow("@nope:x", "", "")]
    [DataRow("runs", "VERBATIM", "")]
    [DataRow("fox", "INFIELDS 1 title", "b")]
    [DataRow("*", "INKEYS 2 c none", "c")]
    [DataRow("*", "FILTER n (1 3", "b")]
    [DataRow("*", "GEOFILTER place 2 49 50 mi", "b")]
    [DataRow("fox brown", "SLOP 0 VERBATIM", "a")]
    [DataRow("@tags:{$t} @n:[$low ($high] $word", "DIALECT 2 PARAMS 8 t RED low 1 high 2 word Fox", "a")]
    [DataRow("@tags:{$t}", "DIALECT 2 PARAMS 2 t \"red|green\"", "")]
    [DataRow("$w", "", "(error) ERR No such parameter `w`")]
    [DataRow("*", "NOSUCH", "(error) ERR Unknown argument `NOSUCH`")]
    [DataRow("*", "SORTBY nope", "(error) ERR Property `nope` not loaded nor in schema")]
    [DataRow("*", "LIMIT 0 1000001", "(error) ERR LIMIT exceeds maximum of 1000000")]
    public void Query_WithOptions_FindsItsDocuments(string query, string options, string expected)
    {
        using RedisConnection client = s_node.Connect();
        Assert.AreEqual(expected, client.Find(query, options));
    }

    [TestMethod]
    [DataRow("FT.SEARCH i fox NOCONTENT", "[2, b, a]")]
    [DataRow("FT.SEARCH i * LIMIT 0 0", "[3]")]
    [DataRow("FT.SEARCH i * LIMIT 1 1 RETURN 4 n AS number tags", "[3, b, [number, 2.5, tags, green]]")]
    [DataRow("FT.SEARCH i * SORTBY n DESC WITHSORTKEYS RETURN 0", "[3, b, #2.5, a, #1, c, (nil)]")]
    [DataRow("FT.SEARCH i fox SORTBY title WITHSORTKEYS NOCONTENT", "[2, b, $a fox, a, $running dogs]")]
    [DataRow("FT.SEARCH i \"quick ~dogs\" WITHSCORES SCORER DISMAX NOCONTENT", "[1, a, 3]")]
    [DataRow("FT.SEARCH i quick WITHSCORES SCORER TFIDF NOCONTENT", "[1, a, 2]")]
    [DataRow("FT.SEARCH i fox WITHSCORES SCORER BM25STD.NORM NOCONTENT LIMIT 0 1", "[2, b, 1]")]
    [DataRow("FT.SEARCH i \"run bears\" RETURN 1 body HIGHLIGHT TAGS < >", "[1, b, [body, Foxes <run>, and brown <bears> walk]]")]
    [DataRow("FT.SEARCH i quick RETURN 2 body title SUMMARIZE FIELDS 1 body LEN 3 HIGHLIGHT", "[1, a, [body, The <b>quick</b> brown... , title, Running dogs]]")]
    [DataRow("FT.AGGREGATE i * GROUPBY 0 REDUCE COUNT 0 REDUCE AVG 1 @n AS avg REDUCE STDDEV 1 @n AS dev", "[1, [__generated_aliascount, 3, avg, 1.75, dev, 1.06066017178]]")]
    [DataRow("FT.AGGREGATE i fox GROUPBY 0 REDUCE QUANTILE 2 @n 0.9 AS q REDUCE FIRST_VALUE 4 @name BY @n DESC AS f REDUCE TOLIST 1 @code AS l", "[1, [q, 2.5, f, Jon, l, [A-1;b, a-1]]]")]
    [DataRow("FT.AGGREGATE i fox GROUPBY 0 REDUCE MIN 1 n AS a REDUCE MAX 1 n AS b REDUCE COUNT_DISTINCT 1 name AS c REDUCE RANDOM_SAMPLE 2 n 5 AS d", "[1, [a, 1, b, 2.5, c, 2, d, [1, 2.5]]]")]
    [DataRow("FT.AGGREGATE i * LOAD 1 @__key APPLY \"@n * 2\" AS twice FILTER \"@twice > 2\"", "[1, [__key, b, n, 2.5, twice, 5]]")]
    [DataRow("FT.AGGREGATE i * LIMIT 1 1 SORTBY 2 @n DESC", "[3, [n, 1]]")]
    [DataRow("FT.AGGREGATE i * LIMIT 0 0", "[3]")]
    [DataRow("FT.AGGREGATE i quick ADDSCORES SCORER DISMAX", "[1, [__score, 1]]")]
    [DataRow("FT.AGGREGATE i * GROUPBY 1 @n APPLY @name AS x", "(error) ERR Property `name` not loaded nor in schema")]
    [DataRow("FT.TAGVALS i tags", "[, green, light blue, red]")]
    [DataRow("FT.SYNDUMP i", "[dogs, [animals], hound, [animals]]")]
    [DataRow("FT.SPELLCHECK i \"quik fox zzzzz\"", "[[TERM, quik, [[0.3333333333333333, quick]]], [TERM, zzzzz, []]]")]
    [DataRow("FT.EXPLAINCLI i \"@n:[1 (2] -@tags:{x}\"", "[INTERSECT {,   NUMERIC {1 <= @n < 2},   NOT {,     TAG:@tags {x},   }, }, ]")]
    [DataRow("FT.SEARCH nope *", "(error) nope: no such index")]
    [DataRow("FT.INFO nope", "(error) Unknown index name")]
    [DataRow("FT.DROPINDEX nope", "(error) Unknown Index name")]
    [DataRow("FT.CREATE i SCHEMA a TEXT", "(error) Index already exists")]
    [DataRow("FT.CREATE j SCHEMA a GEOSHAPE", "(error) ERR GEOSHAPE is not supported")]
    [DataRow("FT.CREATE j SCHEMA a VECTOR FLAT 6 TYPE FLOAT32 DIM 99999 DISTANCE_METRIC L2", "(error) ERR Bad arguments for DIM: expected an integer from 1 to 32768")]
    public void Command_HasItsReply(string command, string expected)
    {
        using RedisConnection client = s_node.Connect();
        Assert.AreEqual(expected, client.Ask(command));
    }

    [TestMethod]
    [DataRow("FT.SEARCH i \"*=>[KNN 2 @v $v]\" RETURN 1 __v_score", "[2, a, [__v_score, 0], c, [__v_score, 1]]")]
    [DataRow("FT.SEARCH i \"fox=>[KNN 2 @v $v AS d]\" SORTBY d DESC RETURN 1 d", "[2, b, [d, 25], a, [d, 0]]")]
    [DataRow("FT.SEARCH i \"@v:[VECTOR_RANGE 1 $v]=>{$YIELD_DISTANCE_AS: d} -fox\" RETURN 1 d", "[1, c, [d, 1]]")]
    [DataRow("FT.AGGREGATE i \"*=>[KNN 2 @v $v]=>{$YIELD_DISTANCE_AS: d}\" GROUPBY 0 REDUCE SUM 1 @d AS sum", "[1, [sum, 1]]")]
    [DataRow("FT.HYBRID i SEARCH bears VSIM @v $v KNN 2 K 3 COMBINE RRF 2 CONSTANT 1 LIMIT 0 2", "[total_results, 3, results, [[__key, b, __score, 0.75], [__key, a, __score, 0.5]]")]
    [DataRow("FT.HYBRID i SEARCH none VSIM @v $v RANGE 2 RADIUS 2 FILTER -fox COMBINE LINEAR 4 ALPHA 1 BETA 4 LOAD 2 @name @__score", "[total_results, 1, results, [[name, running, __score, 2]]")]
    [DataRow("FT.HYBRID i SEARCH bears VSIM @v $v LOAD 1 @name LIMIT 0 1", "[total_results, 3, results, [[name, Jon]]")]
    [DataRow("FT.HYBRID i SEARCH bears VSIM @v $v COMBINE RRF 4 CONSTANT 1 YIELD_SCORE_AS s LIMIT 0 1", "[total_results, 3, results, [[__key, b, s, 0.75]]")]
    public void VectorQuery_HasItsReply(string command, string expected)
    {
        using RedisConnection client = s_node.Connect();
        Assert.AreEqual(expected, client.Ask(command, "PARAMS", "2", "v", SearchModel.Blob(0, 0)).Split(", warnings")[0]);
    }

    [TestMethod]
    public void Bm25_OfOneTerm_FollowsTheFormula()
    {
        using RedisConnection client = s_node.Connect();

        // The documents have 7, 7 and 3 words.
        double expected = Math.Log(1 + (2.5 / 1.5)) * 2.2 / (1 + (1.2 * (0.25 + (0.75 * 7 / (17 / 3.0)))));
        string score = SearchModel.Call(client, "FT.SEARCH", "i", "quick", "WITHSCORES").Items![2].Text!;
        Assert.AreEqual(expected, double.Parse(score, System.Globalization.CultureInfo.InvariantCulture), delta: 1e-9);
    }

    [TestMethod]
    public void Resp3_HasMaps()
    {
        using RedisConnection client = s_node.Connect();
        client.Do("HELLO 3");
        Assert.AreEqual(
            "%5 +attributes *0 +format +STRING +results *1 %3 +id $1 a +extra_attributes %1 $1 n $1 1 +values *0 +total_results :1 +warning *0 ",
            client.Run("FT.SEARCH i quick RETURN 1 n").Replace("\r\n", " ", StringComparison.Ordinal));
        Assert.Contains("$5\r\nflags\r\n*1\r\n$8\r\nSORTABLE", client.Run("FT.INFO i"));
        Assert.StartsWith("%2\r\n+Results\r\n%5", client.Run("FT.PROFILE i SEARCH QUERY fox"));
    }

    [TestMethod]
    public void Profile_ShowsTheMatchers()
    {
        using RedisConnection client = s_node.Connect();
        string profile = client.Ask("FT.PROFILE i AGGREGATE QUERY \"quick @tags:{red}\" LOAD 1 n");
        Assert.StartsWith("[[1, [n, 1]], [Shards, [[Total profile time, ", profile);
        Assert.Contains("[Type, TEXT, Term, quick, Number of reading operations, 2, Estimated number of matches, 1]", profile);
    }
}
