namespace Marekvs.Abstractions.Services;

/// <summary>What a data directory consists of, that of a node and that of a backup.</summary>
public static class DataLayout
{
    /// <summary>The file that marks an unfinished load of an RDB file.</summary>
    public const string Inheriting = "inheriting";

    /// <summary>The fingerprint of the RDB file that was loaded.</summary>
    public const string LoadedRdb = "rdb-loaded";

    /// <summary>The fingerprint of the RDB file that was saved last.</summary>
    public const string SavedRdb = "rdb-saved";

    /// <summary>The lock file.</summary>
    public const string Lock = "lock";

    /// <summary>The directory of the journal.</summary>
    public const string Journal = "journal";

    /// <summary>The list of record kinds in use.</summary>
    public const string RecordKinds = "record-kinds";

    /// <summary>The directory of shared maps.</summary>
    public const string Shared = "shared";

    /// <summary>The state of replication from a Redis master.</summary>
    public const string Following = "following";

    /// <summary>The history of this node's runs, by which budgets recognise a restored disk.</summary>
    public const string BudgetRuns = "budget-runs";

    /// <summary>The conflict log.</summary>
    public const string Conflicts = "conflicts";

    /// <summary>The file that marks a backup.</summary>
    public const string BackupMark = "is-backup";

    /// <summary>The directory of a store, before the provider's name.</summary>
    public const string StorePrefix = "store-";

    /// <summary>The directory of a cluster provider, before its name.</summary>
    public const string ClusterPrefix = "cluster-";

    /// <summary>Whether a directory is a backup on which no node has started yet.</summary>
    public static bool IsUnusedBackup(string directory) =>
        File.Exists(Path.Combine(directory, BackupMark)) && !File.Exists(Path.Combine(directory, Lock));

    /// <summary>Only who runs the node reads the data of a directory that it makes; one that is there is its owner's affair.
    /// </summary>
    public static void Create(string path)
    {
        if (OperatingSystem.IsWindows())
        {
            Directory.CreateDirectory(path);
        }
        else
        {
            Directory.CreateDirectory(path, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
        }
    }
}
