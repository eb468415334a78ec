using Marekvs.Testing;
using Marekvs.Testing.Processes;

namespace Marekvs.EndToEnd.Faults;

/// <summary>RENAME and COPY of large collections in real processes.</summary>
[TestClass]
[TestCategory(Tier.Extended)]
public sealed class LargeRenameTests
{
    [TestMethod]
    public async Task Follower_WithASmallHeap_KeepsItsLink()
    {
        int elements = TestSize.Of(150, whenLong: 1500);
        using var ports = new ReservedPorts();
        int port = ports.Next();
        using var master = new RedisServer(port: port, options: ["--repl-diskless-sync-delay", "0"]);
        using var data = new TemporaryDirectory();
        using NodeProcess node = await NodeProcess.StartAsync(new NodeSettings
        {
            DataDirectory = data.Path,
            Environment = new Dictionary<string, string> { ["DOTNET_GCHeapHardLimit"] = "0x8000000", ["MAREKVS_REPLICAOF"] = $"127.0.0.1 {port}" },
        });
        await Eventually.HoldsAsync("the link is up", () => master.Run("INFO replication").Contains("state=online", StringComparison.Ordinal));

        for (int i = 0; i < elements; i++)
        {
            master.Connection.RunArguments("RPUSH", "a", new string('v', 40_000));
        }

        Array.ForEach(["RENAME a b", "MULTI", "INCR n", "COPY b c", "INCR n", "EXEC"], line => master.Run(line));
        using RespClient client = node.Connect();
        await Eventually.HoldsAsync("all has arrived", () => client.Call("GET", "n").TextOrNull == "2");
        Assert.AreEqual(elements, client.Call("LLEN", "c").Integer);
        Assert.Contains("sync_full:1\r\n", master.Run("INFO stats"));
    }

    [TestMethod]
    public async Task Cluster_RenamesWithinATag_AndSurvivesAKill()
    {
        const int Members = 17_000;
        using ProcessCluster cluster = await ProcessCluster.StartAsync(2);
        (NodeProcess first, NodeProcess second) = (cluster.Nodes[0], cluster.Nodes[1]);
        ProcessCluster.Ask(first, ["SADD", "{t}a", .. Enumerable.Range(0, Members).Select(static i => $"{i}")]);
        ProcessCluster.Ask(first, "RENAME", "{t}a", "{t}b");
        ProcessCluster.Ask(first, "SREM", "{t}b", "7");
        bool isRenamed(NodeProcess node) => ProcessCluster.Ask(node, "SCARD", "{t}b") == $"{Members - 1}" && ProcessCluster.Ask(node, "EXISTS", "{t}a") == "0";
        await cluster.WaitAsync("it has the new name", isRenamed);

        second.Kill();
        await second.RestartAsync();
        await cluster.AddAsync();
        await cluster.WaitForMembersAsync(3);
        await cluster.WaitAsync("it has the new name", isRenamed);
    }

    [TestMethod]
    public async Task StandaloneNode_ThatHasRenamed_GrowsIntoACluster()
    {
        const int Members = 17_000;
        using ProcessCluster cluster = await ProcessCluster.StartAsync(1);
        NodeProcess first = cluster.Nodes[0];
        first.Kill();
        cluster.Wipe(first);
        using (NodeProcess alone = await NodeProcess.StartAsync(new NodeSettings { DataDirectory = cluster.DirectoryOf(first) }))
        {
            ProcessCluster.Ask(alone, ["SADD", "a", .. Enumerable.Range(0, Members).Select(static i => $"{i}")]);
            ProcessCluster.Ask(alone, "RENAME", "a", "b");
            alone.Kill();
        }

        await first.RestartAsync();
        await cluster.AddAsync();
        await cluster.WaitForMembersAsync(2);

        Assert.Contains("Rewriting the large collections", first.Log);
        await cluster.WaitAsync("it has the set", node => ProcessCluster.Ask(node, "SCARD", "b") == $"{Members}" && ProcessCluster.Ask(node, "EXISTS", "a") == "0");
    }
}
