using System.Buffers.Binary;
using Marekvs.Abstractions.Storage;
using Marekvs.Storage.RocksDb.Native;

namespace Marekvs.Storage.RocksDb;

/// <summary>
/// Writes a large sorted batch as a file that RocksDB takes in whole. Through its write buffer each row would be put into
/// a skip list first, and read from there again, which costs more than all the rest.
/// </summary>
internal sealed class SortedFiles
{
    /// <summary>With so many new files merging is behind. Only writes through the buffer wait for it.</summary>
    private const int NewFilesMax = 2 * RocksDbSettings.NewFilesMerged;

    /// <summary>After a load that compressing has not made smaller, so many are written as they are: to try takes a fifth of their time,
    /// and all partitions have the same kinds of values.</summary>
    private const int PlainLoadsMax = 15;

    /// <summary>Files of one bulk load. Rows with different first bytes share one until it has <see cref="PartBytesMin"/>.</summary>
    private const int PartsMax = 4;
    private const int PartBytesMin = 256 * 1024;

    private readonly Database _db;
    private readonly string _file;
    private readonly string[] _parts;
    private readonly int[] _plainLoads = new int[byte.MaxValue + 1];
    private (byte[] First, byte[] Last, long Bytes) _written = ([], [], 0);

    public SortedFiles(Database db, string directory)
    {
        (_db, _file) = (db, Path.Combine(directory, "incoming"));
        _parts = [_file, _file + "-rest", .. Enumerable.Range(2, PartsMax - 2).Select(part => $"{_file}-{part}")];

        // A crash may have left them, and as second names of files in use.
        TryRemove();
    }

    /// <summary>Files that have not been merged with others.</summary>
    public int NewFiles => _db.LevelZeroFiles;

    /// <summary>Whether compaction lags.</summary>
    public bool AreTooMany => NewFiles >= NewFilesMax;

    /// <summary>Writes the file.</summary>
    /// <returns>False when the batch has to go the usual way, which also tells what is wrong with the disk.</returns>
    public bool TryWrite(WriteBatch batch)
    {
        if (!TryRemove())
        {
            return false;
        }

        using SortedFileWriter writer = SpansTables(batch) ? _db.CreateLevelZeroWriter() : _db.CreateFileWriter(compresses: true);
        try
        {
            writer.Open(_file);
            (byte[] first, byte[] last) = Write(writer, batch);
            writer.Finish();
            _written = (first, last, writer.FileBytes);
            return true;
        }
        catch (RocksDbException)
        {
            TryRemove();
            return false;
        }
    }

    /// <summary>Makes the file a part of the store, for good.</summary>
    /// <exception cref="RocksDbException">It is not.</exception>
    public void TakeIn()
    {
        try
        {
            KeepWideFileInLevelZero();
            _db.Ingest([_file]);
        }
        finally
        {
            TryRemove();
        }
    }

    /// <summary>Makes a batch a part of the store, for good. Many rows with the same first byte get a file of their own:
    /// where it lies between no others it goes to the last level at once, and is not merged.</summary>
    /// <exception cref="RocksDbException">It is not.</exception>
    public void Load(WriteBatch batch)
    {
        if (!TryRemove())
        {
            throw new RocksDbException($"{_file} cannot be removed");
        }

        try
        {
            WriteBatch.RowEnumerator rows = batch.GetEnumerator();
            int parts = 0;
            for (bool hasMore = rows.MoveNext(); hasMore; parts++)
            {
                hasMore = WritePart(_parts[parts], ref rows, bytesMin: parts == 0 ? 0 : parts < PartsMax - 1 ? PartBytesMin : long.MaxValue);
            }

            if (parts > 0)
            {
                _db.Ingest(_parts[..parts]);
            }
        }
        finally
        {
            TryRemove();
        }
    }

    private static byte TableOf(in BatchRow row) => row.Key.IsEmpty ? (byte)0 : row.Key[0];

    /// <summary>Such a file overlaps others, so it cannot move to a lower level as it is.</summary>
    private static bool SpansTables(WriteBatch batch)
    {
        byte? first = null;
        foreach (BatchRow row in batch)
        {
            if (TableOf(row) != (first ??= TableOf(row)))
            {
                return true;
            }
        }

        return false;
    }

    /// <returns>Whether rows are left.</returns>
    private bool WritePart(string file, scoped ref WriteBatch.RowEnumerator rows, long bytesMin)
    {
        byte table = TableOf(rows.Current);
        ref int plainLoads = ref _plainLoads[table];
        bool compresses = plainLoads-- <= 0;
        Span<byte> buffer = stackalloc byte[RowKey.StackBytes];
        using SortedFileWriter writer = _db.CreateFileWriter(compresses);
        writer.Open(file);
        (bool hasMore, long bytes) = (true, 0);
        for (; hasMore && (TableOf(rows.Current) == table || bytes < bytesMin); hasMore = rows.MoveNext())
        {
            BatchRow row = rows.Current;
            writer.Write(row.Operation, new RowKey(row.Key, buffer).Bytes, row.Value);
            table = TableOf(row);
            bytes += row.Key.Length + row.Value.Length;
        }

        writer.Finish();
        bool isWorthCompressing = bytes < PartBytesMin || writer.FileBytes < bytes - (bytes / 16);
        plainLoads = !compresses ? plainLoads : isWorthCompressing ? 0 : PlainLoadsMax;
        return hasMore;
    }

    /// <summary>RocksDB puts a file into the lowest level where it overlaps nothing, and later compacts it in one step with all that it
    /// overlaps below. That can be the whole store. From level 0 it is split on its way down, and an unchanged row keeps it there.</summary>
    private void KeepWideFileInLevelZero()
    {
        (byte[] first, byte[] last, long bytes) = _written;
        try
        {
            if (_db.SizeOf(first, last) <= bytes || OverlapsUpperLevels(first, last))
            {
                return;
            }

            using var unchanged = new NativeBatch(0);
            if (_db.Get(first) is { } value)
            {
                unchanged.Put(first, value);
            }
            else
            {
                unchanged.Delete(first);
            }

            _db.Write(unchanged);
        }
        catch (RocksDbException)
        {
            // A damaged row or a write stall must not fail the commit.
        }
    }

    private bool OverlapsUpperLevels(byte[] first, byte[] last)
    {
        int baseLevel = _db.BaseLevel;
        using LiveFiles files = _db.ListFiles();
        return Enumerable.Range(0, files.Count).Any(file => files.LevelOf(file) <= baseLevel && files.Overlaps(file, first, last));
    }

    /// <returns>The stored keys of the first and the last row.</returns>
    /// <remarks>Within one file a removed range does not cover the rows beside it, as a sorted batch wants it.</remarks>
    private static (byte[] First, byte[] Last) Write(SortedFileWriter writer, WriteBatch batch)
    {
        Span<byte> buffer = stackalloc byte[RowKey.StackBytes];
        byte[]? first = null;
        scoped ReadOnlySpan<byte> last = [];
        if (batch.Watermark is { } watermark)
        {
            first = RowKey.Watermark.ToArray();
            BinaryPrimitives.WriteUInt64LittleEndian(buffer, watermark);
            writer.Write(BatchOperation.Put, RowKey.Watermark, buffer[..sizeof(ulong)]);
        }

        foreach (BatchRow row in batch)
        {
            ReadOnlySpan<byte> value = row.Operation == BatchOperation.DeleteRange ? RowKey.ToArray(row.Value) : row.Value;
            writer.Write(row.Operation, new RowKey(row.Key, buffer).Bytes, value);
            first ??= RowKey.ToArray(row.Key);
            last = row.Key;
        }

        return (first ?? [], RowKey.ToArray(last));
    }

    private bool TryRemove()
    {
        try
        {
            Array.ForEach(_parts, File.Delete);
            return true;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }
}
