using Marekvs.Abstractions;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Storage;

namespace Marekvs.Storage.Engine;

/// <summary>
/// Carries changed records to the store, partition by partition: a partition's changed records, its counts and its
/// digest are taken together inside its shard's lock, so they agree with each other whatever happens in between. The
/// watermark is the journal position at the start; what is newer is simply written early.
/// <para>
/// The journal is synced before a batch is committed, so the store never holds what the journal could still lose.
/// </para>
/// </summary>
internal sealed class Checkpointer
{
    /// <summary>A batch takes at most one in so many bytes of the bound of memory, unless that is very little.</summary>
    private const int BatchShare = 8;

    /// <summary>While all calls wait, the disk is waited for only when a batch has grown to this.</summary>
    private const int BytesAtOnceMax = 64 * 1024 * 1024;

    /// <summary>Index pages whose blocks are written before the lock is released.</summary>
    private const int PagesAtOnce = 32;

    /// <summary>The memory of a row besides its bytes: its header, the arrays that sort it, and the filter that the store builds.</summary>
    private const int RowOverheadBytes = 64;

    private readonly KeyspaceData _data;
    private readonly JournalLog _journal;
    private readonly IStore _store;
    private readonly NodeState _state;
    private readonly WriteBatch _batch = new();
    private readonly KeyRows _rows;
    private readonly CollectionWriter _collections;
    private readonly RecordWriter _value = new();
    private readonly List<Taken> _taken = [];
    private readonly List<KeyEntry> _dirty = [];
    private readonly BlockWriter _blocks;

    // The partitions whose slice rows are in the batch.
    private readonly List<ushort> _partitions = [];
    private long _firstDeadline = Cell.NoDeadline;

    // The memory of the largest recent batch.
    private long _peakBatchBytes;

    public Checkpointer(KeyspaceData data, JournalLog journal, IStore store, NodeState state)
    {
        (_data, _journal, _store, _state) = (data, journal, store, state);
        _rows = new KeyRows(data.Types, data.PagesEagerly ? 0 : data.ResidentElementsMax, _batch);
        _blocks = new BlockWriter(_rows);
        _collections = new CollectionWriter(data, _rows);
    }

    /// <summary>How much the store is given at once.</summary>
    public long BatchBytes => Math.Max(Limits.BatchBytes, Math.Min(_store.BatchBytes, _data.Memory.BytesMax / BatchShare));

    private bool IsBatchFull => _batch.ByteCount >= BatchBytes || _batch.Count >= _data.Memory.BatchRows || _data.CommitsEachPartition;

    /// <summary>One round. Only one runs at a time.</summary>
    /// <param name="state">What the node says of itself, taken before <paramref name="watermark"/>.</param>
    /// <param name="watermark">The journal position everything before which is in the locks' hands already.</param>
    /// <param name="atOnce">Lets nothing change while it calls what takes the changes, or null.</param>
    /// <param name="cancellation">Gives up between two parts.</param>
    /// <exception cref="StorageException">The store failed; what was not written stays changed.</exception>
    public void Run(CheckpointState state, long watermark, Action<Action>? atOnce, CancellationToken cancellation)
    {
        try
        {
            _data.StoredDeadlines.DeleteOrphans(_batch);
            if (atOnce is null)
            {
                TakeChanges(inParts: true, cancellation);
            }
            else
            {
                atOnce(() => TakeChanges(inParts: false, cancellation));
            }

            _state.Clears.WriteRows(_batch);
            state.Write(_value);
            _batch.Put(StorageKeys.State, _value.Written);
            _batch.Watermark = (ulong)watermark;
            _data.Subscriptions?.Seal(_value.Written, _batch);
            _data.Moves.Write(_batch);
            Commit();
            _state.Clears.EndCheckpoint();
            _data.StoredDeadlines.NoteCheckpoint(_firstDeadline);
            _firstDeadline = Cell.NoDeadline;
            ForEachShard(static shard => shard.BlockDeadlines.EndCheckpoint());
        }
        catch
        {
            GiveBack();
            throw;
        }
    }

    private void TakeChanges(bool inParts, CancellationToken cancellation)
    {
        // Once each lock has been held, everything before the watermark has queued its partition.
        ForEachShard(static shard =>
        {
            shard.Deleted = 0;
            shard.BlockDeadlines.BeginCheckpoint();
        });

        _data.Subscriptions?.BeginCheckpoint();

        // In the order of the store, so that the batches of a round do not overlap. What changes again waits for the next round.
        bool[] queued = _data.Partitions.IsQueued;
        for (int next = Array.IndexOf(queued, true); next >= 0; next = Array.IndexOf(queued, true, next + 1))
        {
            cancellation.ThrowIfCancellationRequested();
            if (!_data.Moves.Partitions.Contains((ushort)next))
            {
                Take((ushort)next);
            }

            if (inParts ? IsBatchFull : _batch.ByteCount >= BytesAtOnceMax)
            {
                Commit();
            }
        }

        foreach (ushort partition in _data.Moves.Partitions)
        {
            Take(partition);
        }

        lock (_data.Shards[0].Lock)
        {
            BeginPurge();
        }
    }

    private void Take(ushort partition)
    {
        Shard shard = _data.ShardOf(partition);
        TakeAhead(shard, partition);
        lock (shard.Lock)
        {
            BeginPurge();
            TakePartition(shard, partition);
        }

        _data.TombstoneRows.Write(partition, _batch);
    }

    private void ForEachShard(Action<Shard> action)
    {
        foreach (Shard shard in _data.Shards)
        {
            lock (shard.Lock)
            {
                action(shard);
            }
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
            SweepProgress.Save(_data.RangeSweeps, partition, name => shard.Find(_data.HashOf(name), name), _batch);
        }

        _data.WriteSlices(partition, _batch, _value, _state.AppliedSequence((long)_store.Watermark));
        _data.Subscriptions?.Save(partition, _batch);
        _data.Partitions.IsQueued[partition] = false;
    }

    private void BeginPurge() => _data.Purge.Begin(_batch);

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
            _batch.Put(new Tombstone(entry, [tag]).Key.ToBytes(), default);
        }

        HiddenKeys.WriteRow(entry, _batch);
        taken.Values = _data.ValuePages.Write(entry, _batch, _value);
        taken.HasLargeValueRow = _rows.WriteKey(entry, taken.Values);
        _taken.Add(taken);
        (entry.IsDirty, entry.IsFlushing) = (false, true);
        shard.Table.SetDirty(KeyTable.SlotOf(entry), isDirty: false);
    }

    private void Commit()
    {
        _firstDeadline = Math.Min(_firstDeadline, StoredDeadlines.FirstIn(_batch));
        _data.Objects.Write(_batch);
        _data.Subscriptions?.SaveNodeRows(_batch);
        long bytes = _batch.ByteCount + ((long)_batch.Count * RowOverheadBytes);
        _peakBatchBytes = Math.Max(bytes, _peakBatchBytes - (_peakBatchBytes / 16));
        _batch.Sort();
        _data.Memory.CheckpointReserve = _peakBatchBytes - bytes;
        _journal.Sync();
        _store.Commit(_batch);
        _batch.Clear();
        _data.Memory.CheckpointReserve = _peakBatchBytes;

        // Before anything written since may leave memory: the store counts again.
        _data.Purge.Done(_data.Shards);
        _data.Subscriptions?.EndBatch(isStored: true);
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

    /// <summary>The round failed: what was taken is changed again.</summary>
    private void GiveBack()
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
        _batch.Clear();
        _data.Purge.Failed();
        _data.Subscriptions?.EndBatch(isStored: false);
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
