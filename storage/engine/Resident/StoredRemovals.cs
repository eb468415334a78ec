using Marekvs.Abstractions;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Storage;

namespace Marekvs.Storage.Engine.Resident;

/// <summary>
/// The final removals (XACK) for which the <see cref="TombstoneTable"/> has no room. Each stays in its record, where readers and joins
/// find it, but only its <see cref="TombstoneRow"/> lists it. So neither the record nor its key has to stay in memory.
/// <see cref="StoredDoubts"/> are listed in the same way.
/// </summary>
/// <remarks>Its lock is taken after a shard's, and before the table's.</remarks>
internal sealed class StoredRemovals(TombstoneTable table, StoredResets resets, CheckpointRequests checkpoints, Func<long> batchRows)
{
    private readonly Lock _lock = new();

    /// <summary>Covers every row that has not returned to the table.</summary>
    private Dictionary<ushort, RemovalSummary> _summaries = [];

    /// <summary>What the running sweep has kept, or may not see.</summary>
    private Dictionary<ushort, RemovalSummary>? _next;

    /// <summary>The size of the table from which final removals are stored. The other half is for tombstones that cannot be.</summary>
    private long ListedMax => resets.TombstonesMax / 2;

    public bool HasIn(ushort partition) => Find(partition) is not null;

    public bool MayHave(ulong keyHash) => Find(KeyHash.PartitionOf(keyHash))?.MayHave(keyHash) == true;

    /// <summary>The oldest removal of each partition.</summary>
    public KeyValuePair<ushort, Stamp>[] Oldest()
    {
        lock (_lock)
        {
            return _summaries.Count == 0 ? [] : [.. _summaries.Select(static one => KeyValuePair.Create(one.Key, one.Value.Oldest))];
        }
    }

    /// <summary>Notes a row that stays.</summary>
    public void Keep(ulong keyHash, Stamp removed)
    {
        lock (_lock)
        {
            Add(_summaries, keyHash, removed);
            if (_next is not null)
            {
                Add(_next, keyHash, removed);
            }
        }
    }

    /// <summary>Lists a record by its row alone, until a timestamp is stable. Its shard is locked.</summary>
    public void Store(Tombstone record, Stamp removed)
    {
        lock (_lock)
        {
            table.Store(record, removed);
            Keep(record.Entry.Hash, removed);
        }

        if (table.UnsavedCount > batchRows())
        {
            checkpoints.Ask();
        }
    }

    /// <summary>Takes those that are too many from the records that a committed change has marked; their shards are locked.</summary>
    public void TakeExcess(List<(KeyEntry Entry, byte[] Suffix)> marked)
    {
        if (table.Weight + marked.Count > ListedMax)
        {
            marked.RemoveAll(record => TryTake(new Tombstone(record.Entry, record.Suffix)));
        }
    }

    /// <summary>Lists those of a small collection again that has lost its content, since such a key must stay in memory. A checkpoint
    /// deletes a paged one with all its rows. The shard is locked.</summary>
    public void Relist(KeyEntry entry)
    {
        if (entry.Elements is { IsPaged: false, Tree: { Count: > 0 } tree } && MayHave(entry.Hash))
        {
            for (ElementTree.Position at = tree.First(); at.IsValid; at = at.Next())
            {
                if (at.State.IsTombstone)
                {
                    table.Add(new Tombstone(entry, at.Suffix.ToArray()));
                }
            }
        }
    }

    /// <summary>Lists those of a partition, some perhaps twice. No lock is held, and no scan stays open between two of them.</summary>
    /// <exception cref="StorageException">The store failed.</exception>
    public IEnumerable<TombstoneRow> In(ushort partition)
    {
        if (!HasIn(partition))
        {
            yield break;
        }

        // These first: a checkpoint may move them to the store meanwhile.
        foreach (((KeyEntry entry, byte[] suffix), Stamp removed) in table.FindUnsavedRemovals(partition))
        {
            yield return new TombstoneRow(partition, entry.Name, suffix, removed);
        }

        foreach (TombstoneRow row in ReadRows(partition, partition + 1))
        {
            yield return row;
        }
    }

    /// <summary>Lists all rows in the same way. After the last, those for which <see cref="Keep"/> was not called are forgotten.</summary>
    /// <exception cref="StorageException">The store failed.</exception>
    public IEnumerable<TombstoneRow> Sweep()
    {
        lock (_lock)
        {
            _next = [];
            table.FindUnsavedRemovals(partition: null).ForEach(one => Keep(one.Record.Entry.Hash, one.Removed));
        }

        foreach (TombstoneRow row in ReadRows(from: 0, Limits.Partitions))
        {
            yield return row;
        }

        lock (_lock)
        {
            (_summaries, _next) = (_next, null);
        }
    }

    /// <summary>Stores a record's listing if it is a final removal in a key that exists.</summary>
    private bool TryTake(Tombstone record)
    {
        (KeyEntry entry, byte[] suffix) = record;
        if (entry is not { IsDropped: false, Elements: { HasContent: true } elements } || !resets.MayStore(entry.Partition) ||
            elements.Get(suffix).Cell is not { Slots: [] } cell || !cell.Dots.Any(static dot => dot.State == DotState.Final))
        {
            return false;
        }

        Store(record, cell.Dots.Max(static dot => dot.Stamp));
        return true;
    }

    private static void Add(Dictionary<ushort, RemovalSummary> summaries, ulong keyHash, Stamp removed)
    {
        ushort partition = KeyHash.PartitionOf(keyHash);
        (summaries.GetValueOrDefault(partition) ?? (summaries[partition] = new RemovalSummary())).Add(keyHash, removed);
    }

    private IEnumerable<TombstoneRow> ReadRows(int from, int to) =>
        RowPages.Read(resets.Store, StorageKeys.Tombstones(from), StorageKeys.Tombstones(to))
            .Select(static row => TombstoneRow.Read(row.Key, row.Value)).Where(static row => !row.IsListed);

    private RemovalSummary? Find(ushort partition)
    {
        lock (_lock)
        {
            return _summaries.GetValueOrDefault(partition);
        }
    }
}
