namespace Marekvs.Storage.Engine;

/// <summary>Reads from the store what the ledger does not keep: head rows only. No lock may be held, and each method may throw
/// <see cref="Abstractions.Storage.StorageException"/>.</summary>
internal sealed class LedgerReader(KeyspaceData data, ColdReader reader)
{
    /// <summary>Finds the key of a row. A row for which there is none is removed.</summary>
    /// <param name="ledger">The ledger.</param>
    /// <param name="row">The row.</param>
    /// <param name="useCold">Called under the lock with the stored form of the key, unless that is resident.</param>
    /// <returns>Its name.</returns>
    public byte[]? Find(KeyLedger ledger, LedgerRow row, Action<KeyEntry> useCold)
    {
        Shard shard = data.ShardOf(row.Partition);
        KeyEntry? stored = null;
        for (long? readAt = null; ;)
        {
            int space;
            lock (shard.Lock)
            {
                if (shard.Table.NameOf(row.Hash) is { } resident)
                {
                    return resident;
                }

                bool isCurrent = readAt == shard.StoreVersion;
                if (ledger[row.Partition].TableWith(row.Hash) is not { } table || data.Purge.Hides(table.Space, row.Partition) ||
                    (isCurrent && stored is null))
                {
                    ledger.Remove(row.Partition, row.Hash);
                    return null;
                }

                if (isCurrent && stored is not null)
                {
                    useCold(stored);
                    return stored.Name;
                }

                (space, readAt) = (table.Space, shard.StoreVersion);
            }

            stored = reader.Keys.ReadHead(space, row.Hash);
        }
    }

    /// <summary>Gives an unlisted key a row, without loading it.</summary>
    /// <returns>The row; an empty one if the key is not unlisted.</returns>
    public LedgerRow Relist(KeyLedger ledger, ColdKey key) => ReadCold(key, ledger.Relist);

    /// <summary>The same for a key that is about to be deleted. It is loaded, so that the delete need not read it again.</summary>
    public LedgerRow Load(KeyLedger ledger, ColdKey key) => ReadCold(key, stored =>
    {
        LedgerRow row = ledger.Relist(stored);
        Admit(stored);
        return row;
    });

    /// <summary>Loads the key of a row for that purpose.</summary>
    /// <returns>Its name.</returns>
    public byte[]? Load(KeyLedger ledger, LedgerRow row) => Find(ledger, row, Admit);

    /// <summary>No key is unloaded for it, because its delete is about to free the memory.</summary>
    private void Admit(KeyEntry stored) => data.Resident.Admit(data.ShardOf(stored.Partition), stored, mayEvict: false);

    /// <summary>Calls a function, under the lock, with the stored form of a key. Does nothing if the key is resident or may have changed.</summary>
    private LedgerRow ReadCold(ColdKey key, Func<KeyEntry, LedgerRow> use)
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

        KeyEntry stored = reader.Keys.Read(key.HeadOnly());
        lock (shard.Lock)
        {
            return version == shard.StoreVersion && !shard.Has(key.Hash, key.Name) && !data.Purge.Hides(key) ? use(stored) : default;
        }
    }
}
