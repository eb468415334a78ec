using System.Reflection;
using Marekvs.Cluster.Coordination;
using Marekvs.Modules.RedisReplication;
using Marekvs.Storage.Engine;

namespace Marekvs.Host.Tests.Plugins;

/// <summary>Which folder of a project may refer to which, checked on what the build made.</summary>
[TestClass]
public sealed class LayerTests
{
    /// <summary>From the lowest to the highest; the last is the project's own directory, which puts the rest together.
    /// </summary>
    private static readonly string[][] Engine =
    [
        ["Jobs", "Journal"],
        [
            "Builds", "Calls", "Causality", "Collections", "Cursors", "Deletes", "Eviction", "Expiry", "Keys", "Memory",
            "Notifications", "RemoteKeys", "Repair", "Replication", "Store", "Subscribers", "Tombstones", "Values", "Waits",
            "Checkpoints", "Conflicts",
        ],
        ["Backups", "Export", "Extensions", "Migration"],
        [""],
    ];

    private static readonly string[][] Gossip =
    [
        ["Wire"], ["Applying", "Identity", "Placement"], ["Membership"], ["Ownership"], ["AntiEntropy"], ["Replication"],
        ["Publishing", "Reads", "Routing"], ["Transport"], [""],
    ];

    private static readonly string[][] Coordination = [["Wire"], ["Calls", "Handoff"], ["Serving"], ["Forwarding"], ["", "Sharing"]];

    /// <summary>What serves connections knows each other by way of the session.</summary>
    private static readonly string[][] Host =
    [
        ["Extensions",  "Resp", "Settings", "Sockets"], ["Plugins", "Tls"],
        ["Access", "Builtins", "Commands", "Connections", "Diagnostics"],
        ["State"], ["Parameters"], ["ClusterWide"], ["Services"], ["Startup"], [""],
    ];

    private static Assembly GossipAssembly =>
        Assembly.LoadFrom(Path.Combine(PluginRoot.HostPlugins, "cluster/gossip/Marekvs.Cluster.Gossip.dll"));

    private static Assembly HostAssembly => Assembly.LoadFrom(Path.Combine(PluginRoot.HostDirectory, "Marekvs.Host.dll"));

    [TestMethod]
    public void Engine_Folders_ReferToLowerOnesAlone() =>
        AssertLayers(typeof(Keyspace).Assembly, "storage/engine", Engine);

    [TestMethod]
    public void Gossip_Folders_ReferToLowerOnesAlone() => AssertLayers(GossipAssembly, "cluster/gossip", Gossip);

    [TestMethod]
    public void Coordination_Folders_ReferToLowerOnesAlone() => AssertLayers(typeof(CallRouter).Assembly, "cluster/coordination", Coordination);

    [TestMethod]
    public void Host_Folders_ReferToLowerOnesAlone() => AssertLayers(HostAssembly, "host", Host);

    [TestMethod]
    public void RedisReplication_RdbReading_RefersToNoOtherFolder_AndOnlyImportRefersToImport() =>
        AssertLayers(typeof(ReplicationNode).Assembly, "modules/redis-replication", [["RdbReading"], ["Following", "Replicas", "Sharding", ""], ["Import"]]);

    [TestMethod]
    public void Search_Folders_ReferToLowerOnesAlone() => AssertLayers(
        Assembly.LoadFrom(Path.Combine(PluginRoot.HostPlugins, "modules/search/Marekvs.Modules.Search.dll")), "modules/search",
        [["Values"], ["Text", "Expressions"], ["Schema"], ["Catalog"], ["Indexing"], ["Queries"], ["Matching", "Aggregation"], ["Planning"], ["Distribution"], ["Commands", "Suggestions"], ["", "Rdb"]]);

    [TestMethod]
    public void TimeSeries_Folders_ReferToLowerOnesAlone() => AssertLayers(
        Assembly.LoadFrom(Path.Combine(PluginRoot.HostPlugins, "modules/timeseries/Marekvs.Modules.TimeSeries.dll")), "modules/timeseries",
        [["Samples"], ["Records"], ["Ranges"], ["Writing"], ["Indexing"], ["Queries"], ["Commands", "Exchange"], [""]]);

    /// <summary>To understand one type of a cycle is to understand all.</summary>
    [TestMethod]
    public void LargestCycleOfTypes_IsSmall()
    {
        foreach (Assembly assembly in new[] { typeof(Keyspace).Assembly, typeof(CallRouter).Assembly, GossipAssembly, HostAssembly })
        {
            IReadOnlyList<Type> cycle = new TypeGraph(assembly).LargestCycle();
            IEnumerable<string> names = cycle.Select(type => type.Name).Order(StringComparer.Ordinal);
            Assert.IsLessThan(15, cycle.Count, string.Join(", ", names));
        }
    }

    private static void AssertLayers(Assembly assembly, string project, string[][] layers)
    {
        var folders = new SourceFolders(Path.Combine(PluginRoot.Repository, project));
        int levelOf(Type type)
        {
            string? folder = folders.Of(type);
            int level = Array.FindIndex(layers, layer => layer.Contains(folder));
            Assert.IsGreaterThanOrEqualTo(
                0, level, $"{type} is in a folder without a place among the layers: {folder ?? "none"}");
            return level;
        }

        var graph = new TypeGraph(assembly);
        string[] upwards =
        [
            .. graph.References.Where(reference => levelOf(reference.To) > levelOf(reference.From))
                .Select(reference => $"{folders.Of(reference.From)}/{reference.From.Name} refers to " +
                    $"{folders.Of(reference.To)}/{reference.To.Name}")
                .Order(StringComparer.Ordinal),
        ];
        Assert.IsEmpty(upwards, $"{project} refers upwards:\n{string.Join('\n', upwards)}");
    }
}
