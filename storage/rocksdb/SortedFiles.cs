using System.Buffers.Binary;
using Marekvs.Abstractions.Storage;
using Marekvs.Storage.RocksDb.Native;

namespace Marekvs.Storage.RocksDb;

/// <summary>
/// Writes the sorted parts of a large batch as files that RocksDB takes in whole. Through its write buffer each row would be
/// put into a skip list first, and read from there again, which costs more than all the rest.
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

    private const string FilePrefix = "incoming";

    private readonly Database _db;
    private readonly string _directory;
    private readonly int[] _plainLoads = new int[byte.MaxValue + 1];

    public SortedFiles(Database db, string directory)
    {
        (_db, _directory) = (db, directory);

        // A crash may have left them, and as second names of files in use.
        TryRemove(Directory.GetFiles(directory, FilePrefix + "*"));
    }

    /// <summary>Files that have not been merged with others.</summary>
    public int NewFiles => _db.LevelZeroFiles;

    /// <summary>Whether compaction lags.</summary>
    public bool AreTooMany => NewFiles >= NewFilesMax;

    /// <summary>Writes a file for each part of a batch, in parallel, and ingests them together. Later files override earlier ones.</summary>
    /// <returns>False when the batch has to go the usual way, which also tells what is wrong with the disk.</returns>
    /// <exception cref="RocksDbException">The files were not ingested.</exception>
    public bool TryIngest(WriteBatch batch)
    {
        IReadOnlyList<WriteBatch> parts = batch.Parts;
        string[] paths = PathsOf(parts.Count);
        if (!TryRemove(paths))
        {
            return false;
        }

        try
        {
            WrittenFile? write(int part) => TryWrite(paths[part], parts[part], part == parts.Count - 1 ? batch.Watermark : null);
            WrittenFile?[] files = parts.Count == 1 ? [write(0)]
                : Task.WhenAll(Enumerable.Range(0, parts.Count).Select(part => Task.Run(() => write(part)))).GetAwaiter().GetResult();
            if (files.Contains(null))
            {
                return false;
            }

            Array.ForEach(files, file => KeepWideFileInLevelZero(file!));
            _db.Ingest(paths);
            return true;
        }
        finally
        {
            TryRemove(paths);
        }
    }

    /// <summary>Makes a batch a part of the store, for good. Many rows with the same first byte get a file of their own:
    /// where it lies between no others it goes to the last level at once, and is not merged.</summary>
    /// <exception cref="RocksDbException">It is not.</exception>
    public void Load(WriteBatch batch)
    {
        string[] paths = PathsOf(PartsMax);
        if (!TryRemove(paths))
        {
            throw new RocksDbException($"{paths[0]} cannot be removed");
        }

        try
        {
            WriteBatch.RowEnumerator rows = batch.GetEnumerator();
            int parts = 0;
            for (bool hasMore = rows.MoveNext(); hasMore; parts++)
            {
                hasMore = WritePart(paths[parts], ref rows, bytesMin: parts == 0 ? 0 : parts < PartsMax - 1 ? PartBytesMin : long.MaxValue);
            }

            if (parts > 0)
            {
                _db.Ingest(paths[..parts]);
            }
        }
        finally
        {
            TryRemove(paths);
        }
    }

    private static byte TableOf(ReadOnlySpan<byte> key) => key.IsEmpty ? (byte)0 : key[0];

    private static bool TryRemove(string[] paths)
    {
        try
        {
            Array.ForEach(paths, File.Delete);
            return true;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }

    private string[] PathsOf(int count) => [.. Enumerable.Range(0, count).Select(part => Path.Combine(_directory, $"{FilePrefix}-{part}"))];

    /// <returns>Null if it has failed.</returns>
    /// <remarks>Within one file a removed range does not cover the rows beside it, as a sorted batch wants it.</remarks>
    private WrittenFile? TryWrite(string path, WriteBatch batch, ulong? watermark)
    {
        WriteBatch.RowEnumerator rows = batch.GetEnumerator();
        ReadOnlySpan<byte> first = rows.MoveNext() ? rows.Current.Key : default;

        // A file with several tables overlaps others, so it cannot move to a lower level as it is.
        using SortedFileWriter writer = TableOf(first) != TableOf(batch.LastKey) ? _db.CreateLevelZeroWriter() : _db.CreateFileWriter(compresses: true);
        Span<byte> buffer = stackalloc byte[RowKey.StackBytes];
        try
        {
            writer.Open(path);
            if (watermark is not null)
            {
                BinaryPrimitives.WriteUInt64LittleEndian(buffer, watermark.Value);
                writer.Write(BatchOperation.Put, RowKey.Watermark, buffer[..sizeof(ulong)]);
            }

            foreach (BatchRow row in batch)
            {
                ReadOnlySpan<byte> value = row.Operation == BatchOperation.DeleteRange ? RowKey.ToArray(row.Value) : row.Value;
                writer.Write(row.Operation, new RowKey(row.Key, buffer).Bytes, value);
            }

            writer.Finish();
            return new WrittenFile(watermark is null ? RowKey.ToArray(first) : RowKey.Watermark.ToArray(), RowKey.ToArray(batch.LastKey), writer.FileBytes);
        }
        catch (RocksDbException)
        {
            return null;
        }
    }

    /// <returns>Whether rows are left.</returns>
    private bool WritePart(string file, scoped ref WriteBatch.RowEnumerator rows, long bytesMin)
    {
        byte table = TableOf(rows.Current.Key);
        ref int plainLoads = ref _plainLoads[table];
        bool compresses = plainLoads-- <= 0;
        Span<byte> buffer = stackalloc byte[RowKey.StackBytes];
        using SortedFileWriter writer = _db.CreateFileWriter(compresses);
        writer.Open(file);
        (bool hasMore, long bytes) = (true, 0);
        for (; hasMore && (TableOf(rows.Current.Key) == table || bytes < bytesMin); hasMore = rows.MoveNext())
        {
            BatchRow row = rows.Current;
            writer.Write(row.Operation, new RowKey(row.Key, buffer).Bytes, row.Value);
            table = TableOf(row.Key);
            bytes += row.Key.Length + row.Value.Length;
        }

        writer.Finish();
        bool isWorthCompressing = bytes < PartBytesMin || writer.FileBytes < bytes - (bytes / 16);
        plainLoads = !compresses ? plainLoads : isWorthCompressing ? 0 : PlainLoadsMax;
        return hasMore;
    }

    /// <summary>RocksDB puts a file into the lowest level where it overlaps nothing, and later compacts it in one step with all that it
    /// overlaps below. That can be the whole store. From level 0 it is split on its way down, and an unchanged row keeps it there.</summary>
    private void KeepWideFileInLevelZero(WrittenFile file)
    {
        (byte[] first, byte[] last, long bytes) = file;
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

    /// <summary>The stored keys of a file's first and last row, and its size.</summary>
    private sealed record WrittenFile(byte[] First, byte[] Last, long Bytes);
}
