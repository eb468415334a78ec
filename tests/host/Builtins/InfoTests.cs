using Marekvs.Host.Tests.Startup;
using Marekvs.Testing;

namespace Marekvs.Host.Tests.Builtins;

[TestClass]
public sealed class InfoTests
{
    [TestMethod]
    public async Task CountersOfTheEngine_BeginAgainAtResetStat()
    {
        await using TestNode node = await TestNode.StartAsync(["strings"]);
        using RedisConnection client = node.Connect();
        client.Run("MGET a b");
        client.Run("CONFIG RESETSTAT");
        client.Run("GET a");

        Assert.Contains("keyspace_misses:1\r\n", client.Run("INFO stats"));
    }

    [TestMethod]
    public async Task Clients_TellsOfWatchesAndPauses()
    {
        await using TestNode node = await TestNode.StartAsync(["strings"]);
        using RedisConnection one = node.Connect();
        using RedisConnection other = node.Connect();
        one.Run("WATCH a b");
        other.Run("WATCH b c");
        one.Run("CLIENT PAUSE 10000000 WRITE");

        string info = one.Run("INFO clients");

        Assert.Contains("watching_clients:2\r\ntotal_watched_keys:3\r\n", info);
        Assert.Contains("paused_reason:client_pause\r\npaused_actions:write\r\n", info);
    }
}
