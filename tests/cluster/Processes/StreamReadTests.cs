using System.Globalization;
using Marekvs.Testing;
using Marekvs.Testing.Processes;

namespace Marekvs.Cluster.Tests.Processes;

/// <summary>Real processes: who follows a stream by its ids reads what a single node would let him read.</summary>
[TestClass]
[TestCategory(Tier.Integration)]
public sealed class StreamReadTests
{
    private const int Entries = 400;

    private static ProcessCluster? s_cluster;

    private static ProcessCluster Cluster => s_cluster!;

    [ClassInitialize]
    public static async Task StartAsync(TestContext context) => s_cluster = await ProcessCluster.StartAsync(3, isPatient: true);

    [ClassCleanup]
    public static void Stop() => s_cluster?.Dispose();

    [TestMethod]
    [Timeout(120_000)]
    public void Reader_OnAnyNode_SkipsNothingThatTwoNodesWrite()
    {
        Task<string[]>[] readers =
            [.. Cluster.Nodes.Select(node => Start(() => Follow(node, "followed", 2 * Entries)))];
        Task[] writers = [.. Cluster.Nodes.Take(2).Select(node => Start(() => Write(node, "followed")))];
        Task.WaitAll(writers);
        string[][] read = Task.WhenAll(readers).GetAwaiter().GetResult();
        foreach (string[] ids in read)
        {
            Assert.HasCount(2 * Entries, ids);
            CollectionAssert.AreEqual(read[0], ids);
        }
    }

    /// <summary>What a client has written it finds at once, and "from now on" leaves it out, on every node.</summary>
    [TestMethod]
    [Timeout(120_000)]
    public void Reader_FindsWhatItWrote_AndNothingOfItFromNowOn()
    {
        for (int i = 0; i < 60; i++)
        {
            string key = $"own:{i}";
            using RespClient client = Cluster.Nodes[i % 3].Connect();
            string first = client.Call("XADD", key, "*", "n", "1").Text;
            string second = client.Call("XADD", key, "*", "n", "2").Text;
            CollectionAssert.AreEqual(new[] { first, second }, Ids(client.Call("XREAD", "STREAMS", key, "0")));
            CollectionAssert.AreEqual(new[] { second }, Ids(client.Call("XREAD", "STREAMS", key, "+")));
            Assert.IsTrue(client.Call("XREAD", "STREAMS", key, "$").IsNull);

            client.Send("XREAD", "BLOCK", "0", "STREAMS", key, "$");
            using RespClient other = Cluster.Nodes[(i + 1) % 3].Connect();
            WaitUntilBlocked(Cluster.Nodes[i % 3]);
            string third = other.Call("XADD", key, "*", "n", "3").Text;
            CollectionAssert.AreEqual(new[] { third }, Ids(client.Read()));
        }
    }

    /// <summary>Ids that clients make up may be beyond what any clock will show.</summary>
    [TestMethod]
    [Timeout(120_000)]
    public void Reader_SeesIdsOfItsOwnMaking()
    {
        using RespClient client = Cluster.Nodes[1].Connect();
        client.Call("XADD", "made", "5-1", "n", "1");
        client.Call("XADD", "made", "99999999999999-1", "n", "2");
        CollectionAssert.AreEqual(
            new[] { "5-1", "99999999999999-1" }, Ids(client.Call("XREAD", "STREAMS", "made", "0")));
        Assert.IsTrue(client.Call("XREAD", "STREAMS", "made", "$").IsNull);
        client.Call("MULTI");
        client.Call("XADD", "made:{m}", "*", "n", "1");
        client.Call("XREAD", "STREAMS", "made:{m}", "0");
        Assert.HasCount(1, Ids(client.Call("EXEC").Items[1]));
    }

    private static void Write(NodeProcess node, string key)
    {
        using RespClient client = node.Connect();
        for (int i = 0; i < Entries; i++)
        {
            client.Call("XADD", key, "*", "n", i.ToString(CultureInfo.InvariantCulture));
        }
    }

    /// <summary>Reads until as many entries have come as there are, or nothing does any more.</summary>
    private static string[] Follow(NodeProcess node, string key, int expected)
    {
        using RespClient client = node.Connect();
        List<string> ids = [];
        while (ids.Count < expected &&
            client.Call("XREAD", "BLOCK", "30000", "STREAMS", key, ids.LastOrDefault("0")) is { IsNull: false } reply)
        {
            ids.AddRange(Ids(reply));
        }

        return [.. ids];
    }

    private static void WaitUntilBlocked(NodeProcess node)
    {
        while (ProcessCluster.Figure(node, "blocked_clients") != 1)
        {
        }
    }

    private static string[] Ids(RespReply reply) =>
        reply.IsNull ? [] : [.. reply.Items[0].Items[1].Items.Select(entry => entry.Items[0].Text)];

    private static Task Start(Action work) => Task.Factory.StartNew(
        work, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    private static Task<T> Start<T>(Func<T> work) => Task.Factory.StartNew(
        work, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
}
