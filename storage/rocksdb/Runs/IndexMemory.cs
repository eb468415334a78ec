namespace Marekvs.Storage.RocksDb.Runs;

/// <summary>Limits the section indexes that runs keep in memory. Lookups are spread evenly, so replacing one index by another would gain
/// nothing: the first ones stay until their run ends.</summary>
internal sealed class IndexMemory
{
    private long _bytes;

    public long BytesMax { get; set; } = RocksDbSettings.CacheBytes / 2;

    public long Bytes => Volatile.Read(ref _bytes);

    /// <summary>Every lookup asks the filters of all newer runs, so half of the memory is kept for indexes that have one.</summary>
    public bool Admits(int bytes, bool hasFilter) => Bytes + bytes <= (hasFilter ? BytesMax : BytesMax / 2);

    public void Add(long bytes) => Interlocked.Add(ref _bytes, bytes);
}
