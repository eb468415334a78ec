namespace Marekvs.Host.Settings;

/// <summary>What a data directory consists of, that of a node and that of a backup.</summary>
internal static class DataLayout
{
    public const string Inheriting = "inheriting";
    public const string LoadedRdb = "rdb-loaded";
    public const string SavedRdb = "rdb-saved";
    public const string Lock = "lock";
    public const string Journal = "journal";
    public const string RecordKinds = "record-kinds";
    public const string Shared = "shared";
    public const string Following = "following";

    // The name of the provider follows.
    public const string StorePrefix = "store-";
    public const string ClusterPrefix = "cluster-";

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
