using Marekvs.Abstractions;

namespace Marekvs.Storage.Engine;

/// <summary>Tells a new ledger of the keys that were there before it. It reads the store beside the clients,
/// and brings nothing into memory.</summary>
internal sealed class KeyCensus(KeyspaceData data, ColdReader reader, DeadlineClock clock)
{
    private const int PageRows = 1000;

    /// <summary>Does what there is to do, as long as the ledger is the one in use.</summary>
    /// <exception cref="Abstractions.Storage.StorageException">The store failed.</exception>
    public void Take(KeyLedger ledger)
    {
        long loads = data.Loads.Version;
        if (ledger.IsComplete)
        {
            return;
        }

        Restart(ledger);

        // In this order: a key that has left memory is in the store.
        data.VisitPages((shard, index, page) => EnterResident(ledger, shard, index, page));
        Array.ForEach(data.Databases.SpacesInUse, space => EnterStored(ledger, space));
        ledger.Counted = CensusCursor.End;

        // A bulk load tells only the ledger that there was when it made its rows.
        ledger.IsComplete = data.Loads.IsNoneSince(loads);
    }

    /// <summary>A repeated census cannot tell unlisted keys from those that were missed, so it enters both.</summary>
    private void Restart(KeyLedger ledger)
    {
        ledger.Counted = CensusCursor.Start;
        for (ushort partition = 0; partition < Limits.Partitions; partition++)
        {
            lock (data.ShardOf(partition).Lock)
            {
                foreach (LedgerTable table in ledger[partition].Tables)
                {
                    table.Unlisted = default;
                }
            }
        }
    }

    private void EnterResident(KeyLedger ledger, Shard shard, SliceIndex index, IndexPage page)
    {
        long now = clock.Read().Now;
        for (int at = 0; at < page.Count && data.Ledger == ledger; at++)
        {
            var slot = new KeySlot(index, page, at);
            KeyEntry entry = shard.Table.EntryAt(slot) ?? shard.Blocks.Copy(shard.Table.HashAt(slot), slot.Block);
            ledger.Enter(entry, now - (entry.LastUsedSeconds * 1000L));
        }
    }

    private void EnterStored(KeyLedger ledger, int space)
    {
        for (ulong? from = 0; from is { } at && data.Ledger == ledger;)
        {
            KeyPage page = reader.Keys.ReadPage(new KeyPageRequest(space, at, PageRows));
            foreach (StoredKey key in page.Keys)
            {
                Enter(ledger, new ColdKey(key.Hash, key.Partition, key.Name));
            }

            from = page.To;
            ledger.Counted = new CensusCursor(space, from ?? ulong.MaxValue);
        }
    }

    private void Enter(KeyLedger ledger, ColdKey key)
    {
        Shard shard = data.ShardOf(key.Partition);
        long version = 0;
        for (KeyEntry? stored = null; ; stored = reader.Keys.Read(key with { SkipsElements = true }))
        {
            lock (shard.Lock)
            {
                if (data.Purge.Hides(key) || !ledger[key.Partition].Find(key.Hash).IsEmpty)
                {
                    return;
                }

                if (shard.Find(key.Hash, key.Name) is { } justRead)
                {
                    ledger.Enter(justRead, idleMilliseconds: 0);
                    return;
                }

                if (stored is not null && version == shard.StoreVersion)
                {
                    ledger.Enter(stored, UsageMarks.IdleMillisecondsMax, isFromStore: true);
                    return;
                }

                version = shard.StoreVersion;
            }
        }
    }
}
