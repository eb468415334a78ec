using Marekvs.Abstractions.Storage;

namespace Marekvs.Storage.Engine;

/// <summary>Keeps the cache of the store empty while all data is in memory. Merging files and the scrub would fill it with a
/// second copy of that data, which nobody reads.</summary>
internal sealed class StoreCache(KeyspaceData data, IStore store, CallRunner calls)
{
    private long _coldCalls;

    /// <summary>Called every second.</summary>
    public void Look()
    {
        // Elements of large collections may be on disk alone though all keys are here.
        long coldCalls = calls.ColdCalls;
        if (coldCalls == _coldCalls && !Array.Exists(data.Shards, static shard => shard.HasColdKeys))
        {
            store.ClearCache();
        }

        _coldCalls = coldCalls;
    }
}
