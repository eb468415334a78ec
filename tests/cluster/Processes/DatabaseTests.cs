using Marekvs.Testing;
using Marekvs.Testing.Processes;

namespace Marekvs.Cluster.Tests.Processes;

/// <summary>Real nodes have the same databases, and a command that another node runs runs there in its
/// client's.</summary>
[TestClass]
[TestCategory(Tier.Extended)]
public sealed class DatabaseTests
{
    private const int Rounds = 40;

    [TestMethod]
    [Timeout(180_000)]
    public async Task SeveralDatabases_AnyNode_AnswersOfTheOneSelected()
    {
        using ProcessCluster cluster = await ProcessCluster.StartAsync(3, isPatient: true);
        RespClient[] clients = [.. cluster.Nodes.Select(node => node.Connect())];

        // Keys of many owners, and each command at each node: counters, locks and pops run at the owner.
        for (int database = 0; database < 3; database++)
        {
            foreach (RespClient client in clients)
            {
                client.Call("SELECT", $"{database}");
            }

            for (int i = 0; i < Rounds; i++)
            {
                RespClient client = clients[i % 3];
                RespClient next = clients[(i + 1) % 3];
                Assert.AreEqual(1, client.Call("INCR", $"n{i}").Integer);
                Assert.AreEqual(2, next.Call("INCR", $"n{i}").Integer);
                Assert.AreEqual("OK", client.Call("SET", $"lock{i}", $"{database}", "NX").Text);
                Assert.IsTrue(next.Call("SET", $"lock{i}", "x", "NX").IsNull);
                client.Call("RPUSH", $"l{i}", $"{database}:{i}");
                Assert.AreEqual($"{database}:{i}", next.Call("BLPOP", $"l{i}", "0").Items[1].Text);
                next.Call("MULTI");
                next.Call("SELECT", $"{database}");
                next.Call("INCRBY", $"n{i}", "10");
                next.Call("GET", $"lock{i}");
                Assert.AreEqual($"{database}", next.Call("EXEC").Items[^1].Text);
                Assert.AreEqual("12", next.Call("GET", $"n{i}").Text);
            }
        }

        await cluster.WaitAsync("all databases everywhere", node => Sizes(node) is "80 80 80");
        clients[0].Call("SELECT", "1");
        clients[0].Call("FLUSHDB");
        await cluster.WaitAsync("one is empty everywhere", node => Sizes(node) is "80 0 80");
        clients[0].Call("SWAPDB", "0", "1");
        foreach (NodeProcess node in cluster.Nodes)
        {
            Assert.AreEqual("0 80 80", Sizes(node), "it is swapped everywhere when it answers");
        }

        // Swaps at one moment on two nodes, while the third is down. Together they move the keys of 2 to 0, and of 1 to 2.
        cluster.Nodes[2].Kill();
        clients[0].Send("SWAPDB", "0", "3");
        clients[1].Send("SWAPDB", "2", "4");
        Assert.AreEqual(("OK", "OK"), (clients[0].Read().Text, clients[1].Read().Text));
        clients[0].Send("SWAPDB", "0", "4");
        clients[1].Send("SWAPDB", "1", "2");
        Assert.AreEqual(("OK", "OK"), (clients[0].Read().Text, clients[1].Read().Text));
        await cluster.Nodes[2].RestartWithAsync(ProcessCluster.SlowRounds);
        await cluster.WaitForServingAsync();
        Assert.AreEqual("80 0 80", Sizes(cluster.Nodes[2]), "a node knows the swaps of the others when it serves");

        await cluster.WaitAsync("all four swaps everywhere", node => Sizes(node) is "80 0 80");
        Array.ForEach(clients, client => client.Dispose());
    }

    private static string Sizes(NodeProcess node)
    {
        using RespClient client = node.Connect();
        var sizes = new List<string>();
        for (int database = 0; database < 3; database++)
        {
            client.Call("SELECT", $"{database}");
            sizes.Add($"{client.Call("DBSIZE").Integer}");
        }

        return string.Join(' ', sizes);
    }
}
