using Marekvs.Host.Tests.Startup;
using Marekvs.Testing;

namespace Marekvs.Host.Tests.Search;

/// <summary>Queries whose matches, sorts or groups exceed the working memory.</summary>
[TestClass]
public sealed class SearchSpillTests
{
    private const int Documents = 3000;

    [TestMethod]
    [TestCategory(Tier.Integration)]
    public async Task Queries_WithASmallBudget_MatchThoseWithALargeOne()
    {
        await using TestNode node = await SearchClient.StartAsync();
        using RedisConnection client = Fill(node);
        string[] queries =
        [
            "FT.SEARCH i * SORTBY group DESC LIMIT 2900 20",
            "FT.SEARCH i '@tags:{tag*} -@n:[5 9]' NOCONTENT LIMIT 2980 20",
            "FT.SEARCH i '@n:[3 inf]=>[KNN 5 @v $v]' NOCONTENT PARAMS 2 v 0070 DIALECT 2",
            "FT.AGGREGATE i * LOAD * SORTBY 1 @group LIMIT 2500 20",
            "FT.AGGREGATE i * GROUPBY 1 @group REDUCE COUNT 0 REDUCE TOLIST 1 @n REDUCE FIRST_VALUE 1 @n REDUCE QUANTILE 2 @n 0.5 REDUCE COUNT_DISTINCT 1 @n",
            "FT.AGGREGATE i * LOAD 1 tags APPLY split(@tags) AS t GROUPBY 1 @t REDUCE SUM 1 @n AS s SORTBY 2 @s DESC MAX 30",
            "FT.AGGREGATE i * LOAD 1 tags APPLY @n%2 AS odd GROUPBY 1 @odd REDUCE TOLIST 1 @n REDUCE TOLIST 1 @tags SORTBY 2 @odd DESC MAX 1",
            "FT.AGGREGATE i * GROUPBY 0 REDUCE TOLIST 1 @n AS all GROUPBY 1 @all REDUCE COUNT 0 LIMIT 2990 20",
            "FT.AGGREGATE i * GROUPBY 0 REDUCE RANDOM_SAMPLE 2 @n 1000 AS some GROUPBY 1 @some GROUPBY 0 REDUCE COUNT 0",
            "FT.HYBRID i SEARCH '@n:[0 2000]' VSIM @v 0070 KNN 2 K 2000 COMBINE RRF 2 WINDOW 2500 LOAD 2 @n @__score LIMIT 1500 20",
        ];
        string[] expected = Array.ConvertAll(queries, query => client.Ask(query));

        Assert.AreEqual(Testing.Resp.Ok, client.Run("CONFIG SET maxmemory 2mb"));

        foreach ((string query, string reply) in queries.Zip(expected))
        {
            Assert.StartsWith("[", reply, query);
            Assert.AreEqual(reply.Split("execution_time")[0], client.Ask(query).Split("execution_time")[0], query);
        }

        Assert.AreEqual(
            "[1, [a, 299, b, 3000, c, 701, d, 2699, e, 0]]",
            client.Ask("FT.AGGREGATE i * LOAD 1 none GROUPBY 0 REDUCE QUANTILE 2 @n 0.1 AS a REDUCE COUNT_DISTINCT 1 @n AS b " +
                "REDUCE COUNT_DISTINCT 1 @group AS c REDUCE QUANTILE 2 @n 0.9 AS d REDUCE COUNT_DISTINCT 1 @none AS e"));
    }

    /// <summary>The filter's matches take two batches, and the nearest documents are in both.</summary>
    [TestMethod]
    [TestCategory(Tier.Integration)]
    [DataRow("FLAT 6")]
    [DataRow("HNSW 10 M 4 EF_CONSTRUCTION 20")]
    public async Task VectorQueries_WithASmallBudget_MatchThoseWithALargeOne(string algorithm)
    {
        await using TestNode node = await SearchClient.StartAsync();
        using RedisConnection client = node.Connect();
        client.Run("FT.CONFIG SET TIMEOUT 0");
        client.Run($"FT.CREATE i ON JSON SCHEMA $.n AS n NUMERIC $.v AS v VECTOR {algorithm} TYPE FLOAT32 DIM 1 DISTANCE_METRIC L2");
        for (int n = 0; n < 10_000; n++)
        {
            client.Run($$"""JSON.SET d{{n}} $ '{"n":{{n}},"v":[{{n * 3001 % 10_000}}]}'""");
        }

        string[] queries =
        [
            "FT.SEARCH i '@n:[3 inf]=>[KNN 20 @v $v AS d]' RETURN 1 d LIMIT 0 20 PARAMS 2 v 0000 DIALECT 2",
            "FT.SEARCH i '@v:[VECTOR_RANGE 16000000 $v]=>{$YIELD_DISTANCE_AS: d; $EPSILON: 10} | @n:[2 3]' RETURN 1 d SORTBY d LIMIT 3995 20 PARAMS 2 v 0000 DIALECT 2",
        ];
        string[] expected = Array.ConvertAll(queries, query => client.Ask(query));
        Assert.StartsWith("[20, ", expected[0]);
        Assert.StartsWith("[4003, ", expected[1]);

        Assert.AreEqual(Testing.Resp.Ok, client.Run("CONFIG SET maxmemory 2mb"));

        CollectionAssert.AreEqual(expected, Array.ConvertAll(queries, query => client.Ask(query)));
    }

    [TestMethod]
    [OSCondition(OperatingSystems.Linux)]
    public async Task ScratchFiles_AreClosed_WithTheirCursorOrAfterAnError()
    {
        using var directory = new TemporaryDirectory();
        await using TestNode node = await SearchClient.StartAsync(("MAREKVS_DATA_DIR", directory.Path));
        using RedisConnection client = Fill(node);
        Assert.AreEqual(Testing.Resp.Ok, client.Run("CONFIG SET maxmemory 2mb"));
        int openFiles() => new DirectoryInfo("/proc/self/fd").GetFileSystemInfos().Count(
            link => link.LinkTarget is { } path && path.StartsWith(directory.Path, StringComparison.Ordinal) && path.Contains("scratch-", StringComparison.Ordinal));

        string cursor = client.Ask($"FT.AGGREGATE i * LOAD * SORTBY 1 @n MAX {Documents} WITHCURSOR COUNT 1").Split(' ')[^1].TrimEnd(']');
        Assert.AreEqual(1, openFiles());
        Assert.AreEqual(Testing.Resp.Ok, client.Run($"FT.CURSOR DEL i {cursor}"));
        await Eventually.HoldsAsync("the cursor's file is closed", () => openFiles() == 0);

        Assert.StartsWith("-", client.Run("FT.AGGREGATE i * LOAD * GROUPBY 1 @tags APPLY @tags+1 AS x"));
        Assert.AreEqual(0, openFiles());
    }

    private static RedisConnection Fill(TestNode node)
    {
        RedisConnection client = node.Connect();
        client.Run("FT.CONFIG SET TIMEOUT 0");
        client.Run("FT.CREATE i SCHEMA n NUMERIC group NUMERIC tags TAG v VECTOR FLAT 6 TYPE FLOAT32 DIM 1 DISTANCE_METRIC L2");
        for (int n = 0; n < Documents; n++)
        {
            client.Run($"HSET d{n} n {n} group {n % 701} v {n:D4} tags {string.Join(',', Enumerable.Range(n % 500, 6).Select(static tag => $"tag{tag}"))}");
        }

        return client;
    }
}
