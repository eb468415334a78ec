using Marekvs.Storage.Engine.Resident;

namespace Marekvs.Storage.Engine.Eviction;

/// <summary>Reads from the store what the ledger does not keep. No lock may be held, and each method may throw
/// <see cref="Abstractions.Storage.StorageException"/>.</summary>
internal sealed class LedgerReader(KeyspaceData data, ColdReader reader)
{
    /// <summary>The name of the key of a row. A row for which there is none is removed.</summary>
    public byte[]? NameOf(KeyLedger ledger, ushort partition, ulong hash)
    {
        Shard shard = data.ShardOf(partition);
        long? missedAt = null;
        while (true)
        {
            lock (shard.Lock)
            {
                if (shard.Table.NameOf(hash) is { } resident)
                {
                    return resident;
                }

                if (missedAt == shard.StoreVersion)
                {
                    ledger.Remove(partition, hash);
                    return null;
                }

                missedAt = shard.StoreVersion;
            }

            foreach (int space in data.Databases.SpacesIn(partition))
            {
                if (reader.Keys.ReadPage(new KeyPageRequest(space, hash, Rows: 1, Last: hash)).Keys is [var stored, ..])
                {
                    return stored.Name;
                }
            }
        }
    }

    /// <summary>Gives an unlisted key a row, without loading it.</summary>
    /// <returns>The row; an empty one if the key is not unlisted.</returns>
    public LedgerRow Relist(KeyLedger ledger, ColdKey key) => ReadCold(key, ledger.Relist);

    /// <summary>Calls a function, under the lock, with the stored form of a key. Does nothing if the key is resident or may have changed.</summary>
    public T? ReadCold<T>(ColdKey key, Func<KeyEntry, T> use)
    {
        Shard shard = data.ShardOf(key.Partition);
        long version;
        lock (shard.Lock)
        {
            if (data.Purge.Hides(key) || !shard.IsCold(key.Hash, key.Name))
            {
                return default;
            }

            version = shard.StoreVersion;
        }

        KeyEntry stored = reader.Keys.Read(key with { SkipsElements = true });
        lock (shard.Lock)
        {
            return version == shard.StoreVersion && !shard.Has(key.Hash, key.Name) ? use(stored) : default;
        }
    }
}
