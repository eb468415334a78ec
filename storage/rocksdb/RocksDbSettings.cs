using System.Runtime.InteropServices;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Storage;
using RocksDbSharp;

namespace Marekvs.Storage.RocksDb;

/// <summary>
/// What can be set, and the native options it becomes. Native memory stays near <c>blockCache</c> (blocks, indexes
/// and filters all live in it) plus <see cref="WriteBuffersMax"/> times <c>writeBuffer</c>, plus what open scans pin.
/// </summary>
internal static class RocksDbSettings
{
    public const int WriteBuffersMax = 3;

    private const int CacheShardBytes = 16 * 1024 * 1024;
    private const int CacheShardsMax = 64;
    private const int BloomBitsPerKey = 10;

    /// <summary>New files that are merged as one. Together they are as large as the level they are merged into, so that each
    /// of its bytes is written again for one that is new.</summary>
    public const int NewFilesMerged = 8;

    /// <summary>A block ends before a row that does not fit, however empty it is: small rows in one block with a value of
    /// megabytes would each cost as much to read as that value.</summary>
    private const int BlockFreePercentMax = 99;

    private const ulong BlockBytes = 16 * 1024;
    private const ulong MetadataBlockBytes = 4096;
    private const ulong SyncEveryBytes = 1024 * 1024;
    private const ulong InfoLogBytesMax = 4 * 1024 * 1024;
    private const ulong InfoLogsKept = 4;

    public static IReadOnlyList<ProviderSetting> Declared { get; } =
    [
        new("blockCache", SettingKind.Bytes, "64mb", "Memory for blocks, indexes and filters read from disk."),
        new("writeBuffer", SettingKind.Bytes, "32mb", "Bytes collected before a file is written; up to 3 exist at once."),
        new("compression", SettingKind.Text, "lz4", "How blocks on disk are compressed: none, lz4 or zstd."),
        new("compactionThreads", SettingKind.Number, "1", "Threads that merge files in the background, at least 1."),
    ];

    public static DbOptions Build(ProviderSettings settings)
    {
        // Indexes and filters are charged to the cache, so that one figure bounds what reads keep in memory; those of
        // the newest level stay, since every lookup needs them.
        BlockBasedTableOptions table = new BlockBasedTableOptions()
            .SetFilterPolicy(BloomFilterPolicy.Create(BloomBitsPerKey, false))
            .SetWholeKeyFiltering(true)
            .SetCacheIndexAndFilterBlocks(true)
            .SetPinL0FilterAndIndexBlocksInCache(true)
            .SetIndexType(BlockBasedTableIndexType.TwoLevelIndex)
            .SetBlockSize(BlockBytes)
            .SetBlockSizeDeviation(BlockFreePercentMax);
        SetCache(table, settings.Bytes("blockCache"));

        // Indexes and filters in parts of a block's size: whole ones of a file with a million keys exceed a shard of the
        // cache, and would be read from disk for every single lookup.
        Native.Instance.rocksdb_block_based_options_set_partition_filters(table.Handle, 1);
        Native.Instance.rocksdb_block_based_options_set_metadata_block_size(table.Handle, MetadataBlockBytes);
        Native.Instance.rocksdb_block_based_options_set_pin_top_level_index_and_filter(table.Handle, 1);
        DbOptions options = new DbOptions()
            .SetCreateIfMissing(true)
            .SetBlockBasedTableFactory(table)
            .SetCompression(ReadCompression(settings.Text("compression")))
            .SetWriteBufferSize((ulong)settings.Bytes("writeBuffer"))
            .SetMaxWriteBufferNumber(WriteBuffersMax)
            .SetMaxBackgroundCompactions(checked((int)Math.Clamp(settings.Number("compactionThreads"), 1, 64)))
            .SetMaxBackgroundFlushes(1)
            .SetLevel0FileNumCompactionTrigger(NewFilesMerged)
            .SetMaxOpenFiles(OpenFiles.ShareOfStore(OpenFiles.Max))
            .SetBytesPerSync(SyncEveryBytes)
            .SetInfoLogLevel(InfoLogLevel.Warn)
            .SetMaxLogFileSize(InfoLogBytesMax)
            .SetKeepLogFileNum(InfoLogsKept)
            .SetStatsDumpPeriodSec(0);

        // Until the first flush, which brings what the journal had: on a full disk files can only be merged with its deletes.
        options.SetDisableAutoCompactions(1);

        // Closing flushes by itself but keeps a failure to itself; the store flushes and reports instead.
        Native.Instance.rocksdb_options_set_avoid_flush_during_shutdown(options.Handle, 1);
        return WithPrefixes(options);
    }

    /// <summary>A cache of few, large shards. A block with a value of megabytes would fit none of the usual ones, and be
    /// read and decompressed by every scan that begins before it.</summary>
    private static void SetCache(BlockBasedTableOptions table, long bytes)
    {
        Native native = Native.Instance;
        IntPtr options = native.rocksdb_lru_cache_options_create();
        native.rocksdb_lru_cache_options_set_capacity(options, (UIntPtr)bytes);
        native.rocksdb_lru_cache_options_set_num_shard_bits(
            options, (int)long.Log2(Math.Clamp(bytes / CacheShardBytes, 1, CacheShardsMax)));
        IntPtr cache = native.rocksdb_cache_create_lru_opts(options);
        native.rocksdb_block_based_options_set_block_cache(table.Handle, cache);

        // The table's options share it from now on.
        native.rocksdb_cache_destroy(cache);
        native.rocksdb_lru_cache_options_destroy(options);
    }

    /// <summary>New rows look for their place from where the last one with the same beginning went: those of a key, and of
    /// a partition, come together. From the top it takes twice as many steps, each a miss of the cache. And filters know
    /// the prefixes of their files: see <see cref="RocksDbScan"/>.</summary>
    private static DbOptions WithPrefixes(DbOptions options)
    {
        var hinted = new DbOptions();
        IntPtr hint = Marshal.StringToCoTaskMemUTF8(
            $"memtable_insert_with_hint_prefix_extractor=rocksdb.FixedPrefix.3;prefix_extractor=rocksdb.FixedPrefix.{RowKey.PrefixBytes}");
        try
        {
            Native.Instance.rocksdb_get_options_from_string(options.Handle, hint, hinted.Handle);
            return hinted;
        }
        finally
        {
            Marshal.FreeCoTaskMem(hint);
        }
    }

    private static Compression ReadCompression(string name) => name.ToLowerInvariant() switch
    {
        "none" => Compression.No,
        "lz4" => Compression.Lz4,
        "zstd" => Compression.Zstd,
        _ => throw new StorageException($"storage setting \"compression\" is \"{name}\"; write none, lz4 or zstd"),
    };
}
