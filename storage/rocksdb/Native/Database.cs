using System.Globalization;
using System.Runtime.InteropServices;
using static Marekvs.Storage.RocksDb.Native.CApi;

namespace Marekvs.Storage.RocksDb.Native;

/// <summary>An open database, written without a log. What fails throws a <see cref="RocksDbException"/>.</summary>
internal sealed unsafe class Database : IDisposable
{
    private const int PersistedTier = 2;

    private readonly Handle _options = new(rocksdb_options_create(), rocksdb_options_destroy);
    private readonly Handle _plainOptions = new(rocksdb_options_create(), rocksdb_options_destroy);
    private readonly Handle _levelZeroOptions = new(rocksdb_options_create(), rocksdb_options_destroy);
    private readonly Handle _reading = new(rocksdb_readoptions_create(), rocksdb_readoptions_destroy);
    private readonly Handle _readingUncached = new(rocksdb_readoptions_create(), rocksdb_readoptions_destroy);
    private readonly Handle _readingFiles = new(rocksdb_readoptions_create(), rocksdb_readoptions_destroy);
    private readonly CacheAdmission _admission;
    private readonly Handle _db;
    private readonly Handle _family;

    /// <summary>Opens a directory, with options as RocksDB writes them in its own files.</summary>
    public Database(string path, string options, long cacheBytes)
    {
        using var defaults = new Handle(rocksdb_options_create(), rocksdb_options_destroy);
        Cache = new BlockCache(cacheBytes);
        Cache.AddTo(defaults);
        _admission = new CacheAdmission(() => Cache.IsFull);
        nint error = 0;
        rocksdb_get_options_from_string(defaults, options, _options, ref error);
        RocksDbException.ThrowIf(error);
        rocksdb_get_options_from_string(_options, "bottommost_compression=kNoCompression", _plainOptions, ref error);
        RocksDbException.ThrowIf(error);
        rocksdb_get_options_from_string(
            _options, "block_based_table_factory={partition_filters=false;index_type=kBinarySearch}", _levelZeroOptions, ref error);
        RocksDbException.ThrowIf(error);
        Compactions.AddTo(_options);
        _db = new Handle(rocksdb_open(_options, path, ref error), rocksdb_close);
        RocksDbException.ThrowIf(error);
        _family = new Handle(rocksdb_get_default_column_family_handle(_db), rocksdb_column_family_handle_destroy);
        rocksdb_readoptions_set_read_tier(_readingFiles, PersistedTier);
        rocksdb_readoptions_set_fill_cache(_readingUncached, 0);
    }

    public BlockCache Cache { get; }

    public CompactionListener Compactions { get; } = new();

    /// <summary>How many flushes and compactions have failed since it was opened.</summary>
    public long BackgroundErrors => long.Parse(GetProperty("rocksdb.background-errors"), CultureInfo.InvariantCulture);

    /// <summary>The size of the finished files, including those that only open scans still use.</summary>
    public long FileBytes => long.Parse(GetProperty("rocksdb.total-sst-files-size"), CultureInfo.InvariantCulture);

    /// <summary>Whether a compaction runs, or a write buffer has yet to be flushed, also after a failure.</summary>
    public bool IsWriting => GetProperty("rocksdb.num-running-compactions") != "0" || GetProperty("rocksdb.num-immutable-mem-table") != "0";

    public int LevelZeroFiles => int.Parse(GetProperty("rocksdb.num-files-at-level0"), CultureInfo.InvariantCulture);

    /// <summary>The level that level 0 is merged into.</summary>
    public int BaseLevel => int.Parse(GetProperty("rocksdb.base-level"), CultureInfo.InvariantCulture);

    public LiveFiles ListFiles() => new(_db);

    public byte[]? Get(ReadOnlySpan<byte> key) => Get(key, _reading);

    /// <summary>Reads the values of keys that are concatenated in one buffer, subject to <see cref="CacheAdmission"/>.</summary>
    public byte[]?[] MultiGet(ReadOnlySpan<byte> keys, ReadOnlySpan<nint> lengths)
    {
        Handle options = _admission.AdmitsNext() ? _reading : _readingUncached;
        int count = lengths.Length;
        if (count == 1)
        {
            return [Get(keys, options)];
        }

        var values = new byte[]?[count];
        Span<nint> addresses = new nint[3 * count];
        Span<nint> slices = addresses.Slice(count, count);
        Span<nint> errors = addresses[(2 * count)..];
        fixed (byte* first = keys)
        {
            for (int i = 0; i < count; i++)
            {
                addresses[i] = i == 0 ? (nint)first : addresses[i - 1] + lengths[i - 1];
            }

            rocksdb_batched_multi_get_cf(_db, options, _family, (nuint)count, addresses, lengths, slices, errors, isSorted: 0);
        }

        try
        {
            for (int i = 0; i < count; i++)
            {
                values[i] = errors[i] == 0 ? Copy(slices[i]) : throw new RocksDbException(Marshal.PtrToStringUTF8(errors[i]));
            }

            return values;
        }
        finally
        {
            for (int i = 0; i < count; i++)
            {
                rocksdb_pinnableslice_destroy(slices[i]);
                rocksdb_free(errors[i]);
            }
        }
    }

    /// <summary>The length of a key and its value, or 0 if there is no such row.</summary>
    public long RowLength(ReadOnlySpan<byte> key)
    {
        nint slice = Pin(key, _reading);
        long length = slice == 0 ? 0 : (long)key.Length + ValueOf(slice).Length;
        rocksdb_pinnableslice_destroy(slice);
        return length;
    }

    /// <summary>Reads files only, never what is still in memory.</summary>
    public byte[]? GetPersisted(ReadOnlySpan<byte> key) => Get(key, _readingFiles);

    public Iterator Iterate(byte[] from, byte[] to, ScanKind kind, bool byPrefix) => new(_db, from, to, kind, byPrefix);

    /// <summary>Fails where it would wait while much is on its way to files: on a full disk that is until somebody makes
    /// room.</summary>
    public void Write(NativeBatch batch)
    {
        using var options = new Handle(rocksdb_writeoptions_create(), rocksdb_writeoptions_destroy);
        rocksdb_writeoptions_disable_WAL(options, 1);
        rocksdb_writeoptions_set_no_slowdown(options, 1);
        nint error = 0;
        rocksdb_write(_db, options, batch.Address, ref error);
        RocksDbException.ThrowIf(error);
    }

    /// <summary>Begins at once, however much is on its way to files, and waits for the end.</summary>
    public void Flush()
    {
        using var options = new Handle(rocksdb_flushoptions_create(), rocksdb_flushoptions_destroy);
        rocksdb_flushoptions_set_allow_write_stall(options, 1);
        nint error = 0;
        rocksdb_flush(_db, options, ref error);
        RocksDbException.ThrowIf(error);
    }

    public SortedFileWriter CreateFileWriter(bool compresses) => new(compresses ? _options : _plainOptions);

    /// <summary>For a file that stays in level 0 until it is compacted. Every lookup probes its filter, which is pinned in memory anyway
    /// and much faster in one piece than partitioned.</summary>
    public SortedFileWriter CreateLevelZeroWriter() => new(_levelZeroOptions);

    /// <summary>Moves sorted files in, all or none.</summary>
    public void Ingest(string[] files)
    {
        using var options = new Handle(rocksdb_ingestexternalfileoptions_create(), rocksdb_ingestexternalfileoptions_destroy);
        rocksdb_ingestexternalfileoptions_set_move_files(options, 1);
        nint error = 0;
        rocksdb_ingest_external_file(_db, files, (nuint)files.Length, options, ref error);
        RocksDbException.ThrowIf(error);
    }

    /// <summary>About how many bytes of files a range takes.</summary>
    public long SizeOf(byte[] from, byte[] to)
    {
        fixed (byte* first = from, end = to)
        {
            nint error = 0;
            rocksdb_approximate_sizes(_db, 1, &first, (nuint)from.Length, &end, (nuint)to.Length, out ulong size, ref error);
            RocksDbException.ThrowIf(error);
            return (long)size;
        }
    }

    /// <summary>Compacts a range, beside the compactions that writers may be waiting for.</summary>
    public void Compact(byte[] from, byte[] to)
    {
        using var options = new Handle(rocksdb_compactoptions_create(), rocksdb_compactoptions_destroy);
        rocksdb_compactoptions_set_exclusive_manual_compaction(options, 0);
        rocksdb_compact_range_opt(_db, options, from, (nuint)from.Length, to, (nuint)to.Length);
    }

    /// <summary>Ends a <see cref="Compact"/> that is under way, and all later ones until <see cref="ResumeCompacting"/>. Calls nest.</summary>
    public void StopCompacting() => rocksdb_disable_manual_compaction(_db);

    public void ResumeCompacting() => rocksdb_enable_manual_compaction(_db);

    /// <summary>Keeps obsolete files on disk until <see cref="ResumeUnlinking"/>, which unlinks them. Calls nest.</summary>
    public void PauseUnlinking()
    {
        nint error = 0;
        rocksdb_disable_file_deletions(_db, ref error);
        RocksDbException.ThrowIf(error);
    }

    public void ResumeUnlinking()
    {
        nint error = 0;
        rocksdb_enable_file_deletions(_db, ref error);
        rocksdb_free(error);
    }

    /// <returns>False if it reports an error. If only the options file cannot be written, it takes effect all the same.</returns>
    public bool TrySetOptions(params (string Name, long Value)[] options)
    {
        nint error = 0;
        string[] values = [.. options.Select(static option => option.Value.ToString(CultureInfo.InvariantCulture))];
        rocksdb_set_options(_db, options.Length, [.. options.Select(static option => option.Name)], values, ref error);
        rocksdb_free(error);
        return error == 0;
    }

    /// <summary>Removes the files below level 0 that lie within two keys, both included, unless they are being compacted.</summary>
    public void DropFiles(byte[] first, byte[] last)
    {
        nint error = 0;
        rocksdb_delete_file_in_range(_db, first, (nuint)first.Length, last, (nuint)last.Length, ref error);
        RocksDbException.ThrowIf(error);
    }

    /// <summary>Sets an option of the whole database, where <see cref="TrySetOptions"/> sets those of its column family.</summary>
    /// <remarks>It takes effect even if the options file cannot be written, as on a full disk. Nothing reads that file.</remarks>
    public void SetDatabaseOption(string name, int value)
    {
        nint error = 0;
        rocksdb_set_db_options(_db, 1, [name], [value.ToString(CultureInfo.InvariantCulture)], ref error);
        rocksdb_free(error);
    }

    public string GetProperty(string name)
    {
        nint text = rocksdb_property_value(_db, name);
        string value = Marshal.PtrToStringUTF8(text) ?? "";
        rocksdb_free(text);
        return value;
    }

    public void Dispose()
    {
        _family.Dispose();
        _db.Dispose();
        _reading.Dispose();
        _readingUncached.Dispose();
        _readingFiles.Dispose();
        _options.Dispose();
        _plainOptions.Dispose();
        _levelZeroOptions.Dispose();
        Cache.Dispose();
    }

    private static ReadOnlySpan<byte> ValueOf(nint slice) => new(rocksdb_pinnableslice_value(slice, out nuint length), (int)length);

    private static byte[]? Copy(nint slice) => slice == 0 ? null : ValueOf(slice).ToArray();

    private nint Pin(ReadOnlySpan<byte> key, Handle options)
    {
        nint error = 0;
        nint slice = rocksdb_get_pinned(_db, options, key, (nuint)key.Length, ref error);
        RocksDbException.ThrowIf(error);
        return slice;
    }

    private byte[]? Get(ReadOnlySpan<byte> key, Handle options)
    {
        nint slice = Pin(key, options);
        try
        {
            return Copy(slice);
        }
        finally
        {
            rocksdb_pinnableslice_destroy(slice);
        }
    }
}
