using Marekvs.Abstractions.Storage;

namespace Marekvs.Storage.RocksDb;

/// <summary>Turns the library's status texts into words that say what to do.</summary>
internal static class RocksDbFailure
{
    public const string DamageAdvice = "Files are damaged or missing; restore the directory from a backup or from another node.";

    private const string DiskFull = "No space left";
    private const string Stall = "Write stall";

    /// <summary>A write or a flush failed. Without a log of its own the library then takes nothing more until it is
    /// opened again, unless the disk was only full.</summary>
    public static StorageException AtWriting(string action, string path, Exception cause) =>
        new(At(action, path, cause).Message, cause)
        {
            MustReopen = !LacksRoom(cause.Message),
            HoldsUnwritten = LacksRoom(cause.Message),
        };

    /// <summary>Whether a write was refused because it would have to wait for older ones. They go on by themselves, once
    /// the disk has room.</summary>
    public static bool IsWait(Exception cause) => Has(cause.Message, Stall);

    public static StorageException At(string action, string path, Exception cause)
    {
        string text = cause.Message.TrimEnd();
        return new StorageException($"rocksdb in {path} {action}: {text}. {Advice(text)}", cause);
    }

    private static string Advice(string text)
    {
        if (Has(text, "lock hold by current process") || Has(text, "/LOCK:"))
        {
            return "Another process or store holds the directory; stop the other node or give this one its own data " +
                "directory.";
        }

        if (LacksRoom(text))
        {
            return "Make room on the disk; writing goes on by itself.";
        }

        if (Has(text, "Permission denied") || Has(text, "Read-only file system"))
        {
            return "Give the user of this process write access to the directory.";
        }

        if (Has(text, "Corruption") || Has(text, "No such file") || Has(text, "checksum"))
        {
            return DamageAdvice;
        }

        return "Check the disk and the directory's permissions.";
    }

    private static bool LacksRoom(string text) => Has(text, DiskFull) || Has(text, Stall);

    private static bool Has(string text, string part) => text.Contains(part, StringComparison.OrdinalIgnoreCase);
}
