using System.Net.Sockets;
using Marekvs.Testing;
using Marekvs.Testing.Processes;

namespace Marekvs.Cluster.Tests.Processes;

/// <summary>Real processes: users and parameters reach every node, also one that was down or joins later.</summary>
[TestClass]
[TestCategory(Tier.Integration)]
[DoNotParallelize]
public sealed class ClusterWideUserTests
{
    [TestMethod]
    [Timeout(120_000)]
    public async Task Changes_ReachConnectedNodesBeforeTheReply_AndOthersBeforeTheyServe()
    {
        using ProcessCluster cluster = await ProcessCluster.StartAsync(
            3, settings: new() { ["MAREKVS_CLUSTER_GOSSIP_INTERVAL_MS"] = "100" }, isPatient: true);
        using RespClient admin = cluster.Nodes[0].Connect();
        Assert.AreEqual("OK", admin.Call("CLUSTER", "ACL", "SETUSER", "app", "on", ">old", "~*", "+@all").Text);
        using RespClient app = cluster.Nodes[1].Connect();
        Assert.AreEqual("OK", app.Call("AUTH", "app", "old").Text);

        cluster.Nodes[2].Kill();
        Assert.AreEqual(1, admin.Call("CLUSTER", "ACL", "DELUSER", "app").Integer);
        Assert.AreEqual("OK", admin.Call("CLUSTER", "CONFIG", "SET", "requirepass", "hush", "maxmemory-policy", "allkeys-lru").Text);
        Assert.StartsWith("NOAUTH", ProcessCluster.Ask(cluster.Nodes[1], "GET", "k"));
        await Eventually.HoldsAsync("the deleted user's connection is closed", () => IsClosed(app));

        await cluster.Nodes[2].RestartWithAsync("MAREKVS_CLUSTER_ALONE_MS", "600000");
        await AssertNeverServesOutdatedUsersAsync(cluster.Nodes[2]);
        await AssertNeverServesOutdatedUsersAsync(await cluster.AddAsync(new Dictionary<string, string> { ["MAREKVS_USERS"] = "app on >old ~* +@all" }));

        string expected = DriftOf(admin);
        Assert.StartsWith("cluster_users_drift: cluster_settings_drift: acl_fingerprint:", expected);
        foreach (NodeProcess node in cluster.Nodes)
        {
            using RespClient client = node.Connect();
            Assert.AreEqual("OK", client.Call("AUTH", "hush").Text);
            await Eventually.HoldsAsync("it serves", () => !client.Call("GET", "k").IsError);
            Assert.AreEqual("allkeys-lru", client.Call("CONFIG", "GET", "maxmemory-policy").Items[1].Text);
            Assert.AreEqual(expected, DriftOf(client));
            Assert.DoesNotContain("hush", node.Log);
        }
    }

    /// <summary>Reads as the deleted user, or else without a password, until the node asks for one.</summary>
    private static Task AssertNeverServesOutdatedUsersAsync(NodeProcess node) => Eventually.HoldsAsync("the node asks for a password", () =>
    {
        try
        {
            using RespClient client = node.Connect();
            client.Call("AUTH", "app", "old");
            RespReply reply = client.Call("GET", "k");
            Assert.IsTrue(reply.IsError, "an outdated user was served");
            return reply.Text.StartsWith("NOAUTH", StringComparison.Ordinal);
        }
        catch (Exception e) when (e is IOException or SocketException)
        {
            // The node has just received the users.
            return false;
        }
    });

    private static bool IsClosed(RespClient client)
    {
        try
        {
            client.Call("PING");
            return false;
        }
        catch (Exception e) when (e is IOException or SocketException)
        {
            return true;
        }
    }

    private static string DriftOf(RespClient client) => string.Join(' ', client.Call("INFO", "cluster").Text.Split("\r\n")
        .Where(line => line.Contains("_drift:", StringComparison.Ordinal) || line.Contains("_fingerprint:", StringComparison.Ordinal)));
}
