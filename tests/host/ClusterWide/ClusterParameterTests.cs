using Marekvs.Host.ClusterWide;
using Marekvs.Host.Parameters;
using Marekvs.Host.Tests.Startup;
using Marekvs.Testing;
using static Marekvs.Host.Tests.ClusterWide.SharingNode;

namespace Marekvs.Host.Tests.ClusterWide;

[TestClass]
public sealed class ClusterParameterTests
{
    [TestMethod]
    public async Task Parameter_SetChangedLocallyAndUnset_FollowsEachStep()
    {
        await using SharingNode one = await StartAsync();
        await using SharingNode other = await StartAsync();
        other.Do("CONFIG SET maxdata 5mb");
        Assert.AreNotEqual(one.Info("config_fingerprint"), other.Info("config_fingerprint"));

        one.Do("CLUSTER CONFIG SET MAXDATA 1mb lua-time-limit 77");
        one.Merge(other);
        Assert.AreEqual(("1048576", "77"), (other.Config("maxdata"), other.Config("busy-reply-threshold")));
        Assert.AreEqual("*2\r\n$7\r\nmaxdata\r\n$7\r\n1048576\r\n", other.Client.Run("CLUSTER CONFIG GET max*"));
        Assert.AreEqual(one.Info("config_fingerprint"), other.Info("config_fingerprint"));

        other.Do("CONFIG SET maxdata 2mb", "CLUSTER CONFIG SET timeout 900");
        one.Merge(other);
        Assert.AreEqual(("", "maxdata"), (one.Info("cluster_settings_drift"), other.Info("cluster_settings_drift")));

        one.Do("CLUSTER CONFIG SET maxdata 1mb");
        one.Merge(other);
        Assert.AreEqual("", other.Info("cluster_settings_drift"));

        Assert.AreEqual(":1\r\n", one.Client.Run("CLUSTER CONFIG UNSET maxdata loglevel"));
        one.Merge(other);
        Assert.AreEqual(("0", "5242880"), (one.Config("maxdata"), other.Config("maxdata")));
    }

    [TestMethod]
    public async Task Parameter_SetInParts_ReachesOtherNodesWhole()
    {
        await using SharingNode one = await StartAsync();
        await using SharingNode other = await StartAsync();

        one.Do("CLUSTER CONFIG SET client-output-buffer-limit \"pubsub 1mb 0 0\"", "CLUSTER CONFIG SET client-output-buffer-limit \"normal 2mb 0 0\"");
        one.Merge(other);

        Assert.Contains("pubsub 1048576 0 0", other.Config("client-output-buffer-limit"));
        Assert.Contains("normal 2097152 0 0", other.Config("client-output-buffer-limit"));
    }

    /// <summary>UNSET and the detection of drift rely on it.</summary>
    [TestMethod]
    public async Task EveryShareableParameter_TakesItsOwnValue()
    {
        await using SharingNode node = await StartAsync();
        string before = node.Info("config_fingerprint");

        foreach (ConfigParameter parameter in node.Node.Blueprint.Config.Parameters.Where(one => ClusterParameters.WhyNotShared(one) is null))
        {
            Assert.AreEqual(Ok, node.Client.RunArguments("CLUSTER", "CONFIG", "SET", parameter.Name, parameter.Get()), parameter.Name);
        }

        Assert.IsGreaterThan(30, node.Map("settings").Entries.Count);
        Assert.AreEqual((before, ""), (node.Info("config_fingerprint"), node.Info("cluster_settings_drift")));
    }

    [TestMethod]
    public async Task Requirepass_Unset_ReturnsToTheNodesOwn()
    {
        await using SharingNode node = await StartAsync(("MAREKVS_REQUIREPASS", "own"));
        node.Do("AUTH own", "CLUSTER CONFIG SET requirepass shared");
        Assert.AreEqual((false, true), (node.Accepts("default", "own"), node.Accepts("default", "shared")));

        Assert.AreEqual(":1\r\n", node.Client.Run("CLUSTER CONFIG UNSET requirepass"));
        Assert.AreEqual((true, false), (node.Accepts("default", "own"), node.Accepts("default", "shared")));
    }

    [TestMethod]
    public async Task BadInput_IsRefused_AndChangesNothing()
    {
        await using SharingNode node = await StartAsync();
        string[] pairs =
        [
            "port 1", "dir /", "tls-cert-file x", "masterauth x", "replica-priority 1", "activedefrag yes", "nosuch 1", "maxdata much", "timeout 1", "maxdata",
        ];

        Array.ForEach(pairs, pair => Assert.StartsWith("-ERR ", node.Client.Run($"CLUSTER CONFIG SET requirepass x timeout 900 {pair}"), pair));
        Assert.IsEmpty(node.Map("settings").Entries.Concat(node.Map("users").Entries));
        Assert.AreEqual("0", node.Config("timeout"));
    }

    [TestMethod]
    public async Task Config_Renamed_IsNotReachableThroughCluster()
    {
        await using TestNode node = TestNode.DrawAsRedis(file: null, ["--rename-command", "CONFIG", "hidden"]);
        await node.StartAsync();
        using RedisConnection client = node.Connect();

        Assert.Contains("disabled or renamed", client.Run("CLUSTER CONFIG SET timeout 900"));
    }
}
