using System.Net;
using System.Text.Json.Nodes;
using Marekvs.Testing;
using Marekvs.Testing.Processes;
using static Marekvs.Testing.Processes.ProcessCluster;

namespace Marekvs.Cluster.Tests.Processes;

/// <summary><c>marekvs cluster</c> against real nodes.</summary>
[TestClass]
[TestCategory(Tier.Integration)]
public sealed class ClusterToolTests
{
    private static readonly Dictionary<string, string> FastGossip = new()
    {
        ["MAREKVS_CLUSTER_GOSSIP_INTERVAL_MS"] = "100",
        ["MAREKVS_CLUSTER_DOWN_MS"] = "3000",
    };

    [TestMethod]
    [Timeout(180_000)]
    public async Task DeadNode_IsReportedAndRemoved_AndReturnsEmpty()
    {
        using ProcessCluster cluster = await StartAsync(2, settings: new(Partial.Concat(FastGossip)) { ["MAREKVS_REPLICAS"] = "1" });
        (NodeProcess kept, NodeProcess dead) = (cluster.Nodes[0], cluster.Nodes[1]);
        string[] keys = [.. Enumerable.Range(0, 20).Select(i => $"key{i}")];
        await cluster.WaitForOwnersAsync();
        Array.ForEach(keys, key => Ask(kept, "SET", key, "old", "NX"));
        string id = Ask(dead, "CLUSTER", "MYID");
        await AssertAsync(1, "node 2 is alive", $"{kept.Resp}", "remove", "2", "--force");

        dead.Kill();
        await cluster.WaitAsync("it is missed", node => Figure(node, "cluster_members_down") == 1 && Figure(node, "cluster_partitions_out_of_reach") > 0);
        JsonNode status = JsonNode.Parse(await AssertAsync(3, "no_replica", $"{kept.Resp}", "status", "--json"))!;
        Assert.AreEqual(("critical", "down"), ((string?)status["health"], (string?)status["nodes"]![1]!["state"]));
        Assert.StartsWith("LASTREPLICA node 2", Ask(kept, "CLUSTER", "FORGET", id));
        await AssertAsync(0, "Node 2 is removed", $"{kept.Resp}", "remove", "2", "--force");
        Assert.AreEqual("OK", Ask(kept, "CLUSTER", "FORGET", id));
        Assert.AreEqual("ERR Unknown node 3", Ask(kept, "CLUSTER", "FORGET", "3"));

        kept.Kill();
        await Task.WhenAll(kept.RestartAsync(), dead.RestartAsync());
        await cluster.WaitAsync("one has all partitions, the other is refused", node => node == kept
            ? Figure(node, "effective_rf_min") == 1 && Ask(node, "PING") == "PONG" && Figure(node, "cluster_partitions_held") == 4096
            : Find(node, "GET", "key0")?.StartsWith("CLUSTERDOWN this node was removed", StringComparison.Ordinal) == true);
        Assert.AreEqual(1, Figure(kept, "members"));
        Assert.IsInRange(1, keys.Length - 1, keys.Count(key => Find(kept, "GET", key) is null));
        await AssertAsync(0, ": healthy", $"{kept.Resp}", "status");

        dead.Kill();
        await dead.RestartAsync();
        await cluster.WaitForMembersAsync(2);
        await cluster.WaitForServingAsync();
        Assert.AreEqual(
            keys.Count(key => Find(kept, "GET", key) is null), keys.Count(key => Find(dead, "GET", key) is null));
        string aside = Directory.GetDirectories(cluster.DirectoryOf(dead), "removed-*").Single();
        Assert.IsNotEmpty(Directory.GetFiles(Path.Combine(aside, "journal")));
    }

    [TestMethod]
    [Timeout(180_000)]
    public async Task NodeThatLeft_HasDataRetainedOverARestart_UntilItIsRemoved()
    {
        using ProcessCluster cluster = await StartAsync(
            2, settings: new(FastGossip) { ["MAREKVS_REPLICAS"] = "1", ["MAREKVS_PARTIAL"] = "false" });
        (NodeProcess kept, NodeProcess left) = (cluster.Nodes[0], cluster.Nodes[1]);
        Ask(kept, "INCR", "old");
        await left.StopAsync();
        string file = Path.Combine(cluster.DirectoryOf(kept), "cluster-gossip", "absent.txt");
        await Eventually.HoldsAsync(
            "the absence is stored", () => File.Exists(file) && File.ReadAllText(file).Length > 0);
        Ask(kept, "INCR", "new");
        Ask(kept, "SAVE");

        kept.Kill();
        await kept.RestartAsync();
        await Eventually.HoldsAsync("it serves", () => Find(kept, "GET", "new") == "1");
        Ask(kept, "DEL", "old", "new");
        await Eventually.HoldsAsync(
            "only the older reset is retained", () => Figure(kept, "cluster_retained_tombstones") == 1);
        await AssertAsync(2, "up to 1 tombstones per node, for node 2", $"{kept.Resp}", "status");

        using HttpClient http = new() { BaseAddress = new Uri($"http://{kept.Http}") };
        Assert.AreEqual(HttpStatusCode.Conflict, (await http.PostAsync("/remove?node=1", content: null)).StatusCode);
        await Eventually.HoldsAsync(
            "it is removed",
            () => http.PostAsync("/remove?node=2", content: null).GetAwaiter().GetResult().IsSuccessStatusCode);
        Assert.DoesNotContain("Retained", await AssertAsync(0, ": healthy", $"{kept.Resp}", "status"));
    }

    [TestMethod]
    [Timeout(180_000)]
    public async Task SilentRegion_IsReportedAsUnreachable_AndRemovedOnlyByForce()
    {
        using ProcessCluster cluster = await StartAsync(1, settings: new(FastGossip) { ["MAREKVS_REPLICAS"] = "1" });
        NodeProcess kept = cluster.Nodes[0];
        NodeProcess lost = await cluster.AddAsync(new Dictionary<string, string> { ["MAREKVS_REGION"] = "us" });
        await cluster.WaitForMembersAsync(2);
        using HttpClient http = new() { BaseAddress = new Uri($"http://{kept.Http}") };
        bool isOk(string path) => http.GetAsync(path).GetAwaiter().GetResult().IsSuccessStatusCode;
        await Eventually.HoldsAsync("the other region confirms", () => isOk("/caught-up?strict"));

        lost.Kill();
        await cluster.WaitAsync("it is missed", node =>
            Figure(node, "cluster_members_down") == 1 && Ask(node, "INFO", "replication").Contains("absent2:", StringComparison.Ordinal));
        Assert.AreEqual((true, false, 1), (isOk("/caught-up"), isOk("/caught-up?strict"), Figure(kept, "cluster_caught_up")));
        await AssertAsync(2, "Region us (node 2) is unreachable from here since 2", $"{kept.Resp}", "status");
        Assert.StartsWith("UNREACHABLE region us may still be serving", Ask(kept, "CLUSTER", "REMOVE", "2"));
        await AssertAsync(0, "Every write that node 2 accepted after 2", $"{kept.Resp}", "remove", "2", "--force", "--dry-run");
        await AssertAsync(1, "repeat with --force", $"{kept.Resp}", "remove", "region", "us");
        Assert.AreEqual(2, Figure(kept, "members"));

        await AssertAsync(0, "Node 2 is removed", $"{kept.Resp}", "remove", "region", "us", "--force");
        await Eventually.HoldsAsync("no region is missing", () => isOk("/caught-up?strict"));
    }

    [TestMethod]
    [Timeout(180_000)]
    public async Task StatusAndRepair_WithAUserOverTls_ReachAllNodes()
    {
        using var authority = new TestAuthority();
        using var ports = new ReservedPorts();
        int[] tlsPorts = [ports.Next(), ports.Next()];
        Dictionary<string, string> certificates = authority.Variables.ToDictionary();
        using ProcessCluster cluster = await StartAsync(0, isPatient: true, settings: new(certificates) { ["MAREKVS_REPLICAS"] = "2" });
        await Task.WhenAll(tlsPorts.Select(port => cluster.AddAsync(new Dictionary<string, string> { ["MAREKVS_PORT_TLS"] = $"{port}" })));
        await cluster.WaitForMembersAsync(2);
        await cluster.WaitAsync("it knows its peer's TLS port", node => Ask(node, "INFO", "replication").Split("tls_port=").Length == 3);
        cluster.Nodes.ForEach(node => Ask(node, "ACL", "SETUSER", "operator", "on", ">secret", "+info", "+cluster"));
        string url = $"rediss://operator:secret@127.0.0.1:{tlsPorts[0]}";

        Assert.Contains($"127.0.0.1:{tlsPorts[1]}", await AssertAsync(0, ": healthy", certificates, url, "status"));
        Assert.Contains("partition comparisons left", await AssertAsync(0, "All replicas were compared", certificates, url, "repair"));
        await AssertAsync(1, "WRONGPASS", certificates, url.Replace("secret", "wrong", StringComparison.Ordinal), "status");

        cluster.Nodes[1].Kill();
        await cluster.WaitAsync("the connection has ended", node => Ask(node, "INFO", "replication").Contains("peer_connected=0", StringComparison.Ordinal));
        await AssertAsync(2, "not compared with node 2", certificates, url, "repair");
    }

    private static Task<string> AssertAsync(int exitCode, string text, string node, params string[] task) => AssertAsync(exitCode, text, [], node, task);

    private static async Task<string> AssertAsync(int exitCode, string text, Dictionary<string, string> environment, string node, params string[] task)
    {
        NodeExit exit = await NodeProcess.RunToExitAsync(
            new NodeSettings { DataDirectory = null, Arguments = ["cluster", .. task, "--to", node], Environment = environment });
        Console.WriteLine(exit.Output);
        Assert.Contains(text, exit.Output);
        Assert.AreEqual(exitCode, exit.ExitCode, exit.Output);
        return exit.Output;
    }
}
