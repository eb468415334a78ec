using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Storage;

namespace Marekvs.Storage.Engine;

/// <summary>
/// Writes the changes of partitions to one part of a checkpoint's batch. A partition's records, counts and digest are taken
/// together under its shard's lock, so they agree whatever happens in between. Writers of different partitions run concurrently.
/// </summary>
internal sealed class PartitionWriter
{
    /// <summary>Index pages whose blocks are written before the lock is released.</summary>
    private const int PagesAtOnce = 32;

    private readonly KeyspaceData _data;
    private readonly IStore _store;
    private readonly NodeState _state;
    private readonly KeyRows _rows;
    private readonly BlockWriter _blocks;
    private readonly CollectionWriter _collections;
    private readonly RecordWriter _value = new();
    private readonly List<Taken> _taken = [];
    private readonly List<KeyEntry> _dirty = [];

    // The partitions whose slice rows are in the batch.
    private readonly List<ushort> _partitions = [];

    public PartitionWriter(KeyspaceData data, IStore store, NodeState state)
    {
        (_data, _store, _state) = (data, store, state);
        _rows = new KeyRows(data.Types, data.PagesEagerly ? 0 : data.ResidentElementsMax, Batch);
        _blocks = new BlockWriter(_rows, data.Memory);
        _collections = new CollectionWriter(data, _rows);
    }

    public WriteBatch Batch { get; } = new();

    /// <summary>The partitions that it has yet to visit in this checkpoint.</summary>
    public (int From, int To) Range { get; set; }

    /// <summary>Whether it adds the range deletes of flushes, which must lie between the older and the newer rows of the whole batch.</summary>
    public bool WritesFlushes { get; set; }

    /// <summary>Whether the batch has a partition with a range sweep.</summary>
    public bool HasSweeps { get; private set; }

    /// <inheritdoc cref="KeyRows.TakeFirstDeadline"/>
    public long TakeFirstDeadline() => _rows.TakeFirstDeadline();

    public void Take(ushort partition)
    {
        Shard shard = _data.ShardOf(partition);
        TakeAhead(shard, partition);
        lock (shard.Lock)
        {
            BeginPurge();
            TakePartition(shard, partition);
        }

        _data.TombstoneRows.Write(partition, Batch);
    }

    /// <summary>Adds the range deletes of new flushes. A shard is locked.</summary>
    public void BeginPurge()
    {
        if (WritesFlushes)
        {
            _data.Purge.Begin(Batch);
        }
    }

    /// <summary>The store has the batch.</summary>
    public void Confirm()
    {
        _partitions.ForEach(_data.TombstoneRows.EndSave);
        _partitions.Clear();
        _blocks.Confirm();
        foreach (Taken taken in _taken)
        {
            lock (taken.Shard.Lock)
            {
                Confirm(taken);
            }
        }

        _taken.Clear();
        _collections.Confirm();
        HasSweeps = false;
    }

    /// <summary>The store does not get the batch: what was taken is dirty again.</summary>
    public void RollBack()
    {
        // First, because the elements of a key that is no longer flushing may be unloaded unless they are dirty.
        _collections.GiveBack();
        foreach (Taken taken in _taken)
        {
            lock (taken.Shard.Lock)
            {
                taken.Entry.IsFlushing = false;
                if (!taken.Entry.IsDropped)
                {
                    taken.Shard.MarkDirty(taken.Entry);
                }
            }
        }

        _dirty.Clear();
        _blocks.RollBack();
        _taken.Clear();
        foreach ((_, Slice slice) in _partitions.SelectMany(_data.Partitions.SlicesOf))
        {
            slice.Saved = SavedRows.Unknown;
        }

        _partitions.ForEach(partition => _data.ShardOf(partition).QueuePartition(partition));
        _partitions.Clear();
        Batch.Clear();
        HasSweeps = false;
    }

    private static void Confirm(in Taken taken)
    {
        KeyEntry entry = taken.Entry;
        Shard shard = taken.Shard;
        shard.StoreVersion++;
        entry.IsFlushing = false;
        if (entry.IsDropped)
        {
            return;
        }

        entry.HasLargeValueRow = taken.HasLargeValueRow;
        taken.Values?.Confirm(entry);
        entry.StoredAttention = taken.Attention;
        if (!entry.IsDirty && entry.IsBlank)
        {
            shard.Drop(entry);
        }
        else if (!taken.IsNew || entry.IsDirty || !shard.TryPack(entry))
        {
            // A key that is written again may be written often.
            shard.PackLater(entry);
        }
    }

    /// <summary>Takes the dirty blocks of a partition, and most of what changed in its large collections. The lock is held only
    /// while a part is copied. Rows that are written again later in the batch replace these.</summary>
    private void TakeAhead(Shard shard, ushort partition)
    {
        foreach (SliceIndex index in _data.Indexes.Of(partition))
        {
            for (int from = 0, pages = int.MaxValue; from < pages; from += PagesAtOnce)
            {
                lock (shard.Lock)
                {
                    BeginPurge();
                    pages = Math.Min(pages, index.UnsavedPages.Count);
                    _blocks.Write(shard, index, from, from + PagesAtOnce, _dirty);
                    _dirty.RemoveAll(static entry => entry.Elements is not { } elements || !CollectionWriter.IsLarge(elements));
                }

                foreach (KeyEntry entry in _dirty)
                {
                    _collections.WriteAhead(shard, entry, entered: BeginPurge);
                }

                _dirty.Clear();
            }
        }
    }

    /// <summary>Takes all that is still dirty in a partition, with its counts and digests. The lock is held.</summary>
    private void TakePartition(Shard shard, ushort partition)
    {
        _partitions.Add(partition);
        foreach (SliceIndex index in _data.Indexes.Of(partition).Where(static index => index.Counts.Dirty > 0))
        {
            _blocks.Write(shard, index, from: 0, int.MaxValue, _dirty);
        }

        foreach (KeyEntry entry in _dirty)
        {
            Take(shard, entry);
        }

        _dirty.Clear();
        shard.DirtyRows.Clear(partition);
        _data.TombstoneRows.BeginSave(partition);
        if (_data.RangeSweeps.HasIn(partition))
        {
            SweepProgress.Note(_data.RangeSweeps, partition, name => shard.Find(_data.HashOf(name), name));
            HasSweeps = true;
        }

        _data.WriteSlices(partition, Batch, _value, _state.AppliedSequence((long)_store.Watermark));
        _data.Subscriptions?.Save(partition, Batch, _value);
        _data.Partitions.IsQueued[partition] = false;
    }

    private void Take(Shard shard, KeyEntry entry)
    {
        var taken = new Taken
        {
            Shard = shard,
            Entry = entry,
            Attention = entry.IndexedAttention,
            IsNew = entry.IsUnwritten,
        };
        entry.IsUnwritten = false;
        if (entry.Elements is { DamagedBundle: null } elements)
        {
            _collections.Write(shard, entry, elements);
        }

        if (entry.Incoming is not null || entry.IsOrphaned)
        {
            // In the same batch, so that a start finds these pages or records after any crash.
            byte tag = entry.Incoming is null ? StorageKeys.RegisterTag : StorageKeys.IncomingTag;
            Batch.Put(new Tombstone(entry, [tag]).Key.ToBytes(), default);
        }

        HiddenKeys.WriteRow(entry, Batch);
        taken.Values = _data.ValuePages.Write(entry, Batch, _value);
        taken.HasLargeValueRow = _rows.WriteKey(entry, taken.Values);
        _taken.Add(taken);
        (entry.IsDirty, entry.IsFlushing) = (false, true);
        shard.Table.SetDirty(KeyTable.SlotOf(entry), isDirty: false);
    }

    private struct Taken
    {
        public Shard Shard;
        public KeyEntry Entry;
        public bool IsNew;
        public bool HasLargeValueRow;
        public SavedValues? Values;
        public long Attention;
    }
}
