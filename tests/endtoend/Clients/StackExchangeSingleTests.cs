using Marekvs.Testing;
using Marekvs.Testing.Processes;
using StackExchange.Redis;

namespace Marekvs.EndToEnd.Clients;

/// <summary>StackExchange.Redis with nodes that show themselves as single servers: it sends what it would keep back
/// from a cluster, and goes on with another node when one dies.</summary>
[TestClass]
[TestCategory(Tier.Extended)]
public sealed class StackExchangeSingleTests
{
    [TestMethod]
    public async Task Client_UsesKeysOfSeveralSlots_AndGoesOnWhenItsNodeDies()
    {
        using ProcessCluster cluster = await ProcessCluster.StartAsync(
            3, settings: new Dictionary<string, string> { ["MAREKVS_REDIS_MODE"] = "standalone" });
        ConfigurationOptions options = StackExchangeOptions.ForFailover([.. cluster.Nodes.Select(node => node.Resp)]);
        await using ConnectionMultiplexer connection = await ConnectionMultiplexer.ConnectAsync(options);
        IDatabase db = connection.GetDatabase();

        await db.StringSetAsync([new("a", "1"), new("b", "2"), new("c", "3")]);
        CollectionAssert.AreEqual(
            new RedisValue[] { "1", "2", "3" }, await db.StringGetAsync([new("a"), new("b"), new("c")]));
        await db.SetAddAsync("x", ["1", "2"]);
        await db.SetAddAsync("y", ["2", "3"]);
        Assert.AreEqual<RedisValue>("2", (await db.SetCombineAsync(SetOperation.Intersect, "x", "y")).Single());

        ITransaction transaction = db.CreateTransaction();
        transaction.AddCondition(Condition.StringEqual("a", "1"));
        _ = transaction.StringSetAsync("b", "changed");
        Assert.IsTrue(await transaction.ExecuteAsync());
        Assert.AreEqual(2, await db.KeyDeleteAsync([new("a"), new("c")]));

        await cluster.WaitAsync("the new value everywhere", node => ProcessCluster.Find(node, "GET", "b") == "changed");
        NodeProcess used = cluster.Nodes.Single(node => node.Resp.Equals(db.IdentifyEndpoint()));
        used.Kill();
        await cluster.WaitAsync("another node to answer", _ => Reads(db));
        Assert.AreEqual<RedisValue>("changed", await db.StringGetAsync("b"));
    }

    private static bool Reads(IDatabase db)
    {
        try
        {
            return db.StringGet("b") == "changed";
        }
        catch (Exception e) when (e is RedisConnectionException or RedisTimeoutException)
        {
            return false;
        }
    }
}
