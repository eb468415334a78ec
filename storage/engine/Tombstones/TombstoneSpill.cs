using Marekvs.Abstractions.Crdt;

namespace Marekvs.Storage.Engine;

/// <summary>Keeps the <see cref="TombstoneTable"/> within its limit, by turning counter resets, final removals and
/// expired content into <see cref="StoredTombstones"/>. The shards of their keys are locked.</summary>
internal sealed class TombstoneSpill(KeyspaceData data, CausalContext context)
{
    /// <summary>Stores the excess of the records that a committed change has marked, and unmarks them.</summary>
    public void StoreExcess(List<(KeyEntry Entry, byte[] Suffix)> marked)
    {
        int kept = 0;
        for (int i = 0; i < marked.Count; i++)
        {
            if (!TryStoreExcess(new Tombstone(marked[i].Entry, marked[i].Suffix), added: marked.Count))
            {
                marked[kept++] = marked[i];
            }
        }

        marked.RemoveRange(kept, marked.Count - kept);
    }

    /// <summary>Takes the tombstone of expired content out of the table, until no absent member can know a timestamp.
    /// A cached key needs none: its content goes with the copy.</summary>
    public void Retain(Tombstone record, Stamp since)
    {
        if (!context.Presence.IsHeldOrMoving(record.Entry.Partition))
        {
            data.Tombstones.Remove(record);
        }
        else
        {
            data.StoredTombstones.Add(record, since, since);
        }
    }

    /// <summary>Stores the tombstone of expired content if the table needs the room.</summary>
    public bool TryStoreExcess(Tombstone record)
    {
        KeyEntry entry = record.Entry;
        if (!data.Tombstones.IsHalfFull || !MayStore(entry) || entry.Elements?.PendingCut is not null)
        {
            return false;
        }

        // All of it was written before now.
        data.StoredTombstones.Add(record, context.Clock.Last, since: context.Clock.Last);
        return true;
    }

    /// <summary>Moves the resets out of a record. That changes no digest and nothing visible, but the key must be
    /// settled afterwards.</summary>
    /// <returns>What is left; null if the record is not eligible.</returns>
    public RecordState? StoreResets(Tombstone record)
    {
        (KeyEntry entry, byte[] suffix) = record;
        bool isValue = suffix[0] == data.Types.Single?.Kind.Tag;
        if (!MayStore(entry) || data.Types.KindOf(suffix[0]) is null ||
            !(isValue || entry.Elements?.Knows(suffix) == true))
        {
            return null;
        }

        RecordState state = isValue ? entry.Value : entry.Elements!.Get(suffix);
        if (state.Cell is not { } cell || cell.Slots.All(static slot => slot.IsPresent) || HasFinal(cell))
        {
            return state;
        }

        foreach (CounterSlot slot in cell.Slots.Where(static slot => !slot.IsPresent))
        {
            data.StoredTombstones.Add(TombstoneRow.Of(record.Key, slot, cell.Version), cell.Version);
        }

        cell = cell.Clone();
        cell.Prune(static _ => false, Stamp.Latest);
        state = RecordState.From(cell);
        if (isValue)
        {
            entry.Value = state;
        }
        else
        {
            entry.Elements!.Set(suffix, state);
        }

        return state;
    }

    /// <summary>Stores a final removal, if its key exists.</summary>
    public bool TryStoreFinal(Tombstone record)
    {
        if (record.Entry.Elements is not { HasContent: true } elements || !MayStore(record.Entry) ||
            elements.Get(record.Suffix).Cell is not { Slots: [] } cell || !HasFinal(cell))
        {
            return false;
        }

        Stamp since = cell.Dots.Where(static dot => dot.State == DotState.Final).Min(static dot => dot.Inserted);
        data.StoredTombstones.Add(record, cell.Dots.Max(static dot => dot.Stamp), since);
        return true;
    }

    private static bool HasFinal(Cell cell) => cell.Dots.Any(static dot => dot.State == DotState.Final);

    /// <summary>A cached key's tombstones go with that key, and a standalone node's wait for nobody.</summary>
    private bool MayStore(KeyEntry entry) =>
        !entry.IsDropped && context.HasPeers && context.Presence.IsHeldOrMoving(entry.Partition);

    private bool HoldsOnlyExpired(Tombstone record) =>
        (record.Suffix[0] == data.Types.Single?.Kind.Tag ? record.Entry.Value : record.Entry.Elements?.Get(record.Suffix))
            is { IsHiding: true, Cell.HasMarkers: false };

    /// <returns>Whether the record no longer belongs in the table.</returns>
    private bool TryStoreExcess(Tombstone record, int added)
    {
        if (Tombstones.IsExpired(record.Suffix) || (data.Tombstones.IsHalfFull && HoldsOnlyExpired(record)))
        {
            return TryStoreExcess(record);
        }

        (long weight, long weightMax) = (data.Tombstones.Weight + added, data.Tombstones.WeightMax);
        if (weight > weightMax / 2 && TryStoreFinal(record))
        {
            return true;
        }

        // Each listed tombstone pins its key. A delete puts back only as many as a small collection has elements.
        bool isExcess = weight > weightMax || record.Entry.Pins + added > data.ResidentElementsMax / 2 ||
            record.Suffix.Length > Tombstone.Bytes;
        return isExcess && record.Entry.IsTouched && StoreResets(record) is { IsTombstone: false };
    }
}
