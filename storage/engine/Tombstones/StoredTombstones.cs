using Marekvs.Abstractions;
using Marekvs.Abstractions.Crdt;

namespace Marekvs.Storage.Engine;

/// <summary>
/// The tombstones for which the <see cref="TombstoneTable"/> has no room. Each is only a <see cref="TombstoneRow"/>,
/// so its key can be unloaded. A final removal (XACK) or expired content stays in its record, where local writes
/// find it. A counter reset moves into its row, so it outlives its key; a peer's counter slot is joined with it first.
/// </summary>
/// <remarks>The partition's shard is locked, unless a member says otherwise.</remarks>
internal sealed class StoredTombstones(KeyspaceData data)
{
    private readonly TombstoneGroup[][] _groups = [.. Enumerable.Repeat<TombstoneGroup[]>([], Limits.Partitions)];
    private int _groupCount;

    /// <summary>Needs no lock.</summary>
    public IEnumerable<TombstoneGroup> Groups =>
        Volatile.Read(ref _groupCount) > 0 ? _groups.SelectMany(static groups => groups) : [];

    /// <summary>See <see cref="TombstoneGroup.Count"/>. Needs no lock.</summary>
    public long Count => Groups.Sum(static group => group.Count);

    public bool HasIn(ushort partition) => _groups[partition].Length > 0;

    /// <summary>Whether the records of a key may have tombstones that the table does not list.</summary>
    public bool MayHaveInRecords(ulong hash) => FindGroup(KeyHash.PartitionOf(hash), default)?.MayHave(hash) == true;

    public bool MayHaveResets(ushort partition, ReadOnlySpan<byte> name)
    {
        foreach (TombstoneGroup group in _groups[partition])
        {
            if (group.Origin != default && group.MayHave(data.HashOf(partition, name)))
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>Whether joining a delta may need <see cref="WithResets"/>.</summary>
    public bool MayAffect(ushort partition, ReadOnlySpan<byte> name, ReadOnlySpan<byte> delta) =>
        MayHaveResets(partition, name) && !CellCodec.TryReadSimple(delta, out _, out _, out _) &&
        CellCodec.Read(delta).Slots.Count > 0;

    /// <summary>Adds the resets of the slots that are about to be joined into a record. It may read the store.</summary>
    public RecordState WithResets(
        RecordState record, ushort partition, ReadOnlySpan<byte> name, ReadOnlySpan<byte> suffix, Cell brought)
    {
        foreach (CounterSlot slot in brought.Slots)
        {
            // A slot that the record has was joined with the row when it came, or is of a later generation.
            bool isJoined = record.IsCounter
                ? record.Origin == slot.Origin
                : record.Cell?.FindSlot(slot.Origin) is not null;
            if (!isJoined && FindGroup(partition, slot.Origin) is { } group &&
                data.HashOf(partition, name) is var hash && group.MayHave(hash))
            {
                var key = new TombstoneKey(hash, name.ToArray(), suffix.ToArray(), slot.Origin);
                record = data.TombstoneRows.Find(key)?.AddTo(record) ?? record;
            }
        }

        return record;
    }

    /// <summary>Writes a row, over any that has its key.</summary>
    public void Add(TombstoneRow row, Stamp stamp)
    {
        data.TombstoneRows.Put(row);
        Note(row.Key, row.Since, stamp);
    }

    /// <summary>Lists a record by its row alone, until a timestamp is stable.</summary>
    public void Add(Tombstone record, Stamp stamp, Stamp since = default)
    {
        data.Tombstones.Unlist(record);
        Add(TombstoneRow.Of(record.Key, stamp, since), stamp);
    }

    /// <summary>Notes a row that exists already, when the node opens or a sweep has passed it.</summary>
    public void Keep(TombstoneRow row)
    {
        if (FindGroup(row.Key.Partition, row.Key.Origin)?.Successor is { } successor)
        {
            successor.Add(row.Key.Hash, row.Since, row.Stamp);
        }
        else
        {
            Note(row.Key, row.Since, row.Stamp);
        }
    }

    /// <summary>Returns the tombstones of a key that has lost its content to the table, since such a key must stay in
    /// memory. A checkpoint deletes a paged collection with all its rows.</summary>
    public void Relist(KeyEntry entry)
    {
        if (entry.Elements is { IsPaged: false, Tree: { Count: > 0 } tree } && MayHaveInRecords(entry.Hash))
        {
            for (ElementTree.Position at = tree.First(); at.IsValid; at = at.Next())
            {
                if (at.State.IsTombstone)
                {
                    data.Tombstones.Add(new Tombstone(entry, at.Suffix.ToArray()));
                }
            }
        }
    }

    /// <summary>Lists those of a partition, as <see cref="TombstoneRows.Read"/> does. No lock is held.</summary>
    public IEnumerable<TombstoneRow> In(ushort partition) => _groups[partition].SelectMany(Read);

    /// <summary>Lists those of a group in the same way. After the last, the group forgets those for which
    /// <see cref="Keep"/> was not called.</summary>
    public IEnumerable<TombstoneRow> Sweep(TombstoneGroup group)
    {
        Shard shard = data.ShardOf(group.Partition);
        var successor = new TombstoneGroup(group.Partition, group.Origin);
        lock (shard.Lock)
        {
            group.Successor = successor;
        }

        foreach (TombstoneRow row in Read(group))
        {
            yield return row;
        }

        lock (shard.Lock)
        {
            TombstoneGroup[] left = successor.Oldest == Stamp.Latest ? [] : [successor];
            _groups[group.Partition] = [.. _groups[group.Partition].Where(other => other != group), .. left];
            Interlocked.Add(ref _groupCount, left.Length - 1);
        }
    }

    private void Note(TombstoneKey key, Stamp since, Stamp stamp)
    {
        if (FindGroup(key.Partition, key.Origin) is not { } group)
        {
            group = new TombstoneGroup(key.Partition, key.Origin);
            _groups[key.Partition] = [.. _groups[key.Partition], group];
            Interlocked.Increment(ref _groupCount);
        }

        group.Add(key.Hash, since, stamp);
    }

    private IEnumerable<TombstoneRow> Read(TombstoneGroup group) =>
        data.TombstoneRows.Read(group.Partition, group.Origin).Where(static row => !row.IsListed);

    private TombstoneGroup? FindGroup(ushort partition, Origin origin)
    {
        foreach (TombstoneGroup group in _groups[partition])
        {
            if (group.Origin == origin)
            {
                return group;
            }
        }

        return null;
    }
}
