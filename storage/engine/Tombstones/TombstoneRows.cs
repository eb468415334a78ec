using Marekvs.Abstractions;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Storage;

namespace Marekvs.Storage.Engine;

/// <summary>
/// Reads and writes <see cref="TombstoneRow"/>s through a write buffer. A checkpoint saves the buffer of a partition in
/// the batch that has its keys. Until then it counts as dirty data of the shard.
/// </summary>
/// <remarks>The partition's shard is locked, unless a member says otherwise. Reads may throw
/// <see cref="StorageException"/>.</remarks>
internal sealed class TombstoneRows(KeyspaceData data)
{
    private const int UnsavedBytesMax = 16 * 1024 * 1024;

    /// <summary>The memory of a buffered row besides its bytes.</summary>
    private const int RowOverhead = 96;

    private readonly Changes?[] _unsaved = new Changes?[Limits.Partitions];

    /// <summary>Taken by a batch that is not committed yet, or that has failed.</summary>
    private readonly Changes?[] _saving = new Changes?[Limits.Partitions];

    private IStore _store = null!;
    private long _unsavedBytes;
    private long _saves;

    /// <summary>The size of all buffers. No lock is needed.</summary>
    public long UnsavedBytes => Volatile.Read(ref _unsavedBytes);

    /// <summary>The size at which they start a checkpoint.</summary>
    public long CheckpointBytes => Math.Min(UnsavedBytesMax, data.Memory.WorkingBytes);

    public bool NeedsCheckpoint => UnsavedBytes > CheckpointBytes;

    /// <summary>Reads all rows when the node opens. No lock is held.</summary>
    public IEnumerable<TombstoneRow> Load(IStore store)
    {
        _store = store;
        foreach (byte table in new[] { StorageKeys.TombstoneSpace, StorageKeys.CounterResets })
        {
            using IStoreScan scan = store.ScanOnce([table], [(byte)(table + 1)]);
            while (scan.MoveNext())
            {
                yield return Decode(scan.Key, scan.Value.ToArray());
            }
        }
    }

    /// <param name="row">The row.</param>
    /// <param name="isNew">Whether the store has no such row. Most are retracted before the next checkpoint.</param>
    public void Put(TombstoneRow row, bool isNew = false)
    {
        Changes unsaved = UnsavedOf(row.Key.Partition);
        Set(unsaved, row.Key, new Change(row.Value, isNew && !unsaved.ContainsKey(row.Key)));
    }

    public void Delete(TombstoneKey key) => Set(UnsavedOf(key.Partition), key, new Change(Value: null));

    /// <summary>Deletes a row, or only takes it out of the buffer if it was put there as a new one.</summary>
    public void Retract(TombstoneKey key)
    {
        Changes unsaved = UnsavedOf(key.Partition);
        if (unsaved.GetValueOrDefault(key).IsNew)
        {
            unsaved.Remove(key, out Change cancelled);
            Account(key.Partition, -CostOf(key, cancelled));
        }
        else
        {
            Delete(key);
        }
    }

    /// <summary>Deletes a row unless it has been replaced since it was read. No lock is held.</summary>
    public void DeleteIfUnchanged(TombstoneRow row)
    {
        while (true)
        {
            long saves = Volatile.Read(ref _saves);
            byte[]? stored = _store.Get(row.Key.ToBytes());
            lock (data.ShardOf(row.Key.Partition).Lock)
            {
                if (saves == Volatile.Read(ref _saves))
                {
                    if (row.Value.AsSpan().SequenceEqual(FindBuffered(row.Key) is { } change ? change.Value : stored))
                    {
                        Delete(row.Key);
                    }

                    return;
                }
            }
        }
    }

    /// <summary>Looks a row up, if need be in the store.</summary>
    public TombstoneRow? Find(TombstoneKey key) =>
        (FindBuffered(key) is { } change ? change.Value : _store.Get(key.ToBytes())) is { } value
            ? new TombstoneRow(key, value)
            : null;

    /// <summary>Lists the rows of one origin in a partition, and perhaps some that they have replaced. No lock is held,
    /// and no scan stays open between two rows.</summary>
    public IEnumerable<TombstoneRow> Read(ushort partition, Origin origin)
    {
        // The buffer first: a checkpoint may move it to the store meanwhile.
        List<TombstoneRow> buffered;
        lock (data.ShardOf(partition).Lock)
        {
            buffered =
            [
                .. (_saving[partition] ?? []).Concat(_unsaved[partition] ?? [])
                    .Where(row => row.Key.Origin == origin && row.Value.Value is not null)
                    .Select(static row => new TombstoneRow(row.Key, row.Value.Value!)),
            ];
        }

        (byte[] from, byte[] to) = StorageKeys.Tombstones(partition, origin);
        return buffered.Concat(RowPages.Read(_store, from, to).Select(row => Decode(row.Key, row.Value)));
    }

    /// <summary>Takes the buffer of a partition for a batch. If that fails, the next gets it too.</summary>
    public void BeginSave(ushort partition)
    {
        Changes? unsaved = _unsaved[partition];
        _unsaved[partition] = null;
        if (_saving[partition] is not { } failed)
        {
            _saving[partition] = unsaved;
            return;
        }

        foreach ((TombstoneKey key, Change change) in unsaved ?? [])
        {
            Account(partition, -CostOf(key, change));
            Set(failed, key, change);
        }
    }

    /// <summary>Adds what was taken to a batch. Only checkpoints change that, so no lock is needed.</summary>
    public void Write(ushort partition, WriteBatch batch)
    {
        foreach ((TombstoneKey key, Change change) in _saving[partition] ?? [])
        {
            if (change.Value is null)
            {
                batch.Delete(key.ToBytes());
            }
            else
            {
                batch.Put(key.ToBytes(), change.Value);
            }
        }
    }

    /// <summary>The batch is committed. No lock is held.</summary>
    public void EndSave(ushort partition)
    {
        if (_saving[partition] is { } saved)
        {
            long bytes = saved.Sum(static row => CostOf(row.Key, row.Value));
            lock (data.ShardOf(partition).Lock)
            {
                _saving[partition] = null;
                Interlocked.Increment(ref _saves);
                Account(partition, -bytes);
            }
        }
    }

    private static long CostOf(TombstoneKey key, Change change) =>
        RowOverhead + key.Name.Length + key.Suffix.Length + (change.Value?.Length ?? 0);

    private TombstoneRow Decode(ReadOnlySpan<byte> key, byte[] value)
    {
        (ushort partition, Origin origin, byte[] name, byte[] suffix) = StorageKeys.ReadTombstone(key);
        return new TombstoneRow(new TombstoneKey(data.HashOf(partition, name), name, suffix, origin), value);
    }

    private Change? FindBuffered(TombstoneKey key) =>
        _unsaved[key.Partition]?.Find(key) ?? _saving[key.Partition]?.Find(key);

    private Changes UnsavedOf(ushort partition)
    {
        Shard shard = data.ShardOf(partition);
        Invariant.That(shard.Lock.IsHeldByCurrentThread, "tombstone rows change under the lock of their shard");
        shard.QueuePartition(partition);
        return _unsaved[partition] ??= [];
    }

    private void Set(Changes changes, TombstoneKey key, Change change)
    {
        long replaced = changes.TryGetValue(key, out Change old) ? CostOf(key, old) : 0;
        changes[key] = change;
        Account(key.Partition, CostOf(key, change) - replaced);
        if (NeedsCheckpoint)
        {
            data.Checkpoints.Ask();
        }
    }

    private void Account(ushort partition, long bytes)
    {
        data.ShardOf(partition).UnsavedTombstoneBytes += bytes;
        Interlocked.Add(ref _unsavedBytes, bytes);
    }

    /// <summary>The new value of a row; null deletes it.</summary>
    private readonly record struct Change(byte[]? Value, bool IsNew = false);

    private sealed class Changes : Dictionary<TombstoneKey, Change>
    {
        public Change? Find(TombstoneKey key) => TryGetValue(key, out Change change) ? change : null;
    }
}
