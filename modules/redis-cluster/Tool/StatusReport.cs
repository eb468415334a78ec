using System.Text.Json.Nodes;

namespace Marekvs.Modules.RedisCluster.Tool;

/// <summary>The output of <c>marekvs cluster status</c>.</summary>
internal sealed class StatusReport(ClusterSnapshot cluster, Finding[] findings)
{
    private const string Unknown = "unknown";

    private static readonly string[] ArchiveStates = ["failing", "ok", "off"];

    private (ExitCode Code, string Name, string Title) Health => findings.FirstOrDefault()?.Severity switch
    {
        Severity.Critical => (ExitCode.Critical, "critical", "clients are affected"),
        Severity.Warning => (ExitCode.Warning, "warning", "needs attention"),
        _ => (ExitCode.Ok, "healthy", "healthy"),
    };

    /// <summary>The worst state on any node.</summary>
    private string? Archive => Array.Find(ArchiveStates, state => cluster.Answering.Any(node => node.Info!["archive_status"] == state));

    private double? ArchiveLag => Archive is null or "off" ? null : cluster.Answering.Max(node => node.Info!.Number("archive_lag_seconds"));

    private double? FewestReplicas => cluster.Serving.Min(node => node.Info!.Number("effective_rf_min"));

    public static async Task<ToolResult> CreateAsync(NodeClient client, TimeSpan backupAgeMax) =>
        Create(await ClusterSnapshot.TakeAsync(client), backupAgeMax);

    public static ToolResult Create(ClusterSnapshot cluster, TimeSpan backupAgeMax)
    {
        var report = new StatusReport(cluster, new HealthCheck(cluster, backupAgeMax).Run());
        return new ToolResult(report.Health.Code, [.. report.WriteText()], report.WriteJson());
    }

    private static string NameOf(Severity severity) => severity.ToString().ToLowerInvariant();

    private IEnumerable<string> WriteText()
    {
        string backup = cluster.BackupAgeSeconds is { } age ? $"{Units.Duration(age)} ago" : cluster.LastBackup == 0 ? "never" : Unknown;
        return
        [
            $"Cluster {cluster.Id ?? "without an ID"}: {Health.Title}",
            "",
            .. WriteTable(),
            "",
            $"Replicas:    {cluster.Replicas} configured{(FewestReplicas is { } fewest ? $", at least {(int)fewest} of each partition" : "")}",
            $"Last backup: {backup}",
            $"Archive:     {Archive ?? Unknown}{(ArchiveLag is { } lag ? $", {Units.Duration(lag)} behind" : "")}",
            .. cluster.Absent.Length == 0 ? [] : new[] { $"Retained:    {DescribeRetained()}" },
            .. findings.SelectMany(finding => new[] { "", $"{finding.Severity}: {finding.Problem}", $"  {finding.Remedy}" }),
        ];
    }

    private string DescribeRetained() => $"up to {cluster.RetainedTombstones} tombstones per node, for " + string.Join(
        ", ", cluster.Absent.Select(member => $"node {member.Id} (absent for {Units.Duration(member.Seconds)})"));

    /// <summary>Columns without any value are left out.</summary>
    private IEnumerable<string> WriteTable()
    {
        (string Heading, Func<ClusterNode, string?> Read)[] all =
        [
            ("NODE", node => $"{node.Id}"), ("STATE", node => cluster.IsInSilentRegion(node) ? "unreachable" : node.State),
            ("ADDRESS", node => node.Address?.ToString()), ("REGION", node => node.Region), ("ZONE", node => node.Seen?["zone"]),
            ("VERSION", node => node.Info?["marekvs_version"]),
            ("PARTITIONS", node => node.Info?["cluster_partitions_held"]), ("LAG", node => cluster.LagBytesOf(node) is { } lag ? Units.Size(lag) : null),
        ];
        string[][] columns =
        [
            .. from column in all
               where cluster.Nodes.Any(node => column.Read(node) is { Length: > 0 })
               select cluster.Nodes.Select(node => column.Read(node) is { Length: > 0 } cell ? cell : "-").Prepend(column.Heading).ToArray(),
        ];
        return Enumerable.Range(0, cluster.Nodes.Count + 1)
            .Select(row => string.Join("  ", columns.Select(cells => cells[row].PadRight(cells.Max(cell => cell.Length)))).TrimEnd());
    }

    private JsonObject WriteJson() => new()
    {
        ["health"] = Health.Name,
        ["clusterId"] = cluster.Id,
        ["replicas"] = cluster.Replicas,
        ["effectiveReplicasMin"] = FewestReplicas,
        ["lastBackupTime"] = cluster.LastBackup,
        ["archiveStatus"] = Archive,
        ["archiveLagSeconds"] = ArchiveLag,
        ["retainedTombstones"] = cluster.RetainedTombstones,
        ["absent"] = new JsonArray([.. cluster.Absent.Select(
            member => new JsonObject { ["node"] = member.Id, ["seconds"] = member.Seconds })]),
        ["nodes"] = new JsonArray([.. cluster.Nodes.Select(node => new JsonObject
        {
            ["node"] = node.Id,
            ["state"] = node.State,
            ["address"] = node.Address?.ToString(),
            ["region"] = node.Region,
            ["zone"] = node.Seen?["zone"],
            ["version"] = node.Info?["marekvs_version"],
            ["partitions"] = node.Info?.Number("cluster_partitions_held"),
            ["lagBytes"] = cluster.LagBytesOf(node),
            ["error"] = node.Error,
        })]),
        ["findings"] = new JsonArray([.. findings.Select(finding => new JsonObject
        {
            ["severity"] = NameOf(finding.Severity),
            ["code"] = finding.Code,
            ["problem"] = finding.Problem,
            ["remedy"] = finding.Remedy,
        })]),
    };
}
