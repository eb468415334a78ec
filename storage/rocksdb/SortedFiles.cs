using System.Buffers.Binary;
using System.Globalization;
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

    private readonly Database _db;
    private readonly string _file;

    /// <summary>Takes what follows the first rows of a bulk load.</summary>
    private readonly string _rest;
    private int _plainLoads;

    public SortedFiles(Database db, string directory)
    {
        (_db, _file, _rest) = (db, Path.Combine(directory, "incoming"), Path.Combine(directory, "incoming-rest"));

        // A crash may have left them, and as second names of files in use.
        TryRemove();
    }

    /// <summary>Files that have not been merged with others.</summary>
    public int NewFiles => int.Parse(_db.GetProperty("rocksdb.num-files-at-level0"), CultureInfo.InvariantCulture);

    /// <summary>Writes the file.</summary>
    /// <returns>False when the batch has to go the usual way, which also tells what is wrong with the disk.</returns>
    public bool TryWrite(WriteBatch batch)
    {
        if (NewFiles >= NewFilesMax || !TryRemove())
        {
            return false;
        }

        using SortedFileWriter writer = _db.CreateFileWriter(compresses: true);
        try
        {
            writer.Open(_file);
            Write(writer, batch);
            writer.Finish();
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
            _db.Ingest([_file]);
        }
        finally
        {
            TryRemove();
        }
    }

    /// <summary>Makes a batch a part of the store, for good. The rows that share their first byte with its first get a file of their own:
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
            if (!rows.MoveNext())
            {
                return;
            }

            bool compresses = _plainLoads-- <= 0;
            bool hasRest = WriteWhile(_file, ref rows, rows.Current.Key[..Math.Min(1, rows.Current.Key.Length)], compresses, out bool hasShrunk);
            _plainLoads = compresses ? hasShrunk ? 0 : PlainLoadsMax : _plainLoads;
            if (hasRest)
            {
                WriteWhile(_rest, ref rows, prefix: [], compresses: true, out _);
            }

            _db.Ingest(hasRest ? [_file, _rest] : [_file]);
        }
        finally
        {
            TryRemove();
        }
    }

    /// <returns>Whether there is a row that does not begin so.</returns>
    private bool WriteWhile(string file, scoped ref WriteBatch.RowEnumerator rows, ReadOnlySpan<byte> prefix, bool compresses, out bool hasShrunk)
    {
        Span<byte> buffer = stackalloc byte[RowKey.StackBytes];
        using SortedFileWriter writer = _db.CreateFileWriter(compresses);
        writer.Open(file);
        (bool hasMore, long bytes) = (true, 0);
        for (; hasMore && rows.Current.Key.StartsWith(prefix); hasMore = rows.MoveNext())
        {
            BatchRow row = rows.Current;
            writer.Write(row.Operation, new RowKey(row.Key, buffer).Bytes, row.Value);
            bytes += row.Key.Length + row.Value.Length;
        }

        writer.Finish();
        hasShrunk = writer.FileBytes < bytes - (bytes / 16);
        return hasMore;
    }

    /// <remarks>Within one file a removed range does not cover the rows beside it, as a sorted batch wants it.</remarks>
    private static void Write(SortedFileWriter writer, WriteBatch batch)
    {
        Span<byte> buffer = stackalloc byte[RowKey.StackBytes];
        if (batch.Watermark is { } watermark)
        {
            BinaryPrimitives.WriteUInt64LittleEndian(buffer, watermark);
            writer.Write(BatchOperation.Put, RowKey.Watermark, buffer[..sizeof(ulong)]);
        }

        foreach (BatchRow row in batch)
        {
            ReadOnlySpan<byte> value = row.Operation == BatchOperation.DeleteRange ? RowKey.ToArray(row.Value) : row.Value;
            writer.Write(row.Operation, new RowKey(row.Key, buffer).Bytes, value);
        }
    }

    private bool TryRemove()
    {
        try
        {
            File.Delete(_file);
            File.Delete(_rest);
            return true;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }
}
