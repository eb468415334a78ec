using Marekvs.Abstractions.Storage;

namespace Marekvs.Storage.Engine;

/// <summary>Finds expired keys by scanning head rows. Where many have expired, that is much cheaper than a lookup for each deadline row.</summary>
/// <remarks>Heads are ordered by hash, so a short run of them is a fair sample. A scan stops as soon as lookups would have been
/// cheaper, and the next one continues there. One thread scans at a time.</remarks>
internal sealed class ExpiredKeyScan(KeyspaceData data, IStore store, KeyReader reader)
{
    /// <summary>Costs are in small rows. A row counts once more for each so many bytes.</summary>
    private const int RowBytes = 512;
    private const int LookupCost = 16;
    private const int SampleCost = 16 * LookupCost;
    private const int ScanCostMax = 4096;

    private ulong _cursor;

    /// <summary>Has the next scan start after a partition.</summary>
    public void SkipThrough(ushort partition) => _cursor = KeyHash.FirstOf(partition + 1) & KeyHash.Last;

    /// <summary>Loads the next expired keys of a space, and hands each to <paramref name="remove"/>, which says whether it has gone.</summary>
    /// <returns>Whether it was cheaper than lookups.</returns>
    /// <exception cref="StorageException">The store failed.</exception>
    public bool Run(int space, long now, Func<ColdKey, bool> remove)
    {
        long[] versions = Array.ConvertAll(data.Shards, static shard => Volatile.Read(ref shard.StoreVersion));
        if (data.Purge.IsPending)
        {
            return false;
        }

        (long cost, long saved) = (0, 0);
        using IStoreScan scan = store.ScanOnce(StorageKeys.Head(space, _cursor), StorageKeys.Head(space, KeyHash.Last + 1));
        while (cost < Math.Min(ScanCostMax, SampleCost + saved))
        {
            if (!scan.MoveNext())
            {
                _cursor = 0;
                break;
            }

            int size = (scan.Key.Length + scan.Value.Length) / RowBytes;
            cost += 1 + size;
            _cursor = StorageKeys.HashIn(scan.Key);
            if (HeadRow.Read(scan.Value) is { TypeOrder: not null, IsRetained: false } head && head.Deadline <= now)
            {
                var key = new ColdKey(_cursor, KeyHash.PartitionOf(_cursor), StorageKeys.NameIn(scan.Key).ToArray()) { SkipsValue = true };
                if (!TryAdmit(reader.Decode(key, scan.Value), versions[data.ShardOf(key.Partition).Index]))
                {
                    break;
                }

                saved += remove(key) ? LookupCost + size : 0;
            }
        }

        return saved > cost;
    }

    /// <returns>False if the rows of the scan are outdated.</returns>
    private bool TryAdmit(KeyEntry entry, long version)
    {
        Shard shard = data.ShardOf(entry.Partition);
        lock (shard.Lock)
        {
            return data.Resident.AdmitIfCurrent(shard, entry, version);
        }
    }
}
