using System.Globalization;
using System.Text;
using System.Text.Json.Nodes;
using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Hosting;

namespace Marekvs.Modules.Backup.Node;

/// <summary>Shows the age of the last backup and the state of the archive.</summary>
public sealed class BackupReport(ISharedMaps maps, Archiver archiver) : IInfoSection, IMetricSource, IStatusSection
{
    private static readonly byte[] LastKey = [.. "last"u8];

    private readonly ISharedMap _map = maps.Open(NodeView.StatusMap);

    public string Section => "backup";

    public string Member => "backup";

    private long LastBackup => long.TryParse(_map.Entries.GetValueOrDefault(LastKey), CultureInfo.InvariantCulture, out long seconds) ? seconds : 0;

    public IEnumerable<(string Name, string Value)> ReadInfo() =>
    [
        ("last_cluster_backup_time", $"{LastBackup}"),
        ("archive_status", archiver.Status),
        ("archive_lag_seconds", $"{(long)archiver.Lag.TotalSeconds}"),
        ("archive_gaps", $"{archiver.Gaps}"),
    ];

    public IEnumerable<Metric> ReadMetrics() =>
    [
        new("last_backup_timestamp_seconds", "The time of the last cluster backup; 0 if there is none.", LastBackup),
        new("archive_failing", "1 while the journal cannot be archived.", archiver.Status == "failing" ? 1 : 0),
        new("archive_lag_seconds", "The age of the oldest write that may not be archived.", archiver.Lag.TotalSeconds),
        new("archive_gaps_total", "How often the journal was truncated before it was archived.", archiver.Gaps),
    ];

    public JsonNode? ReadStatus() => new JsonObject { ["last"] = LastBackup, ["archive"] = archiver.Status };

    internal static Task NoteBackupAsync(ISharedMaps maps, long unixSeconds) =>
        maps.Open(NodeView.StatusMap).Change(new Dictionary<byte[], byte[]?> { [LastKey] = Encoding.ASCII.GetBytes($"{unixSeconds}") });
}
