namespace Marekvs.Storage.RocksDb.Native;

/// <summary>Decides which <see cref="Database.MultiGet"/> calls add their blocks to the block cache: all while it has room, then one in eight (q-LRU).</summary>
/// <remarks>The engine reads head rows that way. It caches them itself, and their neighbours are unrelated keys, so their blocks would only
/// displace indexes and filters. A block in frequent use still gets in soon. Other reads are exempt, because adjacent elements are used together.
/// Races between threads merely change which calls are chosen.</remarks>
internal sealed class CacheAdmission(Func<bool> isCacheFull)
{
    public const int ReadsPerAdmission = 8;

    /// <summary>With this step, no repeating pattern of reads has the same kind chosen each time.</summary>
    private const uint GoldenRatio = 0x9E3779B9;

    private uint _sequence;
    private bool _isFull;

    public bool AdmitsNext()
    {
        if ((_sequence += GoldenRatio) > uint.MaxValue / ReadsPerAdmission)
        {
            return !_isFull;
        }

        // This locks each shard of the cache, so it is not done for every read.
        _isFull = isCacheFull();
        return true;
    }
}
