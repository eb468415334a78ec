using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Hosting;
using Marekvs.Abstractions.Modules;
using Marekvs.Abstractions.Services;
using static Marekvs.Abstractions.Commands.CommandFlags;
using static Marekvs.Abstractions.Commands.CommandRows;

namespace Marekvs.Modules.RedisCluster;

/// <summary>The commands of Redis Cluster: those that ask are answered, those that rearrange are refused.</summary>
public sealed class ClusterModule(
    IClusterMaintenance maintenance, IClusterTopology cluster, INodeState node, INodeSettings settings,
    IKeyspaceCalls keyspace, IKeyCostFeed costFeed, IRuntimeConfig config, IBackgroundTasks tasks)
    : IModule, IInfoFields
{
    private const CommandFlags Rearranges = Admin | Stale | NoAsyncLoading;
    private const string Varying = "nondeterministic_output";

    private readonly SlotCosts _costs = new(costFeed, config);

    private static Reply Disabled => Reply.Error("ERR This instance has cluster support disabled"u8);

    public string Name => "cluster";

    public long? ReadField(string name) => null;

    public void ResetStatistics() => _costs.Reset();

    public void Register(IModuleRegistry registry)
    {
        IEnumerable<CommandSpec> rows = [.. Asking(), .. OfSlots(), .. Rearranging()];
        rows = [.. rows.Select(static row => row.Guarded(NotOnStandalonePort)), .. new MaintenanceCommands(maintenance).Rows];
        registry.AddCommands("cluster", [.. rows.Select(row => row.Guarded(OnlyInCluster))]);
    }

    private CommandSpec[] Asking()
    {
        var members = new ClusterCommands(cluster, keyspace);
        var slots = new SlotCommands(cluster, settings.Read<bool>("diagnostics.longReplies"));
        return
        [
            Row("CLUSTER|INFO", 2, Loading | Stale, members.Info, "3.0.0", "O(1)",
                "Returns the state of the cluster.", Varying),
            Row("CLUSTER|MYID", 2, Stale, members.MyId, "3.0.0", "O(1)",
                "Returns the id of the node."),
            Row("CLUSTER|MYSHARDID", 2, Stale, members.MyShardId, "7.2.0", "O(1)",
                "Returns the id of the node's shard.", Varying),
            Row("CLUSTER|KEYSLOT", 3, Loading | Stale, ClusterCommands.KeySlot, "3.0.0",
                "O(N) where N is the number of bytes of the key.",
                "Returns the slot of a key."),
            Row("CLUSTER|COUNTKEYSINSLOT", 3, Stale | WholeKeyspace, members.CountKeysInSlot, "3.0.0",
                "O(N) where N is the number of keys of the node.",
                "Counts the node's keys in a slot."),
            Row("CLUSTER|GETKEYSINSLOT", 4, Stale | WholeKeyspace, members.GetKeysInSlot, "3.0.0",
                "O(N) where N is the number of keys of the node.",
                "Lists keys of the node in a slot.", Varying),
            Row("CLUSTER|SLOTS", 2, Stale, slots.Slots, "3.0.0", "O(N) where N is the number of ranges of slots.",
                "Returns the mapping of slots to nodes.", Varying),
            Row("CLUSTER|SHARDS", 2, Stale, slots.Shards, "7.0.0", "O(N) where N is the number of nodes.",
                "Returns the slots that each node coordinates.", Varying),
            Row("CLUSTER|NODES", 2, Stale, members.Nodes, "3.0.0", "O(N) where N is the number of nodes.",
                "Lists the nodes as this one sees them.", Varying).Guarded(OnlyWhenShown),
            Row("CLUSTER|LINKS", 2, Loading | Stale, members.Links, "7.0.0", "O(N) where N is the number of nodes.",
                "Lists connections to other nodes.", Varying),
            Row("CLUSTER|REPLICAS", 3, Admin | Stale, members.Replicas, "5.0.0",
                "O(N) where N is the number of nodes.",
                "Returns an empty list: no node is a replica of another.", Varying),
            Row("CLUSTER|SLAVES", 3, Admin | Stale, members.Replicas, "3.0.0", "O(N) where N is the number of nodes.",
                "Returns an empty list: no node is a replica of another.", Varying),
            Row("CLUSTER|COUNT-FAILURE-REPORTS", 3, Admin | Stale, members.CountFailureReports, "3.0.0",
                "O(N) where N is the number of nodes.",
                "Returns 0: nodes exchange no failure reports.", Varying),
            Row("CLUSTER|HELP", 2, Loading | Stale, Help(), "5.0.0", "",
                "Explains the subcommands."),
            Row("READONLY", 1, Fast | Loading | Stale, Accept, "3.0.0", "O(1)",
                "Does nothing: every node answers reads.").InCategories("connection"),
            Row("READWRITE", 1, Fast | Loading | Stale, Accept, "3.0.0", "O(1)",
                "Does nothing: every node accepts writes.").InCategories("connection"),
            Row("ASKING", 1, Fast, Accept, "3.0.0", "O(1)",
                "Does nothing: there are no ASK redirections.").InCategories("connection"),
        ];
    }

    private CommandSpec[] OfSlots()
    {
        const string OfAllKeys = "O(N) where N is the number of keys of the node.";
        var flushes = new SlotFlushes(cluster, keyspace, tasks);
        return
        [
            Row("CLUSTERSCAN", -2, ReadOnly | WholeKeyspace, KeySpec.SlotOnly(1, 1), new ClusterScan(cluster, node.RunId).Scan, "9.1.0",
                "O(1) for a call, O(N) for all where N is the number of keys.",
                "Iterates over the keys of the whole cluster.", Varying, "request_policy:special",
                "response_policy:special").InCategories("keyspace"),
            Row("CLUSTER|SLOT-STATS", -4, Stale | NoMulti | NoScript, new SlotStatistics(cluster, keyspace, _costs).Show, "8.2.0", OfAllKeys,
                "Returns key count, CPU time and traffic of the node's slots.", Varying, "request_policy:all_shards"),
            Row("SFLUSH", -3, Write | WholeKeyspace | Dangerous, flushes.FlushRanges, "8.0.0", OfAllKeys,
                "Removes the keys of some of the node's slots.").InCategories("keyspace"),
            Row("CLUSTER|FLUSHSLOT", -3, Write | Admin | WholeKeyspace | NoAsyncLoading, flushes.FlushSlot, "9.0.0",
                OfAllKeys,
                "Removes the keys of a slot in every database.").InCategories("keyspace"),
            Row("CLUSTER|MIGRATION", -4, Rearranges, SlotMigrations.Migration, "8.4.0", "O(1)",
                "Shows and cancels migrations of slots: none can be started."),
            Row("CLUSTER|GETSLOTMIGRATIONS", 2, Rearranges, SlotMigrations.List, "9.0.0", "O(1)",
                "Lists migrations of slots: none can be started."),
            Row("CLUSTER|CANCELSLOTMIGRATIONS", 2, Rearranges, SlotMigrations.Cancel, "9.0.0", "O(1)",
                "Cancels migrations of slots: none can be started."),
        ];
    }

    private static Reply Accept(in CommandCall call) => Reply.Ok;

    private static CommandHandler Help() => HelpText.For("CLUSTER",
        ("ACL (SETUSER <username> [<rule> ...] | DELUSER <username> [<username> ...] | LIST)", "Change or list the users of all nodes."),
        ("CONFIG (SET <parameter> <value> [...] | GET <pattern> [...] | UNSET <parameter> [...])", "Change or list the parameters of all nodes."),
        ("COUNTKEYSINSLOT <slot>", "Return the number of keys this node has in <slot>."),
        ("FLUSHSLOT <slot> [ASYNC|SYNC]", "Remove the keys of <slot> in every database, on all nodes."),
        ("FORGET <node-id>", "Remove a dead node from the whole cluster. Writes that only it has are lost."),
        ("GETKEYSINSLOT <slot> <count>", "Return names of keys this node has in <slot>."),
        ("INFO", "Return how the cluster is."),
        ("KEYSLOT <key>", "Return the slot of <key>."),
        ("LINKS", "Return the connections to other nodes."),
        ("MYID", "Return the id of this node."),
        ("MYSHARDID", "Return the id of this node's shard."),
        ("NODES", "Return the nodes as this one sees them, one a line:"),
        ("<id> <ip:port@mesh> <flags> <master> <ping> <pong> <epoch> <link> <slot> ...", "(the line)"),
        ("REMOVE <node-id> [FORCE]", "As FORGET. With FORCE, also if its region is unreachable or it may have a last replica."),
        ("REPAIR", "Start comparing this node's partitions with all their replicas."),
        ("REPLICAS <node-id>", "Return the replicas of a node; none has any."),
        ("SHARDS", "Return which slots each node serves first."),
        ("SLOT-STATS (SLOTSRANGE <first> <last> | ORDERBY <metric> [LIMIT <count>] [ASC|DESC])",
            "Return keys, time and traffic of the slots that this node serves first."),
        ("SLOTS", "Return ranges of slots with their nodes."));

    private static IEnumerable<CommandSpec> Rearranging()
    {
        (string Name, int Arity, string Since)[] rows =
        [
            ("ADDSLOTS", -3, "3.0.0"), ("ADDSLOTSRANGE", -4, "7.0.0"), ("BUMPEPOCH", 2, "3.0.0"),
            ("DELSLOTS", -3, "3.0.0"), ("DELSLOTSRANGE", -4, "7.0.0"), ("FAILOVER", -2, "3.0.0"),
            ("FLUSHSLOTS", 2, "3.0.0"), ("MEET", -4, "3.0.0"), ("REPLICATE", 3, "3.0.0"),
            ("RESET", -2, "3.0.0"), ("SAVECONFIG", 2, "3.0.0"), ("SET-CONFIG-EPOCH", 3, "3.0.0"),
            ("SETSLOT", -4, "3.0.0"), ("MIGRATESLOTS", -4, "9.0.0"),
        ];
        return rows.Select(row => Row(
            "CLUSTER|" + row.Name,
            row.Arity,
            row.Name == "RESET" ? Admin | NoScript | Stale : Rearranges,
            ClusterCommands.Refuse,
            row.Since,
            "O(1)",
            "Refused: nodes find each other and place slots by themselves.",
            row.Name == "BUMPEPOCH" ? [Varying] : []));
    }

    private static CommandHandler NotOnStandalonePort(CommandHandler handler) => (in CommandCall call) =>
        call.Session is IClientSession { IsStandalone: true } ? Disabled : handler(call);

    /// <summary>A node that can have no others answers as Redis does without cluster mode.</summary>
    private CommandHandler OnlyInCluster(CommandHandler handler) => (in CommandCall call) =>
        cluster.IsDistributed ? handler(call) : Disabled;

    /// <summary>By this command a client that was not told of a cluster finds out whether there is one. Those that
    /// were told ask for SLOTS or SHARDS, most of them.</summary>
    private CommandHandler OnlyWhenShown(CommandHandler handler) => (in CommandCall call) =>
        cluster.ShowsCluster ? handler(call) : Disabled;
}
