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

    private readonly Database _db;
    private readonly string _file;

    public SortedFiles(Database db, string directory)
    {
        (_db, _file) = (db, Path.Combine(directory, "incoming"));

        // A crash may have left it, and as a second name of a file in use.
        TryRemove();
    }

    /// <summary>Writes the file.</summary>
    /// <returns>False when the batch has to go the usual way, which also tells what is wrong with the disk.</returns>
    public bool TryWrite(WriteBatch batch)
    {
        if (int.Parse(_db.GetProperty("rocksdb.num-files-at-level0"), CultureInfo.InvariantCulture) >= NewFilesMax || !TryRemove())
        {
            return false;
        }

        using SortedFileWriter writer = _db.CreateFileWriter();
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
            _db.Ingest(_file);
        }
        finally
        {
            TryRemove();
        }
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
            return true;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }
}
