using System.Globalization;
using Marekvs.Host.Tests.Access;
using Marekvs.Host.Tests.Import;
using Marekvs.Host.Tests.Startup;
using Marekvs.Modules.RedisReplication.Import;
using Marekvs.Testing;

namespace Marekvs.Host.Tests.Following;

/// <summary>An aborted slot migration leaves keys on a Redis Cluster master that does not own their slot.</summary>
[TestClass]
[TestCategory(Tier.Integration)]
public sealed class StrayKeyTests
{
    [TestMethod]
    public async Task StrayKeys_AreLeftOutAndCounted_ByImportAndByFollowing()
    {
        // {b} is slot 3300, {a} 15495.
        using RealMaster low = new(isInCluster: true), high = new(isInCluster: true);
        low.Client.Do("CLUSTER SET-CONFIG-EPOCH 1", "CLUSTER ADDSLOTSRANGE 0 8000");
        high.Client.Do("CLUSTER SET-CONFIG-EPOCH 2", "CLUSTER ADDSLOTSRANGE 8001 16383", $"CLUSTER MEET 127.0.0.1 {low.Port} {low.BusPort}");
        await using TestNode node = await AclNode.StartAsync();
        using RedisConnection client = node.Connect();
        await Eventually.HoldsAsync("the cluster is up", () => low.Client.Run("SET b real") + high.Client.Run("SET a 1") == "+OK\r\n+OK\r\n");
        string importing = $"CLUSTER SETSLOT 3300 IMPORTING {low.Client.Run("CLUSTER MYID")[5..^2]}";
        high.Client.Do(importing, "ASKING", "SET b stray", "ASKING", "RPUSH {b}list x", "CLUSTER SETSLOT 3300 STABLE");

        using var output = new StringWriter(CultureInfo.InvariantCulture);
        var tools = ImportProgram.On(new Dictionary<string, string>(), new Terminal(Stream.Null, output, output, isWatched: false, TimeProvider.System));
        int exitCode = tools.Run(
            ["import", $"redis://127.0.0.1:{low.Port}", "--to", $"{node.Server.RespEndPoint}", "--state", Path.Combine(node.DataDirectory, "state")]);
        Assert.AreEqual(("$4\r\nreal\r\n", 4), (client.Run("GET b"), exitCode));
        Assert.Contains("left out (2): keys of slot 3300", output.ToString());

        client.Do($"REPLICAOF 127.0.0.1 {low.Port}");
        await client.CatchUpAsync(high.Client, "a");
        Assert.AreEqual((":2\r\n", "2"), (client.Run("DBSIZE"), client.Info("master_left_out")));

        // The documented remedy. The master sends the same DEL when a stray key expires.
        string? synchronisations = high.Client.Info("sync_full");
        high.Client.Do(importing, "ASKING", "DEL b", $"MIGRATE 127.0.0.1 {low.Port} {{b}}list 0 60000", "CLUSTER SETSLOT 3300 STABLE");
        await client.CatchUpAsync(high.Client, "a");
        Assert.AreEqual(("$4\r\nreal\r\n", synchronisations), (client.Run("GET b"), high.Client.Info("sync_full")));
        await Eventually.HoldsAsync("the moved key arrives", () => client.Run("LLEN {b}list") == ":1\r\n");
    }
}
