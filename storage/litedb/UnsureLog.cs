using Marekvs.Abstractions.Storage;

namespace Marekvs.Storage.LiteDb;

/// <summary>
/// Knows whether the database's log can be trusted. Its pages bear no checksums and reach the disk in any order: after
/// a power loss the last page of a batch may be there and others not, and the library would take it for whole. So a log
/// that was being written is dropped at the next start, and the journal tells again what was in it. Only while the log
/// is moved into the file is it needed, and before that all of it is made safe.
/// </summary>
/// <remarks>The pages of LiteDB's log have no checksums and reach the disk in any order, so half a batch could count
/// as whole after an unclean stop. The journal has all of it. While a file <c>rows-log.unsure</c> exists, the database
/// file is complete without the log.</remarks>
/// <param name="path">The database.</param>
internal sealed class UnsureLog(string path)
{
    private static readonly TimeSpan WriteWithin = TimeSpan.FromMinutes(1);

    private readonly string _directory = Path.GetDirectoryName(path)!;
    private readonly string _logPath = Path.ChangeExtension(path, null) + "-log.db";
    private readonly string _markPath = Path.ChangeExtension(path, null) + "-log.unsure";

    /// <summary>Whether the log is being written.</summary>
    public bool IsUnsure { get; private set; } = File.Exists(Path.ChangeExtension(path, null) + "-log.unsure");

    public long Length => new FileInfo(_logPath) is { Exists: true } file ? file.Length : 0;

    /// <summary>Removes a log that was being written when the process or the machine ended.</summary>
    public void DropIfUnsure()
    {
        if (IsUnsure)
        {
            Drop();
        }
    }

    /// <summary>Removes the log of a closed database durably.</summary>
    public void Drop()
    {
        File.Delete(_logPath);
        DiskSync.SyncDirectory(_directory);
        Forget();
    }

    /// <summary>The log is about to be written; the file holds everything else.</summary>
    public void BeginUnsure()
    {
        if (!IsUnsure)
        {
            File.WriteAllBytes(_markPath, []);
            DiskSync.SyncDirectory(_directory);
            IsUnsure = true;
        }
    }

    /// <summary>Waits until the library has written the log.</summary>
    /// <param name="length">The low 32 bits of the length it will have, which is all that the library tells. It writes in the background.</param>
    /// <exception cref="IOException">It could not be written.</exception>
    public void AwaitLength(int length)
    {
        if (!SpinWait.SpinUntil(() => unchecked((int)Length - length) >= 0, WriteWithin))
        {
            throw new IOException($"{_logPath} ends after {Length} bytes, before what was written");
        }
    }

    /// <summary>Syncs the log: the file is going to need it.</summary>
    public void MakeSure()
    {
        if (Length > 0)
        {
            DiskSync.SyncFile(_logPath);
        }

        if (IsUnsure)
        {
            Forget();
        }
    }

    private void Forget()
    {
        File.Delete(_markPath);
        DiskSync.SyncDirectory(_directory);
        IsUnsure = false;
    }
}
