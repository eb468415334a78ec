using Marekvs.Abstractions.Storage;
using static Marekvs.Storage.RocksDb.Native.CApi;

namespace Marekvs.Storage.RocksDb.Native;

/// <summary>Writes ascending rows as a file for <see cref="Database.Ingest"/>.</summary>
internal readonly ref struct SortedFileWriter
{
    private readonly nint _writer;

    public SortedFileWriter(Handle options)
    {
        using var environment = new Handle(rocksdb_envoptions_create(), rocksdb_envoptions_destroy);
        _writer = rocksdb_sstfilewriter_create(environment, options);
    }

    /// <summary>What the file takes once it is finished.</summary>
    public long FileBytes
    {
        get
        {
            rocksdb_sstfilewriter_file_size(_writer, out ulong bytes);
            return (long)bytes;
        }
    }

    public void Open(string path)
    {
        nint error = 0;
        rocksdb_sstfilewriter_open(_writer, path, ref error);
        RocksDbException.ThrowIf(error);
    }

    public void Write(BatchOperation operation, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        nint error = 0;
        switch (operation)
        {
            case BatchOperation.Put:
                rocksdb_sstfilewriter_put(_writer, key, (nuint)key.Length, value, (nuint)value.Length, ref error);
                break;
            case BatchOperation.Delete:
                rocksdb_sstfilewriter_delete(_writer, key, (nuint)key.Length, ref error);
                break;
            default:
                rocksdb_sstfilewriter_delete_range(_writer, key, (nuint)key.Length, value, (nuint)value.Length, ref error);
                break;
        }

        RocksDbException.ThrowIf(error);
    }

    public void Finish()
    {
        nint error = 0;
        rocksdb_sstfilewriter_finish(_writer, ref error);
        RocksDbException.ThrowIf(error);
    }

    public void Dispose() => rocksdb_sstfilewriter_destroy(_writer);
}
