using Marekvs.Abstractions;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Storage;

namespace Marekvs.Storage.Engine.Resident;

/// <summary>
/// The counter resets for which the <see cref="TombstoneTable"/> has no room. Each is taken out of its record and becomes a row of its own,
/// so its key can be unloaded or deleted. A peer's counter slot is joined with that row first.
/// </summary>
/// <remarks>The partition's lock shard is held, unless a member says otherwise.</remarks>
internal sealed class StoredResets(
    KeyTypeCatalog types, TombstoneTable tombstones, CheckpointRequests checkpoints, Func<ushort, Shard> shardOf, Func<long> memoryMax,
    long hashSeed, int residentElementsMax)
{
    private const int UnsavedBytesMax = 16 * 1024 * 1024;

    private readonly ResetGroup[][] _groups = [.. Enumerable.Repeat<ResetGroup[]>([], Limits.Partitions)];
    private readonly List<ResetGroup> _saving = [];
    private long _unsavedBytes;
    private bool _hasGroups;

    public IStore Store { get; private set; } = null!;

    /// <summary>Whether resets may leave the records of a partition. Those of a cached key go with that key instead.</summary>
    public Predicate<ushort> MayStore { get; set; } = static _ => false;

    /// <summary>The timestamp up to which the resets of an origin's slots in a partition are no longer needed.</summary>
    public Func<ushort, Origin, Stamp> ObsoleteThrough { get; set; } = static (_, _) => Stamp.Zero;

    /// <summary>Needs no lock.</summary>
    public IEnumerable<ResetGroup> Groups => _hasGroups ? _groups.SelectMany(static groups => groups) : [];

    public bool NeedsCheckpoint => Volatile.Read(ref _unsavedBytes) > Math.Min(UnsavedBytesMax, Limits.WorkingBytes(memoryMax()));

    /// <summary>The <see cref="TombstoneTable.Weight"/> that may stay in memory.</summary>
    public long TombstonesMax => Limits.WorkingBytes(memoryMax()) / Tombstone.Bytes;

    /// <summary>Summarizes the rows, when the node opens.</summary>
    public void Load(IStore store)
    {
        Store = store;
        using IStoreScan scan = store.ScanOnce([StorageKeys.CounterResets], [StorageKeys.CounterResets + 1]);
        while (scan.MoveNext())
        {
            var reset = StoredReset.Read(scan.Key, scan.Value);
            GetOrAddGroup(reset.Partition, reset.Slot.Origin).Summary.Add(HashOf(reset), reset.Version);
        }
    }

    public ulong HashOf(StoredReset reset) => KeyHash.Of(reset.Partition, reset.Name, hashSeed);

    public bool HasIn(ushort partition) => _groups[partition].Length > 0;

    public bool MayHave(ushort partition, ReadOnlySpan<byte> name)
    {
        foreach (ResetGroup group in _groups[partition])
        {
            if (group.Summary.MayHave(KeyHash.Of(partition, name, hashSeed)))
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>Whether joining a delta may need <see cref="AddTo"/>.</summary>
    public bool MayAffect(ushort partition, ReadOnlySpan<byte> name, ReadOnlySpan<byte> delta) =>
        MayHave(partition, name) && !CellCodec.TryReadSimple(delta, out _, out _, out _) && CellCodec.Read(delta).Slots.Count > 0;

    /// <summary>Returns a record with the stored resets of the slots that are about to be joined into it. It may read the store.</summary>
    public RecordState AddTo(RecordState record, ushort partition, ReadOnlySpan<byte> name, ReadOnlySpan<byte> suffix, Cell brought)
    {
        foreach (CounterSlot slot in brought.Slots)
        {
            // A slot that the record has was joined with the row when it came, or is of a later generation.
            bool isJoined = record.IsCounter ? record.Origin == slot.Origin : record.Cell?.Slots.Any(held => held.Origin == slot.Origin) == true;
            if (!isJoined && FindGroup(partition, slot.Origin) is { } group && group.Summary.MayHave(KeyHash.Of(partition, name, hashSeed)))
            {
                byte[] key = StorageKeys.Reset(partition, slot.Origin, name, suffix);
                record = (group.FindUnstored(key) ?? Store.Get(key)) is { } value ? StoredReset.Read(key, value).AddTo(record) : record;
            }
        }

        return record;
    }

    /// <summary>Takes the resets that are too many out of the records that a committed change has marked, and unmarks those that have no
    /// other tombstone.</summary>
    public void TakeExcess(List<(KeyEntry Entry, byte[] Suffix)> marked)
    {
        int added = marked.Count;
        bool isFull = tombstones.Weight + added > TombstonesMax;
        int kept = 0;
        for (int i = 0; i < added; i++)
        {
            (KeyEntry entry, byte[] suffix) = marked[i];

            // Each listed tombstone pins its key. A delete puts back only as many as a small collection has elements.
            bool isExcess = isFull || entry.Pins + added > residentElementsMax / 2 || suffix.Length > Tombstone.Bytes;
            if (!isExcess || !entry.IsTouched || Take(entry, suffix) is not { IsTombstone: false })
            {
                marked[kept++] = marked[i];
            }
        }

        marked.RemoveRange(kept, added - kept);
    }

    /// <summary>Takes the resets out of a record. That changes no digest and nothing visible, but the key must be settled afterwards.</summary>
    /// <returns>What is left; null if the record is not eligible.</returns>
    public RecordState? Take(KeyEntry entry, byte[] suffix)
    {
        bool isValue = suffix[0] == types.Single?.Kind.Tag;
        if (entry.IsDropped || types.KindOf(suffix[0]) is null || !(isValue || entry.Elements?.Knows(suffix) == true) || !MayStore(entry.Partition))
        {
            return null;
        }

        RecordState record = isValue ? entry.Value : entry.Elements!.Get(suffix);
        if (record.Cell is not { } cell || cell.Slots.All(static slot => slot.IsPresent) || cell.Dots.Any(static dot => dot.State == DotState.Final))
        {
            return record;
        }

        foreach (CounterSlot slot in cell.Slots.Where(static slot => !slot.IsPresent))
        {
            var reset = new StoredReset(entry.Partition, entry.Name, suffix, slot, cell.Version);
            Account(entry.Partition, GetOrAddGroup(entry.Partition, slot.Origin).Add(reset.ToKey(), reset.ToValue(), entry.Hash, reset.Version));
        }

        cell = cell.Clone();
        cell.Prune(static _ => false, Stamp.Latest);
        record = RecordState.From(cell);
        if (isValue)
        {
            entry.Value = record;
        }
        else
        {
            entry.Elements!.Set(suffix, record);
        }

        shardOf(entry.Partition).QueuePartition(entry.Partition);
        if (NeedsCheckpoint)
        {
            checkpoints.Ask();
        }

        return record;
    }

    /// <summary>Lists those of a partition, some perhaps twice. No lock is held, and no scan stays open between two of them.</summary>
    public IEnumerable<StoredReset> In(ushort partition)
    {
        // These first: a checkpoint may move them to the store meanwhile.
        List<KeyValuePair<byte[], byte[]>> rows;
        lock (shardOf(partition).Lock)
        {
            rows = [.. _groups[partition].SelectMany(static group => group.Unstored)];
        }

        (byte[] from, byte[] to) = (StorageKeys.Resets(partition, default), StorageKeys.Resets((ushort)(partition + 1), default));
        foreach ((byte[] key, byte[] value) in rows.Concat(HasIn(partition) ? RowPages.Read(Store, from, to) : []))
        {
            yield return StoredReset.Read(key, value);
        }
    }

    /// <summary>A checkpoint takes a partition. Its resets must be in the same batch as the records that they have left.</summary>
    public void BeginSave(ushort partition)
    {
        foreach (ResetGroup group in _groups[partition])
        {
            if (group.BeginSave())
            {
                _saving.Add(group);
            }
        }
    }

    /// <summary>Adds the rows that were taken to the batch. No lock is held.</summary>
    public void Write(WriteBatch batch)
    {
        foreach ((byte[] key, byte[] value) in _saving.SelectMany(static group => group.Saving!))
        {
            batch.Put(key, value);
        }
    }

    /// <summary>The batch is committed, or has failed. No lock is held.</summary>
    public void EndBatch(bool isStored)
    {
        foreach (ResetGroup group in _saving)
        {
            lock (shardOf(group.Partition).Lock)
            {
                Account(group.Partition, -group.EndSave(isStored));
            }
        }

        _saving.Clear();
    }

    /// <summary>Forgets a group whose rows are all deleted.</summary>
    public void Remove(ResetGroup group) => _groups[group.Partition] = Array.FindAll(_groups[group.Partition], other => other != group);

    private ResetGroup? FindGroup(ushort partition, Origin origin) => Array.Find(_groups[partition], group => group.Origin == origin);

    private ResetGroup GetOrAddGroup(ushort partition, Origin origin)
    {
        if (FindGroup(partition, origin) is not { } group)
        {
            group = new ResetGroup(partition, origin);
            (_groups[partition], _hasGroups) = ([.. _groups[partition], group], true);
        }

        return group;
    }

    private void Account(ushort partition, long bytes)
    {
        shardOf(partition).UnsavedResetBytes += bytes;
        Interlocked.Add(ref _unsavedBytes, bytes);
    }
}
