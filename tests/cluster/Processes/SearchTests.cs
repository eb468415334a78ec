using Marekvs.Testing;
using Marekvs.Testing.Processes;

namespace Marekvs.Cluster.Tests.Processes;

/// <summary>Random queries against a brute-force scan, on three sharded nodes with two replicas.</summary>
[TestClass]
[TestCategory(Tier.Extended)]
public sealed class SearchTests
{
    [TestMethod]
    [Timeout(300_000)]
    public async Task Queries_ThroughCrashes_AreCompleteOrFail()
    {
        using ProcessCluster cluster = await ProcessCluster.StartAsync(3, settings: ProcessCluster.Partial, isPatient: true);
        await cluster.WaitForOwnersAsync();
        var model = new SearchModel(seed: 6, keys: 200, isJson: true);
        using RedisConnection client = cluster.Nodes[0].ConnectRaw();
        model.CreateIndex(client);
        model.Write(client, 300);
        model.Check(client, count: 5);

        // An acknowledged write is lost for now if the only node that has it is killed.
        await cluster.WaitForMembersAsync(3);
        cluster.Nodes[1].Kill();
        model.Check(client, count: 5);
        await cluster.Nodes[1].RestartAsync();
        await cluster.WaitForMembersAsync(3);
        using (RedisConnection restarted = cluster.Nodes[1].ConnectRaw())
        {
            model.Write(restarted, 100);
            model.Check(restarted, count: 5);
        }

        cluster.Nodes[1].Kill();
        cluster.Nodes[2].Kill();
        Assert.StartsWith("-CLUSTERDOWN", client.Run("FT.SEARCH model *"));
    }
}
