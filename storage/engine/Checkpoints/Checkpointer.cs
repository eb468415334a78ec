using Marekvs.Abstractions;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Storage;
using Marekvs.Storage.Engine.Journal;
using Marekvs.Storage.Engine.Resident;

namespace Marekvs.Storage.Engine.Checkpoints;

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
    private const int BatchShare = 32;

    /// <summary>While all calls wait, the disk is waited for only when a batch has grown to this.</summary>
    private const int BytesAtOnceMax = 64 * 1024 * 1024;

    private readonly KeyspaceData _data;
    private readonly JournalLog _journal;
    private readonly IStore _store;
    private readonly WriteBatch _batch = new();
    private readonly KeyRows _rows;
    private readonly CollectionWriter _collections;
    private readonly RecordWriter _key = new();
    private readonly RecordWriter _value = new();
    private readonly List<Taken> _taken = [];
    private readonly List<KeyEntry> _large = [];

    // Keeps its size for one round: it grows while a shard waits, and a node that is filled stages whole partitions.
    private RecordWriter _staged = new(kept: int.MaxValue);

    // The partitions that the batch still lacks to go with its purge.
    private SortedSet<ushort> _refilled = [];
    private long _firstDeadline = Cell.NoDeadline;

    public Checkpointer(KeyspaceData data, JournalLog journal, IStore store)
    {
        (_data, _journal, _store) = (data, journal, store);
        _rows = new KeyRows(data.Types, data.ResidentElementsMax, _batch);
        _collections = new CollectionWriter(data, _rows);
    }

    /// <summary>How much the store is given at once.</summary>
    public long BatchBytes => Math.Max(Limits.BatchBytes, Math.Min(_store.BatchBytes, _data.Memory.BytesMax / BatchShare));

    private bool IsBatchFull => _batch.ByteCount >= BatchBytes;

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
            if (atOnce is null)
            {
                TakeChanges(inParts: true, cancellation);
            }
            else
            {
                atOnce(() => TakeChanges(inParts: false, cancellation));
            }

            WriteTombstones(_data.Tombstones.Unwritten);
            state.Write(_value);
            _batch.Put(StorageKeys.State, _value.Written);
            _batch.Watermark = (ulong)watermark;
            Commit();
            _data.Tombstones.EndCheckpoint();
            _data.StoredDeadlines.NoteCheckpoint(_firstDeadline);
            _firstDeadline = Cell.NoDeadline;
        }
        catch
        {
            GiveBack();
            throw;
        }
        finally
        {
            _staged = new RecordWriter(kept: int.MaxValue);
        }
    }

    private void TakeChanges(bool inParts, CancellationToken cancellation)
    {
        foreach (Shard shard in _data.Shards)
        {
            // What changes again meanwhile waits for the next round: a key taken twice into one batch would be
            // judged by what the store had before the batch, and under load the queue would never be empty.
            for (int left = DirtyPartitionsOf(shard); left > 0; left--)
            {
                cancellation.ThrowIfCancellationRequested();
                TakeAhead(shard);
                if (!TakePartition(shard))
                {
                    break;
                }

                if (inParts ? IsBatchFull : _batch.ByteCount >= BytesAtOnceMax)
                {
                    Commit();
                }
            }
        }

        lock (_data.Shards[0].Lock)
        {
            BeginPurge();
        }
    }

    /// <summary>The partitions that hold everything journaled before the round began; each is queued once.</summary>
    private static int DirtyPartitionsOf(Shard shard)
    {
        lock (shard.Lock)
        {
            shard.Staging.Clear();
            return shard.DirtyPartitions.Count;
        }
    }

    /// <summary>Takes what is staged in the partition that comes next, and most of what changed in its large collections.
    /// The lock is held only while a part is copied.</summary>
    private void TakeAhead(Shard shard)
    {
        lock (shard.Lock)
        {
            if (shard.DirtyPartitions.TryPeek(out ushort partition))
            {
                // Staged rows are older than what is written of their keys from here on.
                BeginPurge();
                shard.Staged.Take(partition, _staged);
                FindLarge(_data.Partitions.DirtyKeys[partition]);
            }
        }

        try
        {
            StagedRows.Move(_staged, _batch);
            foreach (KeyEntry entry in _large)
            {
                _collections.WriteAhead(shard, entry, entered: BeginPurge);
            }
        }
        finally
        {
            // Not when the next round begins: a key deleted meanwhile would keep its memory until then.
            _large.Clear();
        }
    }

    private void FindLarge(KeyEntry? first)
    {
        for (KeyEntry? entry = first; entry is not null; entry = entry.NextDirty)
        {
            if (entry.Elements is { } elements && CollectionWriter.IsLarge(elements))
            {
                _large.Add(entry);
            }
        }
    }

    private bool TakePartition(Shard shard)
    {
        lock (shard.Lock)
        {
            if (!shard.DirtyPartitions.TryDequeue(out ushort partition))
            {
                return false;
            }

            BeginPurge();
            _data.Partitions.IsQueued[partition] = false;
            TakePartition(shard, partition);
            return true;
        }
    }

    private void TakePartition(Shard shard, ushort partition)
    {
        _refilled.Remove(partition);
        shard.Staged.Take(partition, _staged);
        StagedRows.Move(_staged, _batch);
        PartitionTable partitions = _data.Partitions;
        KeyEntry? entry = partitions.DirtyKeys[partition];
        partitions.DirtyKeys[partition] = null;
        while (entry is not null)
        {
            KeyEntry? next = entry.NextDirty;
            entry.NextDirty = null;
            entry.IsDirty = false;
            shard.DirtyKeys--;
            if (!entry.IsDropped)
            {
                entry.IsFlushing = true;
                entry.IsUnwritten = false;
                Take(shard, entry);
            }

            entry = next;
        }

        _data.WriteSlices(partition, _batch, _value);
    }

    private void BeginPurge()
    {
        if (_data.Purge.Begin(_batch) is { } refilled)
        {
            _refilled = [.. refilled];
        }
    }

    /// <summary>Takes out of their turn the partitions that go with a purge; they stay queued for what changes later.</summary>
    private void TakeRefilled()
    {
        while (_refilled.Count > 0)
        {
            ushort partition = _refilled.Min;
            Shard shard = _data.ShardOf(partition);
            lock (shard.Lock)
            {
                BeginPurge();
                TakePartition(shard, partition);
            }
        }
    }

    /// <summary>Writes which records hold tombstones now and which no longer do, behind the records themselves.</summary>
    private void WriteTombstones(IReadOnlyDictionary<Tombstone, bool> changes)
    {
        foreach (((KeyEntry entry, byte[] suffix), bool isMarked) in changes)
        {
            StorageKeys.WriteTombstone(_key, entry.Partition, entry.Name, suffix);
            if (isMarked)
            {
                _batch.Put(_key.Written, default);
            }
            else
            {
                _batch.Delete(_key.Written);
            }

            if (IsBatchFull)
            {
                Commit();
            }
        }
    }

    private void Take(Shard shard, KeyEntry entry)
    {
        var taken = new Taken
        {
            Shard = shard,
            Entry = entry,
            Attention = entry.HasContent ? entry.Attention : Cell.NoDeadline,
            IsStored = entry.HasContent,
        };
        if (entry.Elements is { } elements)
        {
            _collections.Write(shard, entry, elements);
        }

        taken.HasLargeValueRow = _rows.WriteKey(entry);
        _taken.Add(taken);
    }

    private void Commit()
    {
        TakeRefilled();
        _firstDeadline = Math.Min(_firstDeadline, StoredDeadlines.FirstIn(_batch));
        _data.Objects.Write(_batch);
        _batch.Sort();
        _journal.Sync();
        _store.Commit(_batch);
        _batch.Clear();

        // Before anything written since may leave memory: the store counts again.
        _data.Purge.Done();
        Array.ForEach(_data.Shards, static shard => shard.ConfirmStaged());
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

        int change = (taken.IsStored ? 1 : 0) - (entry.IsStored ? 1 : 0);
        shard.StoredKeys += change;
        shard.ResidentStoredKeys += change;
        if (change > 0)
        {
            shard.NoteStored(entry.Hash);
        }

        entry.IsStored = taken.IsStored;
        entry.HasLargeValueRow = taken.HasLargeValueRow;
        entry.StoredAttention = taken.Attention;
        if (!entry.IsDirty && entry.IsBlank && !entry.IsStored)
        {
            shard.Drop(entry);
        }
        else if (change > 0 && shard.TryRest(entry))
        {
            shard.Rested++;
        }
        else
        {
            // A key that is written again may be written often.
            shard.RestLater(entry);
        }
    }

    /// <summary>The round failed: what was taken is changed again.</summary>
    private void GiveBack()
    {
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

        foreach (Shard shard in _data.Shards)
        {
            lock (shard.Lock)
            {
                shard.Staged.GiveBack(shard.QueuePartition);
            }
        }

        _taken.Clear();
        _collections.GiveBack();
        _refilled.Clear();
        _batch.Clear();
        _data.Purge.Failed();
    }

    private struct Taken
    {
        public Shard Shard;
        public KeyEntry Entry;
        public bool IsStored;
        public bool HasLargeValueRow;
        public long Attention;
    }
}
