using System.Reflection;
using Marekvs.Abstractions.Modules;
using Marekvs.Host.Plugins;
using Marekvs.Host.Tests.Cluster;
using Marekvs.Host.Tests.Startup;
using Marekvs.Testing;

namespace Marekvs.Host.Tests.Plugins;

/// <summary>The features are loaded without being named, and each can be disabled.</summary>
[TestClass]
public sealed class FeatureTests
{
    private const string Disabled = "MAREKVS_DISABLED_FEATURES";

    private static readonly (string, string) NoFeatures = (Disabled, string.Join(',', TestNode.Features.Select(feature => feature.Name).Distinct()));
    private static readonly (string, string) OnlyServer = (Disabled, string.Join(',', TestNode.Features.Select(feature => feature.Name).Except(["server"])));

    [TestMethod]
    public async Task Host_WithoutModulesAndFeatures_AnswersPing()
    {
        await using TestNode node = await TestNode.StartAsync([], NoFeatures, ("MAREKVS_PORT_SENTINEL", "auto"));
        using RedisConnection client = node.Connect();

        Assert.IsEmpty(node.Blueprint.Plugins.Extensions);
        Assert.AreEqual("+PONG\r\n", client.Run("PING"));
        Assert.StartsWith("-ERR unknown ", client.Run("INFO"));
        Assert.IsNull(node.Server.HttpEndPoint);
        Assert.AreEqual(0, node.Server.Ports.Own.Sentinel);
    }

    [TestMethod]
    [DataRow("admin", "BACKUP STATUS")]
    [DataRow("admin", "DEBUG HELP")]
    [DataRow("admin", "MIGRATE")]
    [DataRow("backup", "SNAPSHOT HELP")]
    [DataRow("diagnostics", "SLOWLOG LEN")]
    [DataRow("diagnostics", "MEMORY STATS")]
    [DataRow("diagnostics", "CONFLICTS STATS")]
    [DataRow("redis-cluster", "CLUSTER INFO")]
    [DataRow("redis-replication", "REPLICAOF NO ONE")]
    [DataRow("redis-replication", "REPLCONF capa eof")]
    [DataRow("tracking", "CLIENT GETREDIR")]
    public async Task Command_OfAFeature_ExistsUnlessThatIsDisabled(string feature, string command)
    {
        await using TestNode with = await TestNode.StartAsync(["strings"]);
        await using TestNode without = await TestNode.StartAsync(["strings"], (Disabled, feature));
        using RedisConnection one = with.Connect();
        using RedisConnection other = without.Connect();

        Assert.DoesNotContain("unknown", one.Run(command));
        Assert.StartsWith("-ERR unknown ", other.Run(command));
        Assert.AreEqual(other.Run("MODULE LIST"), one.Run("MODULE LIST"));
        Assert.AreEqual(other.Run("INFO modules"), one.Run("INFO modules"));
    }

    [TestMethod]
    public async Task ServerCommands_WithoutOtherFeatures_AnswerAsOnAnIdleNode()
    {
        await using TestNode with = await TestNode.StartAsync(["strings"]);
        await using TestNode without = await TestNode.StartAsync(["strings"], OnlyServer);
        using RedisConnection one = with.Connect();
        using RedisConnection other = without.Connect();
        string[] commands =
        [
            "CONFIG SET slowlog-log-slower-than 0 commandlog-request-larger-than 0 replica-read-only no tracking-table-max-keys 5",
            "CONFIG GET slowlog* repl* master* tracking*", "SET k v", "WAIT 0 0", "ROLE", "SAVE", "CONFIG RESETSTAT", "RESET",
        ];

        foreach (string command in commands)
        {
            Assert.AreEqual(one.Run(command), other.Run(command), command);
        }

        Assert.Contains("redis_version:", other.Run("INFO everything"));
        Assert.Contains("role:master\r\n", other.Run("INFO replication"));
        Assert.Contains("sync_full:0\r\n", other.Run("INFO stats"));
    }

    [TestMethod]
    public async Task UnknownFeature_IsAnError()
    {
        await using TestNode node = TestNode.Draw([], (Disabled, "sentinal"));

        Assert.StartsWith("unknown feature \"sentinal\"; did you mean \"sentinel\"?; there are admin, ", node.Mistakes.Single());
    }

    [TestMethod]
    [TestCategory(Tier.Integration)]
    public async Task Nodes_WithDifferentFeatures_FormACluster()
    {
        await using TestNode full = await GossipNode.ServeAsync(1);
        await using TestNode bare = await GossipNode.ServeAsync(2, NoFeatures, GossipNode.SeedOf(full));
        using RedisConnection writer = bare.Connect();
        using RedisConnection reader = full.Connect();

        Assert.AreEqual("+OK\r\n", writer.Run("SET k v"));

        await Eventually.HoldsAsync("the write has arrived", () => reader.Run("GET k") == "$1\r\nv\r\n");
    }

    [TestMethod]
    public void CompiledInFeatures_AreThoseOfThePluginsFolder()
    {
        IEnumerable<string> inFolders =
            from name in PluginFolder.Names(PluginRoot.HostPlugins, FeaturePlugins.Kind)
            let assembly = Assembly.Load(AssemblyName.GetAssemblyName(PluginFolder.FindAssembly(PluginRoot.HostPlugins, FeaturePlugins.Kind, name, [])!))
            from type in assembly.GetCustomAttribute<MarekvsPluginAttribute>()!.Types
            select $"{name} {type}";

        Assert.IsNotEmpty(TestNode.Features);
        Assert.AreEqual(string.Join('\n', inFolders), string.Join('\n', TestNode.Features.Select(feature => $"{feature.Name} {feature.Type}")));
    }
}
