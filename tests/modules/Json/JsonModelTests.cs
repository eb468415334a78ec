using System.Text.Json.Nodes;
using Marekvs.Testing;
using Model = System.Text.Json.Nodes.JsonNode;
using Position = Marekvs.Modules.Json.Documents.Position;

namespace Marekvs.Modules.Tests.Json;

/// <summary>Random writes, compared with a document in memory. Values are packed and split, resident and on disk.</summary>
[TestClass]
public sealed class JsonModelTests
{
    [TestMethod]
    [TestCategory(Tier.Integration)]
    [DataRow(1, false)]
    [DataRow(2, true)]
    [DataRow(3, true, false)]
    public async Task RandomWrites_MatchTheModel(int seed, bool isSmall, bool crashes = true)
    {
        var random = new Random(seed);
        await using KeyspaceRunner runner = ModuleSet.Open(
            isSmall ? new RunnerSettings(MemoryMax: 1024 * 1024, ResidentElementsMax: 8) { RangeTombstoneElements = 4 } : new RunnerSettings());
        await using BacklogReplica? replica = crashes ? null : new BacklogReplica(runner.Keyspace, ModuleSet.Create());
        var root = new JsonObject();
        runner.Run("JSON.SET k $ {}");
        for (int step = 0; step < 500; step++)
        {
            (Model node, string path) = Pick(random, root);
            (string[] command, string reply) = node is JsonArray array ? Change(random, array, path) : Change(random, node.AsObject(), path);
            string shown = $"step {step}: {command[0]} {command[2]}";
            Assert.AreEqual(reply, runner.Connection.RunArguments(command), shown);
            if (random.Next(10) == 0)
            {
                await CollectGarbageAsync(runner);
                await (random.Next(5) == 0 && crashes ? runner.CrashAsync() : runner.Keyspace.ReloadAsync());
            }

            if (replica is not null)
            {
                await replica.CatchUpAsync();
                Assert.AreEqual(Resp.Bulk(root.ToJsonString()), replica.Runner.Run("JSON.GET k"), shown);
            }

            string length = node is JsonArray ? "JSON.ARRLEN" : "JSON.OBJLEN";
            Assert.AreEqual(Resp.Integer((node as JsonArray)?.Count ?? node.AsObject().Count), runner.Run($"{length} k {path}"), shown);
            Assert.AreEqual(Resp.Bulk(root.ToJsonString()), runner.Run("JSON.GET k"), shown);
        }

        string dump = runner.Run("DUMP k").Split("\r\n", 2)[1][..^2];
        Assert.AreEqual(Resp.Ok, runner.Connection.RunArguments("RESTORE", "restored", "0", dump));
        Assert.AreEqual(Resp.Integer(1), runner.Run("COPY k copy"));
        Assert.AreEqual(Resp.Bulks(root.ToJsonString(), root.ToJsonString()), runner.Run("JSON.MGET restored copy ."));

        // The size counts every record of the key.
        runner.Run("JSON.CLEAR k");
        Assert.AreEqual(Resp.Integer(5), runner.Run("JSON.DEBUG MEMORY k"));
    }

    [TestMethod]
    [DataRow(100, false)]
    [DataRow(100, true)]
    [DataRow(20_000, false)]
    public async Task LargeDocument_ThatReplacesAnother_IsWhole_AndKeepsTheExpiry(int elements, bool expires)
    {
        await using KeyspaceRunner runner = ModuleSet.Open(new RunnerSettings(MemoryMax: 1024 * 1024));
        string document(char letter) => $"[{string.Join(',', Enumerable.Repeat($"\"{new string(letter, 20_000 / elements)}\"", elements))}]";
        runner.Connection.RunArguments("JSON.SET", "k", "$", document('a'));
        long bytes = StoredBytes(runner);
        runner.Run(expires ? "EXPIRE k 100" : "PERSIST k");
        Assert.AreEqual(Resp.Ok, runner.Connection.RunArguments("JSON.SET", "k", "$", document('b')));
        await runner.CrashAsync();
        Assert.AreEqual(Resp.Bulk(document('b')), runner.Run("JSON.GET k"));
        Assert.AreEqual((bytes, Resp.Integer(expires ? 100 : -1)), (StoredBytes(runner), runner.Run("TTL k")));
    }

    [TestMethod]
    public async Task OneFieldOfAMegabyte_CostsThatFieldInTheJournal()
    {
        await using KeyspaceRunner runner = ModuleSet.Open(new RunnerSettings(SegmentBytes: 8 * 1024 * 1024));
        string item = $"{{\"n\":1,\"text\":\"{new string('x', 1000)}\"}}";
        runner.Connection.RunArguments("JSON.SET", "k", "$", $"[{string.Join(',', Enumerable.Repeat(item, 1000))}]");
        long before = await JournalBytesAsync(runner);
        Assert.AreEqual(Resp.Ok, runner.Run("JSON.SET k $[500].n 2"));
        Assert.IsInRange(1, 200, await JournalBytesAsync(runner) - before);
    }

    [TestMethod]
    [DataRow("JSON.SET k o.n 2", """JSON.SET k $["o"]["n"] 2""")]
    [DataRow("JSON.NUMINCRBY k a[1] 5", """JSON.SET k $["a"][1] 6""")]
    [DataRow("JSON.DEL k o", """JSON.DEL k $["o"]""")]
    [DataRow("JSON.ARRTRIM k a 3 3", """JSON.DEL k $["a"][0:3]""")]
    [DataRow("JSON.ARRAPPEND k a 4 []", """JSON.ARRINSERT k $["a"] 4 4 []""")]
    [DataRow("JSON.CLEAR k a", """JSON.SET k $["a"] []""")]
    [DataRow("""JSON.SET k 'o["\""]' 2""", """JSON.SET k $["o"] {"n":1,"\"":2}""")]
    public async Task Replica_GetsTheChangeAlone(string command, string sent)
    {
        await using KeyspaceRunner runner = ModuleSet.Open();
        await using var replica = new BacklogReplica(runner.Keyspace, ModuleSet.Create());
        runner.Run("""JSON.SET k $ '{"a":[0,1,2,3],"o":{"n":1}}'""");
        await replica.CatchUpAsync();
        runner.Run(command);
        Assert.AreEqual(sent, Assert.ContainsSingle(await replica.CatchUpAsync()));
    }

    [TestMethod]
    [DataRow(false)]
    [DataRow(true)]
    public async Task OverriddenContent_IsCollected_AlsoIfTheNodeRestartsFirst(bool restarts)
    {
        await using KeyspaceRunner runner = ModuleSet.Open(new RunnerSettings(ScrubRecordsPerSecond: restarts ? 1000 : 0));
        runner.Run($$"""JSON.SET k $ '{"a":[1,"{{new string('x', 5000)}}",3],"b":"{{new string('y', 5000)}}","c":"kept"}'""");
        runner.Run("JSON.DEL k a[1]");
        runner.Run("JSON.SET k b 2");
        await (restarts ? runner.ReopenAsync() : Task.CompletedTask);
        Assert.IsGreaterThan(10_000, StoredBytes(runner));
        await CollectGarbageAsync(runner);
        await runner.ReopenAsync();
        Assert.IsLessThan(200, StoredBytes(runner));
        Assert.AreEqual(Resp.Bulk("""{"a":[1,3],"b":2,"c":"kept"}"""), runner.Run("JSON.GET k"));
    }

    [TestMethod]
    public void Positions_OfRandomInserts_SortBetweenTheirNeighbours()
    {
        var random = new Random(1);
        List<byte[]> positions = [Position.Initial(0), Position.Initial(1)];
        for (uint stamp = 1; stamp < 2000; stamp++)
        {
            int at = random.Next(positions.Count + 1);
            var dot = new Abstractions.Crdt.Dot(new(stamp), new((uint)random.Next(3)));
            byte[] beginning = Position.Between(positions.ElementAtOrDefault(at - 1), positions.ElementAtOrDefault(at), dot);
            positions.InsertRange(at, [Position.Of(beginning, 0), Position.Of(beginning, 1)]);
        }

        Assert.IsTrue(positions.Zip(positions.Skip(1)).All(static pair => pair.First.AsSpan().SequenceCompareTo(pair.Second) < 0));
    }

    private static long StoredBytes(KeyspaceRunner runner) => long.Parse(runner.Run("JSON.DEBUG MEMORY k").AsSpan(1..^2), provider: null);

    private static Task CollectGarbageAsync(KeyspaceRunner runner)
    {
        runner.Advance(30_000);
        return runner.Keyspace.TickAsync();
    }

    /// <summary>Segments may be preallocated, so this counts the bytes that are not zero.</summary>
    private static async Task<long> JournalBytesAsync(KeyspaceRunner runner)
    {
        long bytes = 0;
        foreach (string file in Directory.GetFiles(runner.JournalDirectory, "*", SearchOption.AllDirectories))
        {
            using var content = new MemoryStream();
            await using var stream = new FileStream(file, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete);
            await stream.CopyToAsync(content);
            bytes += content.Length - content.ToArray().AsSpan().Count((byte)0);
        }

        return bytes;
    }

    private static string Name(int number) => number == 0 ? new string('n', 40) : $"m{number}";

    private static Model? Value(Random random, int depth = 0) => random.Next(depth < 3 ? 8 : 4) switch
    {
        0 => null,
        1 or 2 => random.Next(100),
        3 => new string('s', random.Next(3) == 0 ? 9000 : 3),
        4 or 5 => new JsonArray([.. Enumerable.Range(0, random.Next(6)).Select(_ => Value(random, depth + 1))]),
        _ => new JsonObject(Enumerable.Range(0, random.Next(5)).Reverse().Select(i => KeyValuePair.Create(Name(i), Value(random, depth + 1)))),
    };

    private static string Text(Model? value) => value?.ToJsonString() ?? "null";

    private static (Model Node, string Path) Pick(Random random, Model node, string path = "")
    {
        (Model? Node, string Step)[] children = node is JsonArray array
            ? [.. array.Select(static (child, i) => (child, $"[{i}]"))]
            : [.. node.AsObject().Select(static member => (member.Value, $".{member.Key}"))];
        children = Array.FindAll(children, static child => child.Node is JsonArray or JsonObject);
        if (children.Length == 0 || random.Next(path.Length == 0 ? 10 : 2) == 0)
        {
            return (node, path.Length == 0 ? "." : path);
        }

        (Model? next, string step) = children[random.Next(children.Length)];
        return Pick(random, next!, path + step);
    }

    private static (string[] Command, string Reply) Change(Random random, JsonObject members, string path)
    {
        string name = Name(random.Next(6));
        path = $"{path.TrimEnd('.')}.{name}";
        if (random.Next(3) == 0)
        {
            return (["JSON.DEL", "k", path], Resp.Integer(members.Remove(name) ? 1 : 0));
        }

        return (["JSON.SET", "k", path, Text(members[name] = Value(random))], Resp.Ok);
    }

    private static (string[] Command, string Reply) Change(Random random, JsonArray array, string path)
    {
        int at = random.Next(array.Count);
        switch (array.Count == 0 ? 0 : random.Next(12))
        {
            case < 6:
                at = random.Next(array.Count + 1);
                array.Insert(at, Value(random));
                array.Insert(at + 1, Value(random));
                return (["JSON.ARRINSERT", "k", path, $"{at}", Text(array[at]), Text(array[at + 1])], Resp.Integer(array.Count));
            case 6 or 7:
                return (["JSON.SET", "k", $"{path}[{at}]", Text(array[at] = Value(random))], Resp.Ok);
            case 8 or 9:
                string popped = Text(array[at]);
                array.RemoveAt(at);
                return (["JSON.ARRPOP", "k", path, $"{at}"], Resp.Bulk(popped));
            case 10:
                int last = random.Next(at, array.Count);
                array.RemoveRange(last + 1, array.Count - last - 1);
                array.RemoveRange(0, at);
                return (["JSON.ARRTRIM", "k", path, $"{at}", $"{last}"], Resp.Integer(array.Count));
            default:
                array.Clear();
                return (["JSON.CLEAR", "k", path], Resp.Integer(1));
        }
    }
}
