using Marekvs.Abstractions;
using Marekvs.Abstractions.Storage;
using Marekvs.Storage.RocksDb.Runs;

namespace Marekvs.Storage.RocksDb;

/// <summary>
/// What can be set, and the native options it becomes. Native memory stays near <c>blockCache</c> (blocks, indexes
/// and filters all live in it) plus <see cref="WriteBuffersMax"/> times <c>writeBuffer</c>, plus what open scans pin.
/// </summary>
internal static class RocksDbSettings
{
    public const int WriteBuffersMax = 2;

    /// <summary>The sizes for <c>auto</c> until the store is given its share of the memory budget.</summary>
    public const long CacheBytes = 64 * 1024 * 1024;
    public const long BufferBytes = 32 * 1024 * 1024;

    /// <summary>The input of one compaction, and so the disk space that it needs. See <see cref="CompactionControl.FitToDisk"/>.</summary>
    public const long CompactionBytesMax = 512 * 1024 * 1024;

    private const string Auto = "auto";

    private const int CompactionThreadsMax = 64;
    private const int CoresPerCompactionThread = 4;

    /// <summary>Automatic compaction threads take at most one in this many bytes of the block cache.</summary>
    private const int CacheShareOfThreads = 4;

    private const long OpeningBufferBytesMax = 8 * 1024 * 1024;
    private const int BloomBitsPerKey = 10;
    private const long FileBytesMin = 8 * 1024 * 1024;
    private const long FileBytesMax = 64 * 1024 * 1024;

    /// <summary>An open file pins the top levels of its index and filter in the cache: about 30 KB for a million keys.</summary>
    private const int CacheBytesPerOpenFile = 64 * 1024;

    /// <summary>New files that are merged as one. Together they are as large as the level they are merged into, so that each
    /// of its bytes is written again for one that is new.</summary>
    public const int NewFilesMerged = 8;

    /// <summary>A block ends before a row that does not fit, however empty it is: small rows in one block with a value of
    /// megabytes would each cost as much to read as that value.</summary>
    private const int BlockFreePercentMax = 99;

    /// <summary>A key that is read from disk costs a whole block. Larger ones would save a tenth of the disk.</summary>
    private const ulong BlockBytes = 4 * 1024;

    /// <summary>A filter partition, for about 1,600 keys. An index partition covers the same keys.</summary>
    private const int FilterPartitionBytes = 2048;

    /// <summary>RocksDB subtracts the deviation of blocks from this to get the size of a filter partition. Index partitions only reach it
    /// if adjacent keys share long prefixes, as the members of a sorted set can.</summary>
    private const int MetadataBlockBytes = FilterPartitionBytes * 100 / (100 - BlockFreePercentMax);
    private const ulong SyncEveryBytes = 1024 * 1024;
    private const ulong InfoLogBytesMax = 4 * 1024 * 1024;
    private const ulong InfoLogsKept = 4;

    private static readonly SettingForm SizeOrAuto = new(
        "a size such as 64mb, or auto", static text => text == Auto || ProviderSettings.TryParseBytes(text, out _));

    public static IReadOnlyList<ProviderSetting> Declared { get; } =
    [
        new("blockCache", SettingKind.Text, Auto, "Size of the cache for blocks, indexes and filters; auto: from the memory budget.")
        {
            Form = SizeOrAuto,
        },
        new("writeBuffer", SettingKind.Text, Auto, "Size of each of the two write buffers (memtables); auto: from the memory budget.")
        {
            Form = SizeOrAuto,
        },
        new("compression", SettingKind.Text, "lz4", "How blocks on disk are compressed: none, lz4 or zstd. Sorted runs use lz4 for zstd too."),
        new("keyRuns", SettingKind.Boolean, "true", "Move keys and collections from RocksDB into sorted runs at startup, which are faster to read and write. A directory that has runs keeps them."),
        new("compactionThreads", SettingKind.Number, "0", "Background compaction threads; 0: one for every four cores, with memory from the block cache."),
    ];

    public static bool WantsRuns(ProviderSettings settings) => settings.Boolean("keyRuns");

    /// <summary>Runs have as many threads for full merges as RocksDB has for compaction, and one more for short ones.</summary>
    public static RunSettings OfRuns(ProviderSettings settings, int cores) => new(
        1 + (CompactionThreads(settings) ?? Math.Clamp(cores / CoresPerCompactionThread, 1, CompactionThreadsMax)),
        Compresses: !settings.Text("compression").Equals("none", StringComparison.OrdinalIgnoreCase),
        new MergePolicy());

    /// <summary>The value of a size setting, or null for <c>auto</c>.</summary>
    public static long? Size(ProviderSettings settings, string name) => settings.Text(name) == Auto ? null : settings.Bytes(name);

    /// <summary>The write buffer until the first commit. After a flush has failed on a full disk, RocksDB resumes by itself only when as
    /// much is free as the buffer took at opening.</summary>
    public static long OpeningBufferBytes(ProviderSettings settings) => Math.Min(Size(settings, "writeBuffer") ?? BufferBytes, OpeningBufferBytesMax);

    /// <summary>The size of the files that compaction writes. It holds their index in memory twice, and if the rows compress well, that is
    /// much of the file.</summary>
    public static long FileBytes(long bufferBytes) => Math.Clamp(2 * bufferBytes, FileBytesMin, FileBytesMax);

    /// <summary>A read that has to reopen its file takes about twice as long.</summary>
    public static int OpenFilesMax(long cacheBytes, long processFilesMax)
    {
        int share = OpenFiles.ShareOfStore(processFilesMax);
        return (int)Math.Clamp(cacheBytes / CacheBytesPerOpenFile, share, share + OpenFiles.ExtraShareOfStore(processFilesMax));
    }

    /// <summary>Null for <see cref="AutoCompactionThreads"/>.</summary>
    public static int? CompactionThreads(ProviderSettings settings) =>
        settings.Number("compactionThreads") is > 0 and var given ? (int)Math.Min(given, CompactionThreadsMax) : null;

    /// <summary>The threads beyond the first take their memory from the block cache, so that the budget does not depend on the cores.</summary>
    public static int AutoCompactionThreads(int cores, long cacheBytes) => (int)Math.Clamp(
        Math.Min(cores / CoresPerCompactionThread, 1 + (cacheBytes / CacheShareOfThreads / Limits.CompactionThreadBytes)), 1, CompactionThreadsMax);

    /// <summary>The threads that share a compaction of level 0, of which only one runs at a time. The other threads compact lower levels.</summary>
    public static int Subcompactions(int threads) => (threads + 1) / 2;

    /// <summary>The compactions that may run at once.</summary>
    public static int Compactions(int threads) => threads - Subcompactions(threads) + 1;

    public static string Build(ProviderSettings settings) => Join(
        "create_if_missing=true",
        $"block_based_table_factory={{{Table()}}}",
        Compression(ReadCompression(settings.Text("compression"))),
        $"write_buffer_size={OpeningBufferBytes(settings)}",
        $"target_file_size_base={FileBytes(Size(settings, "writeBuffer") ?? BufferBytes)}",
        "target_file_size_is_upper_bound=true",
        $"max_write_buffer_number={WriteBuffersMax}",
        $"max_background_compactions={Compactions(CompactionThreads(settings) ?? 1)}",
        $"max_subcompactions={Subcompactions(CompactionThreads(settings) ?? 1)}",
        "max_background_flushes=1",
        $"level0_file_num_compaction_trigger={NewFilesMerged}",
        $"max_compaction_bytes={CompactionBytesMax}",
        $"max_open_files={OpenFiles.ShareOfStore(OpenFiles.Max)}",
        $"bytes_per_sync={SyncEveryBytes}",
        "info_log_level=WARN_LEVEL",
        $"max_log_file_size={InfoLogBytesMax}",
        $"keep_log_file_num={InfoLogsKept}",
        "stats_dump_period_sec=0",

        // Until the first flush, which brings what the journal had: on a full disk files can only be merged with its deletes.
        // With room on the disk, RocksDbStore.ReclaimDeleted ends it too.
        "disable_auto_compactions=true",

        // Closing flushes by itself but keeps a failure to itself; the store flushes and reports instead.
        "avoid_flush_during_shutdown=true",

        // Filters know the prefixes of their files: see RocksDbScan.
        $"prefix_extractor=rocksdb.FixedPrefix.{RowKey.PrefixBytes}",

        // Keys that were written lately are still in the node's memory, so nearly all lookups miss the write buffers.
        "memtable_whole_key_filtering=true",
        "memtable_prefix_bloom_size_ratio=0.02",

        // New rows look for their place from where the last one with the same beginning went: within a table, a
        // checkpoint writes them in order. From the top it takes twice as many steps, each a miss of the cache.
        "memtable_insert_with_hint_prefix_extractor=rocksdb.FixedPrefix.3");

    /// <summary>All levels are compressed: on a small disk, overwritten rows in level 0 would otherwise leave no room for the journal.</summary>
    private static string Compression(string type) => Join($"compression={type}", $"bottommost_compression={type}");

    private static string Table() => Join(
        $"block_size={BlockBytes}",
        $"block_size_deviation={BlockFreePercentMax}",
        $"filter_policy=bloomfilter:{BloomBitsPerKey}",
        "whole_key_filtering=true",

        // Indexes and filters are charged to the cache, so that one figure bounds what reads keep in memory; those of
        // the newest level stay, since every lookup needs them.
        "cache_index_and_filter_blocks=true",
        "pin_l0_filter_and_index_blocks_in_cache=true",

        // Indexes and filters in parts of a block's size: whole ones of a file with a million keys exceed a shard of the
        // cache, and would be read from disk for every single lookup.
        "index_type=kTwoLevelIndexSearch",
        "partition_filters=true",
        $"metadata_block_size={MetadataBlockBytes}",
        "pin_top_level_index_and_filter=true",

        // Otherwise the filter's top level, which is pinned, has whole keys instead of the index's short separators.
        "decouple_partitioned_filters=false",

        // Delta encoding makes indexes small in the cache too, which compression does not.
        "index_block_restart_interval=16",
        "enable_index_compression=false");

    private static string Join(params string[] options) => string.Join(';', options);

    private static string ReadCompression(string name) => name.ToLowerInvariant() switch
    {
        "none" => "kNoCompression",
        "lz4" => "kLZ4Compression",
        "zstd" => "kZSTD",
        _ => throw new StorageException($"storage setting \"compression\" is \"{name}\"; write none, lz4 or zstd"),
    };
}
