using System.Buffers.Binary;
using System.Globalization;
using Marekvs.Abstractions.Storage;
using RocksDbSharp;
using Batch = Marekvs.Abstractions.Storage.WriteBatch;

namespace Marekvs.Storage.RocksDb;

/// <summary>
/// Writes a large sorted batch as a file that RocksDB takes in whole. Through its write buffer each row would be put into
/// a skip list first, and read from there again, which costs more than all the rest.
/// </summary>
internal sealed class SortedFiles
{
    /// <summary>With so many new files merging is behind. Only writes through the buffer wait for it.</summary>
    private const int NewFilesMax = 2 * RocksDbSettings.NewFilesMerged;

    private readonly RocksDbSharp.RocksDb _db;
    private readonly DbOptions _options;
    private readonly EnvOptions _environment = new();
    private readonly IngestExternalFileOptions _moving = new IngestExternalFileOptions().SetMoveFiles(true);
    private readonly string _file;

    public SortedFiles(RocksDbSharp.RocksDb db, DbOptions options, string directory)
    {
        (_db, _options, _file) = (db, options, Path.Combine(directory, "incoming"));

        // A crash may have left it, and as a second name of a file in use.
        TryRemove();
    }

    /// <summary>Writes the file.</summary>
    /// <returns>False when the batch has to go the usual way, which also tells what is wrong with the disk.</returns>
    public bool TryWrite(Batch batch)
    {
        if (int.Parse(_db.GetProperty("rocksdb.num-files-at-level0"), CultureInfo.InvariantCulture) >= NewFilesMax || !TryRemove())
        {
            return false;
        }

        IntPtr writer = Native.Instance.rocksdb_sstfilewriter_create(_environment.Handle, _options.Handle);
        try
        {
            Native.Instance.rocksdb_sstfilewriter_open(writer, _file);
            Write(writer, batch);
            Native.Instance.rocksdb_sstfilewriter_finish(writer);
            return true;
        }
        catch (RocksDbSharpException)
        {
            TryRemove();
            return false;
        }
        finally
        {
            Native.Instance.rocksdb_sstfilewriter_destroy(writer);
        }
    }

    /// <summary>Makes the file a part of the store, for good.</summary>
    /// <exception cref="RocksDbSharpException">It is not.</exception>
    public void TakeIn()
    {
        try
        {
            _db.IngestExternalFiles([_file], _moving);
        }
        finally
        {
            TryRemove();
        }
    }

    /// <remarks>Within one file a removed range does not cover the rows beside it, as a sorted batch wants it.</remarks>
    private static void Write(IntPtr writer, Batch batch)
    {
        Span<byte> buffer = stackalloc byte[RowKey.StackBytes];
        if (batch.Watermark is { } watermark)
        {
            BinaryPrimitives.WriteUInt64LittleEndian(buffer, watermark);
            Write(writer, BatchOperation.Put, RowKey.Watermark, buffer[..sizeof(ulong)]);
        }

        foreach (BatchRow row in batch)
        {
            ReadOnlySpan<byte> value = row.Operation == BatchOperation.DeleteRange ? RowKey.ToArray(row.Value) : row.Value;
            Write(writer, row.Operation, new RowKey(row.Key, buffer).Bytes, value);
        }
    }

    private static unsafe void Write(IntPtr writer, BatchOperation operation, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        fixed (byte* first = key, second = value)
        {
            switch (operation)
            {
                case BatchOperation.Put:
                    Native.Instance.rocksdb_sstfilewriter_put(writer, first, (nuint)key.Length, second, (nuint)value.Length);
                    break;
                case BatchOperation.Delete:
                    Native.Instance.rocksdb_sstfilewriter_delete(writer, first, (nuint)key.Length);
                    break;
                default:
                    Native.Instance.rocksdb_sstfilewriter_delete_range(
                        writer, first, (nuint)key.Length, second, (nuint)value.Length);
                    break;
            }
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
