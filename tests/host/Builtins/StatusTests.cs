using System.Text.Json;
using Marekvs.Host.Services;
using Marekvs.Host.State;
using Marekvs.Host.Tests.Access;
using Marekvs.Host.Tests.Startup;
using Marekvs.Modules.Http;
using Marekvs.Testing;
using Microsoft.Extensions.Logging;

namespace Marekvs.Host.Tests.Builtins;

/// <summary>What the node tells of itself is the same everywhere.</summary>
[TestClass]
public sealed class StatusTests
{
    [TestMethod]
    public async Task Fact_OfTheTable_ShowsInStatusMetricsAndInfo()
    {
        await using TestNode node = await AclNode.StartAsync();
        using RedisConnection client = node.Connect();
        client.Run("SET key value");
        string metrics = await node.Http.GetStringAsync("/metrics");
        string info = client.Run("INFO everything");
        using JsonDocument status = JsonDocument.Parse(await node.Http.GetStringAsync("/status"));

        Assert.AreEqual(14, status.RootElement.GetProperty("protocol").GetInt32());
        Assert.Contains("\ncluster_protocol:14\r", info);
        foreach (StatusFact fact in StatusFacts.All)
        {
            string[] path = fact.Path.Split('.');
            JsonElement told = status.RootElement.GetProperty(path[0]).GetProperty(path[1]);
            Assert.AreEqual(JsonValueKind.Number, told.ValueKind, fact.Path);
            Assert.Contains($"\n{fact.Metric} ", metrics);
            if (fact.Section is not null)
            {
                Assert.AreEqual(2, info.Split($"\n{fact.Name}:").Length, $"{fact.Name} stands in INFO once");
            }
        }

        Assert.AreEqual(1, status.RootElement.GetProperty("data").GetProperty("keys").GetInt64());
        Assert.Contains("\nmarekvs_keys 1\n", metrics);
    }

    [TestMethod]
    public async Task Status_OfANodeAlone_TellsItsPart()
    {
        await using TestNode node = await AclNode.StartAsync(("MAREKVS_NODE_ID", "7"));
        using JsonDocument status = JsonDocument.Parse(await node.Http.GetStringAsync("/status"));
        JsonElement root = status.RootElement;
        JsonElement self = root.GetProperty("node");
        JsonElement member = root.GetProperty("cluster").GetProperty("members")[0];

        Assert.AreEqual(7, self.GetProperty("id").GetInt32());
        Assert.AreEqual("alone", self.GetProperty("role").GetString());
        Assert.AreEqual("serving", self.GetProperty("state").GetString());
        Assert.IsTrue(self.GetProperty("open").GetBoolean());
        Assert.AreEqual("active", member.GetProperty("state").GetString());
        Assert.AreEqual(NodeVersion.Marekvs, root.GetProperty("versions").GetProperty("marekvs").GetString());
        Assert.AreEqual("none", root.GetProperty("drain").GetProperty("handover").GetString());
    }

    [TestMethod]
    public void Errors_AreTheNewestOnes_AndWarningsAreAmongThem()
    {
        using var errors = new RecentErrors(TimeProvider.System);
        ILogger logger = errors.CreateLogger("storage");
        logger.LogInformation("all is well");
        for (int i = 0; i < 12; i++)
        {
            logger.LogWarning("Trouble {Number}", i);
        }

        Assert.HasCount(10, errors.All);
        RecentError last = errors.All[^1];
        Assert.AreEqual("warning storage Trouble 11", $"{last.Level} {last.Source} {last.Message}");
    }
}
