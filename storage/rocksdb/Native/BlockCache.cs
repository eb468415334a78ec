using static Marekvs.Storage.RocksDb.Native.CApi;

namespace Marekvs.Storage.RocksDb.Native;

/// <summary>Blocks, indexes and filters that were read lately.</summary>
/// <remarks>It has few, large shards. A block with a value of megabytes would fit none of the usual ones, and be read and
/// decompressed by every scan that begins before it.</remarks>
internal sealed class BlockCache : IDisposable
{
    private const int ShardBytes = 16 * 1024 * 1024;
    private const int ShardsMax = 64;

    private readonly Handle _cache;
    private nuint _bytes;

    public BlockCache(long bytes)
    {
        _bytes = (nuint)bytes;
        using var options = new Handle(rocksdb_lru_cache_options_create(), rocksdb_lru_cache_options_destroy);
        rocksdb_lru_cache_options_set_capacity(options, _bytes);
        rocksdb_lru_cache_options_set_num_shard_bits(options, (int)long.Log2(Math.Clamp(bytes / ShardBytes, 1, ShardsMax)));
        _cache = new Handle(rocksdb_cache_create_lru_opts(options), rocksdb_cache_destroy);
    }

    /// <summary>Whether new blocks displace others. Shards fill unevenly, and none to its last byte.</summary>
    public bool IsFull => rocksdb_cache_get_usage(_cache) > _bytes / 8 * 7;

    /// <summary>Makes it the cache of a database that is yet to be opened.</summary>
    public void AddTo(Handle options)
    {
        using var table = new Handle(rocksdb_block_based_options_create(), rocksdb_block_based_options_destroy);
        rocksdb_block_based_options_set_block_cache(table, _cache);
        rocksdb_options_set_block_based_table_factory(options, table);
    }

    public void Resize(long bytes) => rocksdb_cache_set_capacity(_cache, _bytes = (nuint)bytes);

    /// <summary>Lets go of all that nobody holds.</summary>
    public void Clear()
    {
        rocksdb_cache_set_capacity(_cache, 0);
        rocksdb_cache_set_capacity(_cache, _bytes);
    }

    public void Dispose() => _cache.Dispose();
}
