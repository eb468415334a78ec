using System.Globalization;
using System.Text;
using Marekvs.Abstractions.Records;
using Marekvs.Cluster.Gossip.Placement;
using Marekvs.Testing;
using Marekvs.Testing.Processes;

namespace Marekvs.Cluster.Tests.Processes;

/// <summary>Five real nodes with three copies of every partition: each serves every key.</summary>
[TestClass]
[TestCategory(Tier.Extended)]
public sealed class ReadThroughTests
{
    private const int Nodes = 5;
    private const int Copies = 3;

    private static readonly TimeSpan Patience = Eventually.Patience;

    private static readonly Dictionary<string, string> Partial = new()
    {
        ["MAREKVS_PARTIAL"] = "true",
        ["MAREKVS_DROP_SECONDS"] = "1",
    };

    [TestMethod]
    [Timeout(240_000)]
    public async Task AnyNode_ServesEveryKey_OfEveryFamily()
    {
        using ProcessCluster cluster = await ProcessCluster.StartAsync(Nodes, settings: Partial, isPatient: true);
        await cluster.WaitForOwnersAsync();
        RespClient[] clients = [.. cluster.Nodes.Select(node => node.Connect())];
        await WriteAndReadEveryFamilyAsync(clients);
        await WaitForKeysElsewhereAsync(cluster, clients);
        await WatchKeysElsewhereAsync(clients);
        await ListKeysAsync(clients);
        await FetchAheadAsync(cluster.Nodes[0]);
        WorkOnJobs(clients);
        await FlushEverywhereAsync(clients);
        Array.ForEach(clients, client => client.Dispose());
    }

    private static async Task WriteAndReadEveryFamilyAsync(RespClient[] clients)
    {
        (string[] Write, string[] Read, string Expected)[] families =
        [
            (["SET", "string{0}", "v"], ["GET", "string{0}"], "v"),
            (["INCRBY", "count{0}", "7"], ["GET", "count{0}"], "7"),
            (["HSET", "hash{0}", "f", "v"], ["HGET", "hash{0}", "f"], "v"),
            (["SADD", "set{0}", "m"], ["SISMEMBER", "set{0}", "m"], "1"),
            (["ZADD", "zset{0}", "2.5", "m"], ["ZSCORE", "zset{0}", "m"], "2.5"),
            (["RPUSH", "list{0}", "v"], ["LINDEX", "list{0}", "0"], "v"),
            (["XADD", "stream{0}", "1-1", "f", "v"], ["XLEN", "stream{0}"], "1"),
            (["PFADD", "hll{0}", "v"], ["PFCOUNT", "hll{0}"], "1"),
        ];
        for (int i = 0; i < 40; i++)
        {
            (string[] write, string[] read, string expected) = families[i % families.Length];
            clients[i % Nodes].Call(With(write, i));
            foreach (RespClient client in clients)
            {
                await EventuallyAsync(
                    $"{string.Join(' ', With(read, i))} is {expected}", () => TextOf(client.Call(With(read, i))) == expected,
                    () => TextOf(client.Call(With(read, i))));
            }
        }
    }

    /// <summary>Calls that wait at a node which does not hold the key they wait for.</summary>
    private static async Task WaitForKeysElsewhereAsync(ProcessCluster cluster, RespClient[] clients)
    {
        foreach ((string key, string[] wait, string[] write) in ((string, string[], string[])[])
            [
                ("queue", ["BLPOP", "queue", "0"], ["RPUSH", "queue", "v"]),
                ("feed", ["XREAD", "BLOCK", "0", "STREAMS", "feed", "$"], ["XADD", "feed", "*", "f", "v"]),
                ("best", ["BZPOPMIN", "best", "0"], ["ZADD", "best", "1", "v"]),
            ])
        {
            int away = NodeWithout(key);
            using RespClient waiting = cluster.Nodes[away].Connect();
            waiting.Send(wait);
            await cluster.WaitForBlockedAsync(1);
            clients[OwnersOf(key)[0] - 1].Call(write);
            Assert.AreEqual(key, FirstText(waiting.Read()), string.Join(' ', wait));
        }

        await cluster.WaitAsync("only the stream is left", node =>
            ProcessCluster.Ask(node, "EXISTS", "feed") == "1" && ProcessCluster.Ask(node, "EXISTS", "queue", "best") == "0");
    }

    private static async Task WatchKeysElsewhereAsync(RespClient[] clients)
    {
        RespClient away = clients[NodeWithout("watched")];
        RespClient owner = clients[OwnersOf("watched")[0] - 1];
        away.Call("SET", "watched", "1");
        await Eventually.HoldsAsync("the owner has it", () => owner.Call("GET", "watched").TextOrNull == "1");
        away.Call("WATCH", "watched");
        owner.Call("SET", "watched", "2");
        await EventuallyAsync("the change arrives", () => clients.All(c => c == away || TextOf(c.Call("GET", "watched")) == "2"), () => "");
        away.Call("MULTI");
        away.Call("SET", "watched", "3");
        Assert.IsTrue(away.Call("EXEC").IsNull, "somebody else has changed it");
        await Eventually.HoldsAsync("the copy follows", () => away.Call("GET", "watched").TextOrNull == "2");
        away.Call("WATCH", "watched");
        away.Call("MULTI");
        away.Call("SET", "watched", "4");
        Assert.IsFalse(away.Call("EXEC").IsNull);
        await EventuallyAsync("all see it", () => clients.All(c => TextOf(c.Call("GET", "watched")) == "4"), () => "");
    }

    /// <summary>The reliable queue, whose two lists mostly have different owners.</summary>
    private static void WorkOnJobs(RespClient[] clients)
    {
        for (int i = 0; i < 20; i++)
        {
            (RespClient client, string jobs, string work) = (clients[i % Nodes], $"jobs{i}", $"work{i}");
            client.Call("RPUSH", jobs, "x");
            Assert.AreEqual("x", client.Call("BLMOVE", jobs, work, "LEFT", "RIGHT", "0").Text);
            Assert.AreEqual(1, client.Call("LLEN", work).Integer);
            Assert.AreEqual(1, client.Call("LREM", work, "1", "x").Integer);
            Assert.AreEqual(0, client.Call("EXISTS", jobs, work).Integer);
        }
    }

    /// <summary>The keys of a pipeline are fetched with its first, though their commands never get to run.</summary>
    private static async Task FetchAheadAsync(NodeProcess first)
    {
        string[] keys = [.. Enumerable.Range(0, 1000).Select(i => $"p{i}").Where(key => NodeWithout(key) == 0).Take(50)];
        CommandBuffer pipeline = new CommandBuffer().Add("EXISTS", keys[0]).Add("BLPOP", "never", "0");
        Array.ForEach(keys, key => pipeline.Add("GET", key));
        long fetches() => ProcessCluster.Figure(first, "cluster_fetches_total");
        long before = fetches();
        using RespClient client = first.Connect();
        client.Send(pipeline.Written);
        await Eventually.HoldsAsync("all are asked for", () => fetches() >= before + keys.Length);
    }

    /// <summary>Every node has copies of keys of others by now; it lists all, and INFO counts those that it owns.</summary>
    private static async Task ListKeysAsync(RespClient[] clients)
    {
        clients[NodeWithout("timed")].Call("SET", "timed", "v", "EX", "1000");
        foreach (RespClient client in clients)
        {
            await EventuallyAsync("all have it", () => client.Call("GET", "timed").TextOrNull == "v", () => "nothing");
        }

        string[] all = [.. clients.SelectMany(c => Names(c.Call("KEYS", "*"))).Distinct()];
        long slot = clients[0].Call("CLUSTER", "KEYSLOT", "timed").Integer;
        for (int i = 0; i < Nodes; i++)
        {
            RespClient client = clients[i];
            string[] own = [.. all.Where(key => OwnersOf(key).Contains((ushort)(i + 1))).Order(StringComparer.Ordinal)];
            Assert.IsTrue(own.Length > 0 && own.Length < all.Length, "a node owns a part");
            CollectionAssert.AreEquivalent(all, Names(client.Call("KEYS", "*")));
            CollectionAssert.AreEquivalent(all, Names(client.Call("SCAN", "0", "COUNT", "10000").Items[1]));
            Assert.AreEqual(all.Length, client.Call("DBSIZE").Integer);
            Assert.Contains(client.Call("RANDOMKEY").Text, all);

            string[] inSlot = own.Contains("timed") ? ["timed"] : [];
            Assert.AreEqual(inSlot.Length, client.Call("CLUSTER", "COUNTKEYSINSLOT", $"{slot}").Integer);
            CollectionAssert.AreEqual(inSlot, Names(client.Call("CLUSTER", "GETKEYSINSLOT", $"{slot}", "10")));
            Assert.Contains($"keys={own.Length},expires={inSlot.Length}", client.Call("INFO", "keyspace").Text);
        }
    }

    private static string[] Names(RespReply reply) => [.. reply.Items.Select(item => item.Text).Order(StringComparer.Ordinal)];

    private static async Task FlushEverywhereAsync(RespClient[] clients)
    {
        clients[1].Call("FLUSHALL");
        await EventuallyAsync(
            "every node is empty", () => clients.All(c => c.Call("DBSIZE").Integer == 0 && c.Call("GET", "string0").IsNull),
            () => string.Join(' ', clients.Select(c => c.Call("DBSIZE").Integer)));
    }

    private static string[] With(string[] command, int number) =>
        [.. command.Select(word => word.Replace("{0}", number.ToString(CultureInfo.InvariantCulture), StringComparison.Ordinal))];

    private static string TextOf(RespReply reply) => reply.TextOrNull ?? reply.ToString();

    private static string FirstText(RespReply reply) => reply.Items.Count > 0 ? FirstText(reply.Items[0]) : reply.Text;

    private static ushort[] OwnersOf(string key) =>
        Rendezvous.Place([.. Enumerable.Range(1, Nodes).Select(n => new PlacementNode((ushort)n, ""))], Copies)
            .Of(KeyAddress.PartitionOf(Encoding.ASCII.GetBytes(key))).ToArray();

    private static int NodeWithout(string key) =>
        Enumerable.Range(0, Nodes).First(i => !OwnersOf(key).Contains((ushort)(i + 1)));

    private static async Task EventuallyAsync(string what, Func<bool> holds, Func<string> found)
    {
        using var patience = new CancellationTokenSource(Patience);
        using var ticks = new PeriodicTimer(TimeSpan.FromMilliseconds(5));
        while (!holds())
        {
            try
            {
                await ticks.WaitForNextTickAsync(patience.Token);
            }
            catch (OperationCanceledException)
            {
                Assert.Fail($"not within {Patience}: {what}, but {found()}");
            }
        }
    }
}
