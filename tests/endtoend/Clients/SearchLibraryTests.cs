using System.Runtime.InteropServices;
using Marekvs.Testing;
using Marekvs.Testing.Processes;
using NRedisStack;
using NRedisStack.RedisStackCommands;
using NRedisStack.Search;
using NRedisStack.Search.Aggregation;
using NRedisStack.Search.Literals.Enums;
using Redis.OM;
using Redis.OM.Modeling;
using Redis.OM.Searching;
using StackExchange.Redis;
using static NRedisStack.Search.Schema.VectorField;

namespace Marekvs.EndToEnd.Clients;

/// <summary>Libraries for JSON, search and vectors, against one node and against four that each hold half of the data.</summary>
[TestClass]
[TestCategory(Tier.Extended)]
public sealed class SearchLibraryTests
{
    private static readonly Lazy<Task<NodeScripts>> s_scripts = new(() => NodeScripts.InstallAsync("search"));
    private static readonly Lazy<Task<ProcessCluster>> s_cluster = new(StartShardedAsync);
    private static readonly TemporaryDirectory s_data = new();
    private static readonly Lazy<Task<NodeProcess>> s_node = new(() => NodeProcess.StartAsync(new NodeSettings { DataDirectory = s_data.Path }));

    [ClassCleanup]
    public static async Task StopAsync()
    {
        if (s_scripts is { IsValueCreated: true, Value.IsCompletedSuccessfully: true })
        {
            (await s_scripts.Value).Dispose();
        }

        if (s_cluster.IsValueCreated)
        {
            (await s_cluster.Value).Dispose();
        }

        if (s_node.IsValueCreated)
        {
            (await s_node.Value).Dispose();
        }

        s_data.Dispose();
    }

    [TestMethod]
    [DataRow("langchain.mjs", 1)]
    [DataRow("langchain.mjs", 4)]
    [DataRow("redis-om.mjs", 1)]
    [DataRow("redis-om.mjs", 4)]
    public async Task NodeLibrary_FindsItsDocuments(string program, int nodes) =>
        await (await s_scripts.Value).AssertAsync(program, $"{(await NodeAsync(nodes)).Resp}");

    [TestMethod]
    [DataRow(1)]
    [DataRow(4)]
    public async Task RedisVL_FindsItsDocuments(int nodes) =>
        await PythonScripts.AssertWithAsync(Prerequisites.PythonWithRedisVL, "vector_library.py", $"{(await NodeAsync(nodes)).Resp}");

    [TestMethod]
    [DataRow(1, RedisProtocol.Resp2)]
    [DataRow(1, RedisProtocol.Resp3)]
    [DataRow(4, RedisProtocol.Resp3)]
    public async Task NRedisStack_FindsItsDocuments(int nodes, RedisProtocol protocol)
    {
        await using ConnectionMultiplexer client = await ConnectAsync(nodes, protocol);
        (JsonCommands json, SearchCommands search) = (client.GetDatabase().JSON(), client.GetDatabase().FT());
        Schema schema = new Schema()
            .AddTextField(new FieldName("$.title", "title"))
            .AddTagField(new FieldName("$.tags[*]", "tags"))
            .AddNumericField(new FieldName("$.price", "price"), sortable: true)
            .AddHnswVectorField(new FieldName("$.shape", "shape"), VectorType.FLOAT32, 2, VectorDistanceMetric.EuclideanDistance);
        Assert.IsTrue(search.Create("tools", new FTCreateParams().On(IndexDataType.JSON).Prefix("tool:"), schema));
        for (int i = 0; i < 20; i++)
        {
            string[] tags = ["steel", i % 2 == 0 ? "even" : "odd"];
            int[] shape = [i, 0];
            Assert.IsTrue(json.Set($"tool:{i}", "$", new { title = i < 3 ? "heavy hammers" : "light saw", tags, price = i, shape, shelf = i % 4 }));
        }

        Assert.AreEqual(101, json.NumIncrby("tool:1", "$.price", 100)[0]);
        Assert.AreEqual(3, json.ArrAppend("tool:2", "$.tags", "on sale")[0]);
        Assert.AreEqual(1, json.Del("tool:19"));
        Assert.AreEqual("light saw", json.Get<string>("tool:5", "$.title"));

        string find(Query query) => string.Join(' ', search.Search("tools", query).Documents.Select(document => document.Id[5..]));
        Assert.AreEqual(19, search.Info("tools").NumDocs);
        Assert.IsTrue(search.Info("tools").Attributes[2].ContainsKey("SORTABLE"));
        Assert.AreEqual("1 2 0", find(new Query("hammer").SetSortBy("price", ascending: false)));
        Assert.AreEqual("2", find(new Query(@"@tags:{on\ sale}").SetNoContent().SetWithScores()));
        Assert.AreEqual("6 8", find(new Query("@tags:{even} @price:[(2 $top]").AddParam("top", 10).SetSortBy("price").Limit(1, 2)));
        byte[] point = MemoryMarshal.AsBytes<float>([7.9f, 0]).ToArray();
        Assert.AreEqual("7 9", find(new Query("@tags:{odd}=>[KNN 2 @shape $point AS away]").AddParam("point", point).SetSortBy("away")));

        AggregationResult totals = search.Aggregate("tools", new AggregationRequest("*").Load(new FieldName("$.shelf", "shelf"))
            .GroupBy("@shelf", Reducers.Sum("@price").As("total")).SortBy(SortedField.Desc("@total")));
        Assert.AreEqual((1L, 145L), (totals.GetRow(0).GetLong("shelf"), totals.GetRow(0).GetLong("total")));
        Assert.HasCount(19, search.AggregateEnumerable("tools", new AggregationRequest("*").Load(new FieldName("@price")).Cursor(4)).ToList());

        Assert.IsTrue(search.AliasAdd("shop", "tools"));
        Assert.AreEqual(16, search.Search("shop", new Query("saw")).TotalResults);
        Assert.Contains("on sale", search.TagVals("tools", "tags").Select(tag => $"{tag}"));
        Assert.Contains("light", search.SpellCheck("tools", "ligt")["ligt"].Keys);
        Assert.Contains("hammer", search.Explain("tools", "hammer"));
        Assert.AreEqual(3, search.ProfileOnSearch("tools", new Query("hammer")).Item1.TotalResults);
        Assert.IsTrue(search.SynUpdate("tools", "striking", skipInitialScan: false, "hammers", "mallets"));
        Assert.AreEqual("striking", search.SynDump("tools")["mallets"].Single());
        Assert.AreEqual(1, search.SugAdd("names", "hammer", 2));
        Assert.AreEqual("hammer", search.SugGetWithScores("names", "hem", fuzzy: true).Single().Item1);

        Assert.IsTrue(search.DropIndex("tools", dd: true));
        Assert.DoesNotContain("tools", search._List().Select(name => $"{name}"));
        Assert.IsFalse(client.GetDatabase().KeyExists("tool:0"));
    }

    [TestMethod]
    [DataRow(1)]
    [DataRow(4)]
    public async Task RedisOM_FindsItsDocuments(int nodes)
    {
        // This version parses only RESP2.
        await using ConnectionMultiplexer client = await ConnectAsync(nodes, RedisProtocol.Resp2);
        var provider = new RedisConnectionProvider(client);
        Assert.IsFalse(provider.Connection.DropIndex(typeof(Hut)));
        Assert.IsTrue(provider.Connection.CreateIndex(typeof(Hut)));
        Assert.IsFalse(provider.Connection.CreateIndex(typeof(Hut)));
        IRedisCollection<Hut> huts = provider.RedisCollection<Hut>();
        huts.Insert(new Hut { Name = "Lake-side hut", About = "Quiet evenings", Height = 900, Sports = ["rowing"], Place = new(7, 46) });
        huts.Insert(new Hut { Name = "Ridge", About = "Climbers start early", Height = 3100, Sports = ["climbing"], Place = new(8, 46) });
        huts.Insert(new Hut { Name = "Pass", About = "A quiet start", Height = 2400, Sports = ["climbing", "skiing"], Place = new(9, 46) });

        static string names(IRedisCollection<Hut> found) => string.Join(", ", found.OrderBy(hut => hut.Height).ToList().Select(hut => hut.Name));
        Assert.AreEqual("3", provider.Connection.GetIndexInfo(typeof(Hut))!.NumDocs);
        Assert.AreEqual("Lake-side hut", names(huts.Where(hut => hut.Name == "Lake-side hut")));
        Assert.AreEqual("Pass, Ridge", names(huts.Where(hut => hut.About == "start")));
        Assert.AreEqual("Pass", names(huts.Where(hut => hut.Sports.Contains("climbing") && hut.Height < 3000)));
        Assert.AreEqual("Lake-side hut, Pass", names(huts.Where(hut => hut.Name != "Ridge")));
        Assert.AreEqual("Ridge", names(huts.GeoFilter(hut => hut.Place, 8.1, 46, 20, GeoLocDistanceUnit.Kilometers)));
        Assert.AreEqual(6400, provider.AggregationSet<Hut>().Sum(row => row.RecordShell!.Height));
        Assert.HasCount(3, provider.AggregationSet<Hut>(chunkSize: 2).Apply(row => row.RecordShell!.Height / 100, "hundreds").ToList());

        // An update is a script of JSON commands.
        Hut ridge = huts.First(hut => hut.Name == "Ridge");
        ridge.Height = 100;
        ridge.Sports.Add("skiing");
        huts.Update(ridge);
        Assert.AreEqual("Ridge, Pass", names(huts.Where(hut => hut.Sports.Contains("skiing"))));
        huts.Delete(ridge);
        Assert.AreEqual(2, await huts.CountAsync());
        Assert.IsTrue(provider.Connection.DropIndexAndAssociatedRecords(typeof(Hut)));
    }

    private static async Task<ProcessCluster> StartShardedAsync()
    {
        ProcessCluster cluster = await ProcessCluster.StartAsync(4, settings: new(ProcessCluster.Partial) { ["MAREKVS_PORT_STANDALONE"] = "auto" }, isPatient: true);
        await cluster.WaitForOwnersAsync();
        return cluster;
    }

    /// <summary>The node alone, or one of the cluster. Each serves all tests, whose keys have names of their own.</summary>
    private static async Task<NodeProcess> NodeAsync(int count) => count == 1 ? await s_node.Value : (await s_cluster.Value).Nodes[^1];

    private static async Task<ConnectionMultiplexer> ConnectAsync(int nodes, RedisProtocol protocol)
    {
        // On the usual port this client would send each command to another node.
        NodeProcess node = await NodeAsync(nodes);
        ConfigurationOptions options = StackExchangeOptions.For(nodes == 1 ? node.Resp : node.Standalone);
        options.Protocol = protocol;
        return await ConnectionMultiplexer.ConnectAsync(options);
    }

    [Document(StorageType = StorageType.Json, Prefixes = ["cabin"])]
    public sealed class Hut
    {
        [RedisIdField]
        public string? Id { get; set; }

        [Indexed]
        public string Name { get; set; } = "";

        [Searchable]
        public string About { get; set; } = "";

        [Indexed(Sortable = true)]
        public int Height { get; set; }

        [Indexed]
        public List<string> Sports { get; set; } = [];

        [Indexed]
        public GeoLoc? Place { get; set; }
    }
}
