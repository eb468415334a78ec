using Marekvs.Abstractions;
using static Marekvs.Modules.RedisCluster.Tool.Severity;

namespace Marekvs.Modules.RedisCluster.Tool;

/// <summary>Derives from the nodes' reports what is wrong with a cluster, and what to do. A missing field causes no finding.</summary>
/// <param name="cluster">The reports.</param>
/// <param name="backupAgeMax">The age at which a backup is overdue; zero for none.</param>
internal sealed class HealthCheck(ClusterSnapshot cluster, TimeSpan backupAgeMax)
{
    private const double LagBytesMax = 16 << 20;
    private const double RegionLagSecondsMax = 30;
    private const double ClockSecondsMax = 1;

    /// <summary>The findings, the worst first.</summary>
    public Finding[] Run() =>
    [
        .. CheckRegions().Concat(cluster.Nodes.SelectMany(CheckMembership)).Concat(cluster.Answering.SelectMany(CheckNode))
            .Concat(cluster.Serving.GroupBy(node => node.Region).SelectMany(CheckPartitions))
            .Concat(CheckProtocols()).Concat(CheckReplication()).Concat(CheckClocks()).Concat(CheckAgreement()).Concat(CheckBackups())
            .Concat(CheckDeparted()).OrderBy(finding => finding.Severity),
    ];

    /// <summary>Nothing here distinguishes a lost region from a broken link, so no remedy may discard its writes.</summary>
    private IEnumerable<Finding> CheckRegions() =>
        from node in cluster.Nodes
        where cluster.IsInSilentRegion(node)
        group node by node.Region into region
        let running = region.Intersect(cluster.Answering).ToArray()
        select new Finding(
            running.Length > 0 ? Critical : Warning, "region_unreachable",
            $"Region {Units.Region(region.Key)} ({Units.Nodes(region)}) is unreachable from here{Since(region.Min(cluster.SilenceOf))}. " +
            (running.Length > 0 ? $"It is still running: this tool reached {Units.Nodes(running)}." : "It may still be serving clients."),
            "Check the link, and the region from its own side. Keep its nodes and their data: its writes merge when it is reachable again.");

    private string Since(double? seconds) =>
        seconds is { } ago && cluster.Entry.Number("server_time_usec") is { } now
            ? $" since {Units.Time((now / 1e6) - ago)} ({Units.Duration(ago)})"
            : "";

    private IEnumerable<Finding> CheckMembership(ClusterNode node)
    {
        if (node.Seen is null && HasProtocolConflict(cluster.Entry))
        {
            // It may be running with the other protocol, and then must be neither replaced nor removed.
            yield break;
        }

        if (cluster.HasOtherId(node))
        {
            yield return new(Critical, "id_mismatch", $"Node {node.Id} has cluster ID {node.Info!["cluster_id"]}, so it exchanges no data with this cluster.",
                "Stop the nodes whose data is not wanted, and start them with empty data directories.");
        }
        else if (cluster.IsInSilentRegion(node))
        {
            yield break;
        }
        else if (node is { State: "down", Info: null })
        {
            yield return new(Warning, "node_down",
                $"Node {node.Id} is unreachable from here{Since(cluster.SilenceOf(node))}. It has stopped, or is cut off and may still be serving.",
                "Check its process and the network. Replacing or removing it loses the writes that only it has; " +
                $"marekvs cluster remove {node.Id} --dry-run shows which.");
        }
        else if (node.State == "down" && !SpeaksOtherProtocol(node))
        {
            yield return new(Critical, "node_isolated", $"Node {node.Id} is running, but its gossip does not reach the cluster.",
                "Check its log, the network and firewall for its gossip port, and MAREKVS_CLUSTER_SECRET.");
        }
        else if (node.Info is null)
        {
            yield return new(Warning, "node_not_checked", $"Node {node.Id} is {node.State}, but could not be checked ({node.Error}).",
                "Run this where the nodes' client ports are reachable, as a user that all nodes know.");
        }
        else if (node.State == "leaving")
        {
            yield return new(Warning, "node_leaving", $"Node {node.Id} is draining.", "Stop it once its handoff is confirmed, or restart it to keep it.");
        }

        if (node.Seen?["compatible"] == "0")
        {
            yield return new(Warning, "node_incompatible", $"Node {node.Id} exchanges no data, because its record kinds differ.",
                "Run the same version and modules on all nodes.");
        }
    }

    /// <summary>Members that have left are not in the table.</summary>
    private IEnumerable<Finding> CheckDeparted() =>
        from member in cluster.Absent
        where cluster.Nodes.All(node => node.Id != member.Id)
        select new Finding(
            Notice, "node_left", $"Node {member.Id} has left, and data is retained for its return.",
            $"If it is gone for good: marekvs cluster remove {member.Id}");

    private static IEnumerable<Finding> CheckNode(ClusterNode node)
    {
        InfoFields info = node.Info!;
        string? refusal = info["cluster_refusal"] ?? info["cluster_write_refusal"];
        if (refusal?.StartsWith("LOADING", StringComparison.Ordinal) == true)
        {
            string progress = refusal.Split(": ", 2) is [_, string detail] ? $": {detail}" : "";
            yield return new(Warning, "node_joining", $"Node {node.Id} is joining{progress}.", "Wait. If it makes no progress, its log says why.");
        }
        else if (refusal is not null)
        {
            yield return new(Critical, "node_refusing", $"Node {node.Id} refuses clients: {refusal}.", "Correct that cause; its log has the details.");
        }
        else if (info["aof_last_write_status"] == "err")
        {
            yield return new(Critical, "journal_failed", $"Node {node.Id} cannot write its journal.", "Check its disk and its free space.");
        }

        if (info.Number("cluster_gossip_refused_other_id_total") > 0)
        {
            yield return new(Notice, "other_cluster_seen", $"Since its start, node {node.Id} was contacted by a node with another cluster ID.",
                "Its log has the address. Stop that node, or start it with an empty data directory.");
        }

        if (info.List("cluster_users_drift") is [_, ..] users)
        {
            yield return new(Warning, "users_drift", $"On node {node.Id}, these users differ from the cluster's: {string.Join(", ", users)}.",
                "Set them for all nodes with CLUSTER ACL SETUSER.");
        }

        if (info.List("cluster_settings_drift") is [_, ..] settings)
        {
            yield return new(Warning, "settings_drift", $"On node {node.Id}, these settings differ from the cluster's: {string.Join(", ", settings)}.",
                "Set them for all nodes with CLUSTER CONFIG SET.");
        }

        if (info["archive_status"] == "failing")
        {
            string lag = info.Number("archive_lag_seconds") is { } seconds ? $", and is {Units.Duration(seconds)} behind" : "";
            yield return new(Warning, "archive_failing", $"Node {node.Id} cannot archive its journal{lag}.",
                "Make the archive reachable and writable; the node's log has the error. Then take a backup with marekvs backup.");
        }
    }

    private IEnumerable<Finding> CheckPartitions(IGrouping<string, ClusterNode> region)
    {
        string where = region.Key.Length == 0 ? "" : $" in region {region.Key}";
        int most(string field) => (int)(region.Max(node => node.Info!.Number(field)) ?? 0);
        (int unavailable, int few, int moving) =
            (most("cluster_partitions_out_of_reach"), most("underreplicated_partitions"), most("cluster_partitions_rebalancing"));
        if (unavailable > 0)
        {
            yield return new(Critical, "no_replica", $"{unavailable} partitions{where} have no reachable replica.",
                "Start or reconnect the nodes that are down. Only if their disks are lost, restore a backup, or give those keys up with marekvs cluster remove --force.");
        }

        if (few > unavailable)
        {
            yield return new(Warning, "too_few_replicas", $"{few} partitions{where} have fewer than {cluster.Replicas} replicas.",
                cluster.Nodes.Count(node => node.Region == region.Key && node.State is "active" or "joining") < cluster.Replicas
                    ? $"Run at least {cluster.Replicas} nodes{where}, or lower MAREKVS_REPLICAS."
                    : "Wait while the nodes copy them, and stop no other node meanwhile.");
        }

        if (moving > unavailable)
        {
            yield return new(Warning, "rebalancing",
                $"{moving} partitions{where} are moving to new owners; {100 * (Limits.Partitions - moving) / Limits.Partitions}% are in place.",
                "Wait until that is done before you stop a node.");
        }
    }

    private IEnumerable<Finding> CheckProtocols()
    {
        ClusterNode[] refusing = [.. cluster.Answering.Where(node => HasProtocolConflict(node.Info!))];
        ClusterNode[] others = [.. cluster.Answering.Where(SpeaksOtherProtocol)];
        string? evidence = others.Length > 0 ? $"It differs between {Units.Nodes(others)} and the node that was queried"
            : refusing.Length > 0 ? $"The log of {Units.Nodes(refusing)} has the address of a refused node"
            : null;
        if (evidence is not null)
        {
            yield return new(Critical, "protocol_mismatch", $"Nodes refuse each other, because they do not speak the same peer protocol. {evidence}.",
                "Stop all nodes, upgrade them to the same version, and start them again.");
        }
    }

    private static bool HasProtocolConflict(InfoFields info) => info.Number("cluster_protocol_conflict") > 0;

    private bool SpeaksOtherProtocol(ClusterNode node) => node.Info is { } info && info["cluster_protocol"] != cluster.Entry["cluster_protocol"];

    private IEnumerable<Finding> CheckReplication()
    {
        foreach (ClusterNode node in cluster.Nodes.Where(node => node.State == "active"))
        {
            ClusterNode[] cutOff =
            [
                .. cluster.Serving.Where(other => other.State == "active" &&
                    other.Peers.Any(peer => peer.Number == node.Id && peer.Fields["peer_connected"] == "0")),
            ];
            if (cutOff.Length > 0)
            {
                yield return new(Warning, "not_connected", $"Node {node.Id} has no replication connection with {Units.Nodes(cutOff)}.",
                    "If that lasts, check the network and firewall for the mesh ports, and the nodes' logs.");
            }

            if (cluster.LagBytesOf(node) is > LagBytesMax and double lag)
            {
                yield return new(Warning, "lag", $"Node {node.Id} is {Units.Size(lag)} behind.", "Check its disk, CPU and network, or write less.");
            }
        }

        foreach (IGrouping<string?, InfoFields> region in cluster.Serving
            .SelectMany(node => node.Info!.Lines("region"), (_, line) => line.Fields)
            .Where(fields => fields["members_connected"] != "0").GroupBy(fields => fields["name"]))
        {
            if (region.Max(fields => fields.Number("lag_seconds")) is > RegionLagSecondsMax and double lag)
            {
                yield return new(Warning, "region_lag", $"Region {region.Key} is {Units.Duration(lag)} behind.", "Check its nodes and the link to it.");
            }
        }
    }

    /// <summary>Clocks are compared with the median, since the entry node's own may be the wrong one.</summary>
    private IEnumerable<Finding> CheckClocks()
    {
        (int Id, double Ahead)[] clocks =
        [
            .. from node in cluster.Nodes
               let ahead = node.Seen?["self"] == "1" ? 0 : node.Seen?.Number("peer_clock_ahead_seconds")
               where ahead is not null
               orderby ahead
               select (node.Id, ahead.Value),
        ];
        return
            from clock in clocks
            let skew = clock.Ahead - clocks[clocks.Length / 2].Ahead
            where Math.Abs(skew) > ClockSecondsMax
            select new Finding(
                Warning, "clock_skew", $"The clock of node {clock.Id} is {Units.Duration(Math.Abs(skew))} {(skew > 0 ? "ahead" : "behind")}.",
                "Synchronise the clocks with NTP.");
    }

    private IEnumerable<Finding> CheckAgreement()
    {
        if (GroupBy("marekvs_version") is [_, _, ..] versions)
        {
            yield return new(Notice, "mixed_versions",
                $"The nodes run different versions: {string.Join("; ", versions.Select(version => $"{version.Key} on {Units.Nodes(version)}"))}.",
                "Finish the upgrade, one node at a time.");
        }

        if (GroupBy("acl_fingerprint") is [_, _, ..] users && !cluster.Answering.Any(node => node.Info!.List("cluster_users_drift").Length > 0))
        {
            yield return new(Warning, "users_differ", $"The users or passwords differ between {string.Join(" and ", users.Select(Units.Nodes))}.",
                "Compare ACL LIST on these nodes, and set users for all nodes with CLUSTER ACL SETUSER.");
        }

        if (GroupBy("config_fingerprint") is [_, _, ..] settings && !cluster.Answering.Any(node => node.Info!.List("cluster_settings_drift").Length > 0))
        {
            yield return new(Notice, "settings_differ", $"The settings differ between {string.Join(" and ", settings.Select(Units.Nodes))}.",
                "Unless that is intended, compare CONFIG GET * on these nodes, and use CLUSTER CONFIG SET.");
        }
    }

    private IEnumerable<Finding> CheckBackups()
    {
        const string Remedy = "Take one with marekvs backup, and schedule it.";
        if (backupAgeMax > TimeSpan.Zero && cluster.LastBackup == 0)
        {
            yield return new(Notice, "no_backup", "The cluster has never been backed up.", Remedy);
        }
        else if (backupAgeMax > TimeSpan.Zero && cluster.BackupAgeSeconds is { } age && age > backupAgeMax.TotalSeconds)
        {
            yield return new(Warning, "old_backup", $"The last backup is {Units.Duration(age)} old.", Remedy);
        }
    }

    private IGrouping<string?, ClusterNode>[] GroupBy(string field) =>
        [.. cluster.Answering.GroupBy(node => node.Info![field]).Where(group => group.Key is not null)];
}
