using Marekvs.Abstractions.Storage;

namespace Marekvs.Storage.LiteDb;

/// <summary>
/// A copy of the database without its free space, which LiteDB never returns. It is filled in key order, and batches that are committed
/// meanwhile are repeated on the part that it already has. Nothing refers to it before <see cref="Replace"/>, so a start simply deletes it.
/// </summary>
/// <remarks>Not thread-safe. The source must not change during a call.</remarks>
internal sealed class CompactedCopy : IDisposable
{
    /// <summary>The disk space that copying needs besides the copy.</summary>
    public const long WorkingBytes = 4 * LogBytesMax;

    private const long LogBytesMax = 4 * 1024 * 1024;
    private const int StepRows = 256;
    private const long StepBytes = 1024 * 1024;

    private readonly string _original;
    private readonly LiteDbFile _file;

    // The first key that is not copied; null when all are.
    private byte[]? _next = [];

    public CompactedCopy(string original)
    {
        Delete(_original = original);
        _file = new LiteDbFile(PathOf(original), isRepair: false);
    }

    public static string PathOf(string original) => Path.ChangeExtension(original, null) + "-compacted.db";

    public static void Delete(string original)
    {
        foreach (string file in Directory.GetFiles(Path.GetDirectoryName(original)!, Path.GetFileNameWithoutExtension(PathOf(original)) + "*"))
        {
            File.Delete(file);
        }
    }

    /// <summary>Copies the next few rows.</summary>
    /// <returns>Whether more are left.</returns>
    public bool CopyNext(RowTree source)
    {
        _file.Commit(rows => _next = Copy(source, rows, _next!), watermark: 0);
        if (_next is null || _file.LogBytes >= LogBytesMax)
        {
            _file.Checkpoint();
        }

        return _next is not null;
    }

    /// <summary>Repeats a batch that the source has committed.</summary>
    public void Follow(WriteBatch batch) => _file.Commit(rows => rows.Apply(batch, putsBelow: _next), watermark: 0);

    /// <summary>Makes the complete copy durable, with the source's watermark and number of commits, and closes it.</summary>
    public void Finish(StoreState source)
    {
        _file.Commit(static _ => { }, source.Watermark, source.Commits);
        _file.Checkpoint();
        _file.Dispose();
    }

    /// <summary>Takes the place of the original, which is checkpointed and closed.</summary>
    public void Replace()
    {
        // LiteDB empties its log without a sync. After a power loss, the old pages could come back and overwrite the copy's.
        new UnsureLog(_original).Drop();
        DiskSync.Rename(PathOf(_original), _original);
    }

    public void Dispose()
    {
        _file.Dispose();
        Delete(_original);
    }

    private static byte[]? Copy(RowTree source, RowTree target, byte[] from)
    {
        (int rows, long bytes) = (0, 0);
        foreach ((byte[] key, LiteDB.BsonDocument row) in source.Walk(from, [], reverse: false))
        {
            if (rows++ == StepRows || bytes >= StepBytes)
            {
                return key;
            }

            byte[] value = source.ValueOf(row);
            target.Put(key, value);
            bytes += key.Length + value.Length;
        }

        return null;
    }
}
