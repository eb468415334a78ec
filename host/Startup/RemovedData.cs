using System.Globalization;
using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Services;
using Marekvs.Abstractions.Storage;

namespace Marekvs.Host.Startup;

/// <summary>Sets the data of a node aside once it has been removed from its cluster, so that it
/// returns empty.</summary>
/// <remarks>The data directory may be a mount point, and may hold the user's files. So the node's own entries move into
/// a subdirectory. The marker goes last, and a start that is interrupted continues into the same
/// subdirectory.</remarks>
internal static class RemovedData
{
    private static readonly string[] Entries =
    [
        DataLayout.Journal, DataLayout.Shared, DataLayout.RecordKinds, DataLayout.Following, DataLayout.BackupMark,
        DataLayout.LoadedRdb, DataLayout.SavedRdb, DataLayout.BudgetRuns, DataLayout.Conflicts,
    ];

    /// <param name="data">The data directory, which is locked.</param>
    /// <param name="provider">The name of the cluster provider.</param>
    /// <param name="dump">The node's RDB file. An empty member does not start beside it.</param>
    /// <returns>Where the data is now; null if the node has not been removed.</returns>
    public static string? SetAside(string data, string provider, string dump)
    {
        string cluster = Path.Combine(data, DataLayout.ClusterPrefix + provider);
        string marker = Path.Combine(cluster, ClusterContext.RemovedFileName);
        if (!File.Exists(marker))
        {
            return null;
        }

        string name = string.Create(
            CultureInfo.InvariantCulture, $"removed-{File.GetLastWriteTimeUtc(marker):yyyyMMdd-HHmmss}");
        string aside = Path.Combine(data, name);
        DataLayout.Create(aside);
        IEnumerable<string> dumps = Path.GetRelativePath(data, dump) == Path.GetFileName(dump) ? [dump] : [];
        Move(
            [
                .. Entries.Select(entry => Path.Combine(data, entry)).Concat(dumps).Where(Path.Exists),
                .. Directory.GetDirectories(data, DataLayout.StorePrefix + "*"),
            ],
            data, aside);
        string clusterAside = Directory.CreateDirectory(Path.Combine(aside, Path.GetFileName(cluster))).FullName;
        Move([.. Directory.GetFileSystemEntries(cluster).Where(path => path != marker)], cluster, clusterAside);
        DiskSync.SyncDirectory(aside);
        DiskSync.Rename(marker, Path.Combine(cluster, ClusterContext.ReturningFileName));
        return aside;
    }

    private static void Move(string[] paths, string from, string to)
    {
        foreach (string path in paths)
        {
            // This moves files too.
            Directory.Move(path, Path.Combine(to, Path.GetFileName(path)));
        }

        DiskSync.SyncDirectory(to);
        DiskSync.SyncDirectory(from);
    }
}
