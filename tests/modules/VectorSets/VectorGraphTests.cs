using System.Text;
using Marekvs.Abstractions.Hosting;
using Marekvs.Abstractions.Records;
using Marekvs.Modules.VectorSets.Graphs;
using Marekvs.Storage.Engine;
using Marekvs.Testing;

namespace Marekvs.Modules.Tests.VectorSets;

/// <summary>The graph follows its key. A search whose beam holds every node must equal a scan, whatever is still pending.</summary>
[TestClass]
[TestCategory(Tier.Integration)]
public sealed class VectorGraphTests
{
    private const string Nodes = "hnsw-max-node-uid";
    private const string Everything = "COUNT 2000 EF 2000 WITHSCORES";

    private readonly Random _random = new(1);

    [TestMethod]
    [DataRow(false)]
    [DataRow(true)]
    public async Task RandomWrites_ThroughCrashes_AreFoundAtOnce_InTheSameGraph(bool isSmall)
    {
        await using var node = new VectorNode(isSmall ? new RunnerSettings(MemoryMax: 512 * 1024, ResidentElementsMax: 100) : new RunnerSettings());
        node.Fill("k", 700, _random);
        await node.IndexAsync();
        long graph = node.Info("k", "vset-uid");
        int searchesOfTheGraph = 0;
        for (int step = 0; step < 60; step++)
        {
            for (int i = 0; i < 10; i++)
            {
                node.Run(NextWrite());
            }

            await (_random.Next(8) switch
            {
                0 => node.CrashAsync(),
                1 => node.Runner.Keyspace.CheckpointAsync(),
                2 => node.Runner.Keyspace.ReloadAsync(),
                < 5 => node.IndexAsync(),
                _ => Task.CompletedTask,
            });
            searchesOfTheGraph += node.Info("k", Nodes) > 0 ? 1 : 0;
            AssertExact(node, "k", step % 2 == 0 ? Everything : $"{Everything} FILTER '.n % 3 == 0'");
        }

        await AssertIndexedAsync(node, "k");
        Assert.AreEqual(graph, node.Info("k", "vset-uid"));
        Assert.IsGreaterThan(30, searchesOfTheGraph);
    }

    [TestMethod]
    public async Task TransactionsAndScripts_FindTheirOwnWrites()
    {
        await using var node = new VectorNode(new RunnerSettings());
        node.Fill("k", 600, _random);
        await AssertIndexedAsync(node, "k");
        string vector = VectorNode.Values(_random);
        string transact(params string[] lines) => node.Runner.Connection.RunTransaction(lines.Select(line => line.Split(' ')));
        Assert.AreEqual(Resp.Array(Resp.Integer(1), Resp.Bulks("new")), transact($"VADD k {vector} new", $"VSIM k {vector} COUNT 1"));
        await node.IndexAsync();
        Assert.DoesNotContain("new", node.Run($"EVAL \"redis.call('VREM', 'k', 'new') return redis.call('VSIM', 'k', unpack(ARGV))\" 1 k {vector}"));

        node.Fill("other", 600, _random);
        await node.IndexAsync();
        string expected = node.Run($"VSIM other {vector} TRUTH");
        Assert.EndsWith(expected, transact("COPY other k REPLACE", $"VSIM k {vector} EF 2000"));
    }

    [TestMethod]
    [DataRow(null)]
    [DataRow(100)]
    public async Task WholeKeyCommands_MoveOrDropTheGraph(int? largeKeyRecords)
    {
        await using var node = new VectorNode(new RunnerSettings { LargeKeyRecords = largeKeyRecords });
        node.Fill("a", 520, _random);
        node.Fill("b", 540, _random, "BIN EF 30");
        await node.IndexAsync();
        Assert.AreEqual(Resp.Ok, node.Run("RENAME a b"));
        AssertExact(node, "b", Everything);
        await AssertIndexedAsync(node, "b");
        Assert.AreEqual(1, CountGraphs(node));

        Assert.AreEqual(Resp.Integer(1), node.Run("COPY b c DB 1"));
        node.Run("PEXPIRE b 10");
        node.Runner.Advance(2000);
        await node.Runner.Keyspace.TickAsync();
        node.Runner.Connection.Database = 1;
        await AssertIndexedAsync(node, "c");
        Assert.AreEqual(1, CountGraphs(node));

        node.Run("COPY c d");
        await node.IndexAsync();
        node.Run("SET d text");
        node.Run("FLUSHALL");
        await node.IndexAsync();
        await node.Runner.Keyspace.CheckpointAsync();
        Assert.IsEmpty(node.Index.Scan([(byte)'g'], [(byte)'i']));
    }

    [TestMethod]
    public async Task Search_WithTheDefaultBeam_HasHighRecall_AndFilterEfBoundsItsWork()
    {
        await using var node = new VectorNode(new RunnerSettings());
        node.Fill("k", 1500, _random, "EF 40");
        await AssertIndexedAsync(node, "k");
        string[] queries = [.. Enumerable.Range(0, 20).Select(_ => $"VSIM k {VectorNode.Values(_random)}")];
        Assert.IsGreaterThan(0.98, queries.Average(query => RespReading.Strings(node.Run(query)).Intersect(RespReading.Strings(node.Run($"{query} TRUTH"))).Count() / 10.0));
        Assert.HasCount(10, RespReading.Strings(node.Run($"{queries[0]} FILTER .n<15 FILTER-EF 1500")));
        Assert.IsLessThan(10, RespReading.Strings(node.Run($"{queries[0]} FILTER .n<15 FILTER-EF 50")).Count);
        Assert.Contains("e7", RespReading.Leaves(node.Run($"VLINKS k {RespReading.Leaves(node.Run("VLINKS k e7"))[^1]}")));
    }

    [TestMethod]
    public async Task SubscriberOfAKind_GetsItsChangedElements_AndNoOtherKeys()
    {
        var probe = new Probe();
        await using var node = new VectorNode(new RunnerSettings(), probe);
        async Task<string> noticesOf(params string[] lines)
        {
            probe.Notices.Clear();
            Array.ForEach(lines, line => node.Run(line));
            await node.Runner.Keyspace.TickAsync();
            return string.Join(' ', probe.Notices);
        }

        Assert.AreEqual("{k}:*", await noticesOf("VADD {k} VALUES 1 1 a"));
        Assert.AreEqual("", await noticesOf("SET {k}s 1", "SADD {k}set a", "DEL {k}set", "HSET hash a 1"));
        Assert.AreEqual("{k}:a,b", await noticesOf("VADD {k} VALUES 1 1 b", "VREM {k} a", "VADD {k} VALUES 1 2 b"));
        Assert.AreEqual("{k}:", await noticesOf("EXPIRE {k} 100"));
        Assert.AreEqual("{k}:*", await noticesOf("VADD {k} VALUES 1 1 c", "DEL {k}"));
    }

    private static int CountGraphs(VectorNode node) => node.Index.Scan([(byte)'h'], [(byte)'i']).Count();

    private async Task AssertIndexedAsync(VectorNode node, string key)
    {
        await node.IndexAsync();
        Assert.AreEqual(node.Info(key, "size"), node.Info(key, Nodes));
        AssertExact(node, key, Everything);
    }

    private void AssertExact(VectorNode node, string key, string options)
    {
        string search = $"VSIM {key} {VectorNode.Values(_random)} {options}";
        string expected = node.Run($"{search} TRUTH");
        Assert.IsGreaterThan(100, RespReading.Strings(expected).Count);
        Assert.AreEqual(expected, node.Run(search));
    }

    private string NextWrite() => _random.Next(4) switch
    {
        0 => $"VREM k e{_random.Next(900)}",
        1 => $"VSETATTR k e{_random.Next(900)} '{{\"n\":{_random.Next(9)}}}'",
        _ => $"VADD k {VectorNode.Values(_random)} e{_random.Next(900)} EF 30",
    };

    private sealed class Probe : IChangeSubscriber
    {
        public string Name => "probe";

        public RecordKind? FollowedKind { get; } = new VectorIndexer(new ModuleServices(), new ModuleServices()).FollowedKind;

        public List<string> Notices { get; } = [];

        public ValueTask OnChangesAsync(IChangeBatch batch, CancellationToken stopping)
        {
            Notices.AddRange(batch.Keys.Select(key =>
                $"{Encoding.ASCII.GetString(key.Name)}:{string.Join(',', key.Elements?.Select(name => Encoding.ASCII.GetString(name)).Order(StringComparer.Ordinal).ToArray() ?? ["*"])}"));
            return default;
        }
    }
}
