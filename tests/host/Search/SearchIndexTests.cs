using Marekvs.Abstractions.Resp;
using Marekvs.Host.Tests.Following;
using Marekvs.Host.Tests.Startup;
using Marekvs.Testing;

namespace Marekvs.Host.Tests.Search;

/// <summary>How indexes follow their keys and their definitions on one node.</summary>
[TestClass]
public sealed class SearchIndexTests : IAsyncDisposable
{
    private TestNode _node = null!;
    private RedisConnection _client = null!;

    [TestInitialize]
    public async Task StartAsync()
    {
        _node = await SearchClient.StartAsync();
        _client = _node.Connect();
    }

    public ValueTask DisposeAsync()
    {
        _client.Dispose();
        return _node.DisposeAsync();
    }

    [TestMethod]
    public async Task Index_HasExistingKeys_AndFollowsEachWrite()
    {
        _client.Do("HSET p:old t red", "HSET other t red", "SET p:string red", "FT.CREATE i PREFIX 1 p: SCHEMA t TAG n NUMERIC");
        await _client.WhenScannedAsync();
        Assert.AreEqual("p:old", _client.Find("@t:{red}"));
        _client.Do("HSET p:new t red", "RENAME p:old q", "COPY other p:copy", "HINCRBY p:new n 5");
        Assert.AreEqual(("p:copy p:new", "p:new"), (_client.Find("@t:{red}"), _client.Find("@n==5")));
        _client.Do("SET p:copy string", "HSET p:new n five");
        Assert.AreEqual("", _client.Find("*"));
        Assert.Contains("num_docs, 0,", _client.Ask("FT.INFO i"));
        Assert.Contains("indexing failures, 1, last indexing error, the value of 'n' is not a number, last indexing error key, p:new", _client.Ask("FT.INFO i"));
    }

    [TestMethod]
    public void Dictionary_TooManyTermsAtOnce_AreRefused()
    {
        Assert.AreEqual("-ERR too many terms in one command: the limit is 100000\r\n", _client.RunArguments(["FT.DICTADD", "d", .. Enumerable.Repeat("a", 100_001)]));
        Assert.AreEqual(":1\r\n", _client.RunArguments(["FT.DICTADD", "d", .. Enumerable.Repeat("a", 100_000)]));
    }

    [TestMethod]
    public async Task ExpiredKeysAndFields_NeverShow_ThoughNothingRemovesThem()
    {
        _node.Server.Keyspace.ActiveExpiry = false;
        _client.Do("FT.CREATE i SCHEMA t TAG", "HSET a t x", "HSET b t x other 1", "HSET c t x", "HSET d other 1");
        Assert.AreEqual("a b c d", _client.Find("*"));
        _client.Do("PEXPIRE a 100", "HPEXPIRE b 100 FIELDS 1 t", "HPEXPIRE d 100 FIELDS 1 other", "SET clock v PX 101", "FT.INFO i");
        await Eventually.HoldsAsync("the time has passed", () => _client.Ask("EXISTS clock") == "0");
        Assert.AreEqual(("c", "[2]"), (_client.Find("@t:{x}"), _client.Ask("FT.SEARCH i * LIMIT 0 0")));
    }

    [TestMethod]
    public void Json_IsIndexedByPath_WithArraysAndAFilter()
    {
        _client.Do(
            "FT.CREATE i ON JSON FILTER \"@age >= 18\" SCHEMA $.name AS name TEXT $.age AS age NUMERIC $.tags[*] AS tags TAG $.ok AS ok TAG " +
            "$.v[*] AS v VECTOR HNSW 6 TYPE FLOAT16 DIM 2 DISTANCE_METRIC L2",
            """JSON.SET a $ '{"name":"Ann \"A\"","age":30,"tags":["x,y","z"],"ok":true,"v":[[9,9],[1,0]]}'""",
            """JSON.SET b $ '{"name":null,"age":17,"tags":[],"v":[[2,0]]}'""", "HSET hash age 40");
        Assert.AreEqual(("a", "a", ""), (_client.Find("*"), _client.Find("@tags:{x\\,y} @ok:{true}"), _client.Find("@tags:{x}")));
        Assert.AreEqual("[1, a, [name, Ann \"A\", ok, 1, t, [\"x,y\",\"z\"]]]", _client.Ask("FT.SEARCH i ann RETURN 5 name ok $.tags AS t"));
        Assert.AreEqual("[1, a, [tags, [\"x,y\",\"z\"]]]", _client.Ask("FT.SEARCH i ann RETURN 1 tags DIALECT 3"));
        _client.Do("JSON.NUMINCRBY b $.age 1");
        Assert.AreEqual("""[1, b, [$, {"name":null,"age":18,"tags":[],"v":[[2,0]]}]]""", _client.Ask("FT.SEARCH i @age:[18]"));
        Assert.AreEqual("[2, a, [d, 1], b, [d, 4]]", _client.Ask("FT.SEARCH i \"*=>[KNN 2 @v $v AS d]\" RETURN 1 d PARAMS 2 v", "\0\0\0\0"));
        Assert.StartsWith("(error) ERR Invalid JSONPath", _client.Ask("FT.CREATE j ON JSON SCHEMA $[ TEXT"));
    }

    [TestMethod]
    public async Task Alter_IndexesTheNewField_AndAliasesFollowTheirIndex()
    {
        _client.Do("FT.CREATE real SCHEMA t TEXT", "FT.ALIASADD i real", "HSET a t one u two", "HSET b t one", "FT.INFO i", "FT.ALTER i SCHEMA ADD u TEXT INDEXMISSING");
        await _client.WhenScannedAsync();
        Assert.AreEqual(("a", "b"), (_client.Find("one two"), _client.Find("ismissing(@u)")));
        Assert.AreEqual("(error) ERR Duplicate field in schema - u", _client.Ask("FT.ALTER i SCHEMA ADD u TAG"));
        Assert.AreEqual(("OK", "[i]"), (_client.Ask("FT._ALTERIFNX real SCHEMA ADD u TEXT"), _client.Ask("FT.ALIASLIST real")));
        _client.Do("FT.DROPINDEX i", "FT.CREATE real SKIPINITIALSCAN SCHEMA t TEXT", "HSET c t one");
        Assert.AreEqual(("(error) i: no such index", "[1, c]"), (_client.Find("one"), _client.Ask("FT.SEARCH real one NOCONTENT")));
        _client.Do("FT.DROPINDEX real DD");
        Assert.AreEqual(("[]", "2"), (_client.Ask("FT._LIST"), _client.Ask("DBSIZE")));
    }

    [TestMethod]
    public void Flush_OfDatabaseZero_DropsIndexes_AndASwapRebuildsThem()
    {
        _client.Do("FT.CREATE i SCHEMA t TAG", "HSET zero t x", "FT.INFO i", "SELECT 1", "FLUSHDB", "HSET one t x");
        Assert.AreEqual(("zero", "(error) ERR Cannot create index on db != 0"), (_client.Find("*"), _client.Ask("FT.CREATE j SCHEMA t TAG")));
        _client.Do("SWAPDB 0 1");
        Assert.AreEqual("one", _client.Find("*"));
        _client.Do("FLUSHALL", "SELECT 0");
        Assert.AreEqual(("[]", "OK", ""), (_client.Ask("FT._LIST"), _client.Ask("FT.CREATE i SCHEMA t TAG"), _client.Find("*")));
    }

    [TestMethod]
    public void AclPatterns_LimitResultsCountsAndCursors()
    {
        _client.Do("FT.CREATE i SCHEMA t TAG", "HSET mine:1 t x", "HSET mine:2 t x", "HSET theirs t x", "ACL SETUSER guest on nopass %R~mine:* %W~theirs +@all");
        string cursor = SearchModel.Call(_client, "FT.AGGREGATE", "i", "*", "WITHCURSOR", "COUNT", "1").Items![1].Text!;
        _client.Do("AUTH guest any");
        Assert.AreEqual(("mine:1 mine:2", "[2]"), (_client.Find("*"), _client.Ask("FT.SEARCH i @t:{x} LIMIT 0 0")));
        Assert.AreEqual("[1, [n, 2]]", _client.Ask("FT.AGGREGATE i * GROUPBY 0 REDUCE COUNT 0 AS n"));
        Assert.StartsWith("(error) Cursor not found", _client.Ask($"FT.CURSOR READ i {cursor}"));
        string[] refused =
        [
            "FT.TAGVALS i t", "FT.SPELLCHECK i x", "FT.DROPINDEX i", "FT.PROFILE i SEARCH QUERY *", "FT.ALTER i SCHEMA ADD u TAG", "FT.CREATE j SCHEMA t TAG",
            "FT.CREATE j PREFIX 1 mine: TEMPORARY 1 SCHEMA t TAG", "FT.DROPINDEX own DD",
        ];
        _client.Do("FT.CREATE own PREFIX 1 mine: SCHEMA t TAG");
        Array.ForEach(refused, command => Assert.StartsWith("(error) NOPERM", _client.Ask(command), command));

        _client.Do("ACL SETUSER elsewhere on nopass ~* db=1 +@all", "AUTH elsewhere any", "SELECT 1");
        Assert.AreEqual("[0]", _client.Ask("FT.SEARCH i *"));
    }

    [TestMethod]
    public void Cursor_AndLargeDocuments_CrossPages()
    {
        const int Count = 300;
        _client.Do(["FT.CREATE i SCHEMA n NUMERIC", .. Enumerable.Range(0, Count).Select(n => $"HSET k{n} n {n} pad {new string('x', n == 7 ? 5_000_000 : 3000)}")]);
        List<long> numbers = [];
        for (RespValue page = SearchModel.Call(_client, "FT.AGGREGATE i * LOAD * WITHCURSOR COUNT 70".Split(' ')); ; page = SearchModel.Call(_client, "FT.CURSOR", "READ", "i", page.Items[1].Text!))
        {
            numbers.AddRange(page.Items![0].Items!.Skip(1).Select(row => row.Items![3].Bytes.Length >= 3000 ? row.Items[1].Number : -1));
            if (page.Items[1].Number == 0)
            {
                break;
            }
        }

        CollectionAssert.AreEquivalent(Enumerable.Range(0, Count).Select(n => (long)n).ToList(), numbers);
        string cursor = SearchModel.Call(_client, "FT.AGGREGATE i * WITHCURSOR COUNT 1".Split(' ')).Items![1].Text!;
        Assert.AreEqual(("OK", "(error) Cursor does not exist"), (_client.Ask($"FT.CURSOR DEL i {cursor}"), _client.Ask($"FT.CURSOR DEL i {cursor}")));
    }

    [TestMethod]
    public void Options_OfTheIndex_TakeEffect()
    {
        _client.Do(
            "FT.CREATE i LANGUAGE_FIELD lang SCORE_FIELD score PAYLOAD_FIELD pay STOPWORDS 1 Haus NOOFFSETS SCHEMA t TEXT n NUMERIC NOINDEX",
            "HSET a t \"the Haus Katzen\" lang german score 0.25 pay load n 1", "HSET b t the n 2", "FT.DICTADD names katzin");
        Assert.AreEqual(("a", "", ""), (_client.Find("katze", "LANGUAGE german"), _client.Find("haus"), _client.Find("the @n:[1 2]")));
        Assert.AreEqual("[2, b, 1, (nil), a, 0.25, load]", _client.Ask("FT.SEARCH i the SCORER DOCSCORE WITHSCORES WITHPAYLOADS NOCONTENT"));
        Assert.Contains("NOOFFSETS", _client.Find("\"the katzen\""));
        Assert.AreEqual("[[TERM, katzan, [[0.5, katzen], [0, katzin]]]]", _client.Ask("FT.SPELLCHECK i katzan TERMS INCLUDE names"));
        Assert.AreEqual(("OK", "[[MINPREFIX, 1]]", "a"), (_client.Ask("FT.CONFIG SET MINPREFIX 1"), _client.Ask("FT.CONFIG GET minprefix"), _client.Find("k*")));
    }

    [TestMethod]
    [TestCategory(Tier.Integration)]
    public async Task TemporaryIndex_IsDropped_WithItsDocuments()
    {
        _client.Do("HSET p:1 t x", "HSET other t x", "FT.CREATE i PREFIX 1 p: TEMPORARY 1 SCHEMA t TAG");
        await Eventually.HoldsAsync("it is dropped", () => _client.Ask("FT._LIST") == "[]");
        Assert.AreEqual("[other]", _client.Ask("KEYS *"));
    }

    [TestMethod]
    public void SlowQuery_Fails_InsteadOfReturningAPart()
    {
        _client.Do(["FT.CREATE i SCHEMA t TAG", .. Enumerable.Range(0, 20).Select(n => $"HSET k{n} t {string.Join(',', Enumerable.Range(0, 100))}")]);
        Assert.AreEqual(
            "(error) ERR Timeout limit was reached",
            _client.Ask("FT.AGGREGATE i * APPLY split(@t) AS a GROUPBY 6 @a @a @a @a @a @a TIMEOUT 20"));
    }
}
