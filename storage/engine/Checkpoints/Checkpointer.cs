using Marekvs.Abstractions;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Storage;

namespace Marekvs.Storage.Engine;

/// <summary>
/// Writes changed records to the store in batches. The watermark is the journal position at the start; what is newer is written early.
/// The journal is synced before a batch is committed, so the store never holds what the journal could still lose.
/// </summary>
/// <remarks>A large checkpoint has several <see cref="PartitionWriter"/>s, each for a range of partitions. They fill and sort the
/// parts of a batch in parallel, and the store commits the parts together. The rows of the whole node go into the last part.</remarks>
internal sealed class Checkpointer(KeyspaceData data, JournalLog journal, IStore store, NodeState node, int writersMax)
{
    /// <summary>A batch takes at most one in so many bytes of the bound of memory, unless that is very little.</summary>
    private const int BatchShare = 8;

    /// <summary>A part is worth a writer if it reaches this fraction of the store's preferred size. Smaller files cause more compaction.</summary>
    private const int PartShareMin = 4;

    /// <summary>While all calls wait, the disk is waited for only when a batch has grown to this.</summary>
    private const int BytesAtOnceMax = 64 * 1024 * 1024;

    /// <summary>The memory of a row besides its bytes: its header, the arrays that sort it, and the filter that the store builds.</summary>
    private const int RowOverheadBytes = 64;

    /// <summary>The memory of a small row with that overhead.</summary>
    private const int SmallRowBytes = 2 * RowOverheadBytes;

    private readonly PartitionWriter[] _allWriters =
        [.. Enumerable.Range(0, writersMax).Select(_ => new PartitionWriter(data, store, node))];

    private readonly RecordWriter _value = new();
    private PartitionWriter[] _writers = [];
    private long _firstDeadline = Cell.NoDeadline;

    // The rows of the batch, with an estimate for the partitions that are being taken.
    private long _rows;

    // The memory of the largest recent batch.
    private long _peakBatchBytes;

    /// <summary>How much the store is given at once by a single writer.</summary>
    public long BatchBytes => PartBytes(parts: 1);

    /// <summary>One round. Only one runs at a time.</summary>
    /// <param name="state">What the node says of itself, taken before <paramref name="watermark"/>.</param>
    /// <param name="watermark">The journal position everything before which is in the locks' hands already.</param>
    /// <param name="atOnce">Lets nothing change while it calls what takes the changes, or null.</param>
    /// <param name="cancellation">Gives up between two partitions.</param>
    /// <exception cref="StorageException">The store failed; what was not written stays changed.</exception>
    public void Run(CheckpointState state, long watermark, Action<Action>? atOnce, CancellationToken cancellation)
    {
        try
        {
            if (atOnce is not null)
            {
                // Only this thread can enter the locks that it holds.
                atOnce(() => TryTakeChanges(writers: 1, isAtOnce: true, cancellation));
            }
            else if (!TryTakeChanges(CountWriters(), isAtOnce: false, cancellation))
            {
                RollBack();
                TryTakeChanges(writers: 1, isAtOnce: false, cancellation);
            }

            WriteBatch last = _writers[^1].Batch;
            node.Clears.WriteRows(last);
            state.Write(_value);
            last.Put(StorageKeys.State, _value.Written);
            last.Watermark = (ulong)watermark;
            data.Subscriptions?.Seal(_value.Written, last);
            data.Moves.Write(last);
            Commit();
            node.Clears.EndCheckpoint();
            data.StoredDeadlines.NoteCheckpoint(_firstDeadline);
            _firstDeadline = Cell.NoDeadline;
            ForEachShard(static shard => shard.BlockDeadlines.EndCheckpoint());
        }
        catch
        {
            RollBack();
            throw;
        }
    }

    private long PartBytes(int parts) => Math.Max(Limits.BatchBytes, Math.Min(store.BatchBytes, data.Memory.BytesMax / BatchShare / parts));

    private int CountWriters()
    {
        if (_allWriters.Length == 1 || data.Purge.IsPending)
        {
            return 1;
        }

        long rows = Enumerable.Range(0, Limits.Partitions).Sum(partition => (long)DirtyRowsOf((ushort)partition));
        long bytes = Math.Max(rows * SmallRowBytes, data.Shards.Sum(static shard => shard.DirtyBlockBytes));
        long partBytesMin = Math.Max(Limits.BatchBytes, store.BatchBytes / PartShareMin);
        return (int)Math.Clamp(Math.Min(bytes, data.Memory.BytesMax / BatchShare) / partBytesMin, 1, _allWriters.Length);
    }

    private int DirtyRowsOf(ushort partition) => data.ShardOf(partition).DirtyRows.Of(partition);

    /// <summary>Takes all changes, and commits all batches but the last.</summary>
    /// <returns>False if a flush has overtaken several writers. Their parts have no common order in which to place its range deletes.</returns>
    private bool TryTakeChanges(int writers, bool isAtOnce, CancellationToken cancellation)
    {
        _writers = _allWriters[..writers];
        for (int i = 0; i < writers; i++)
        {
            _writers[i].Range = (Limits.Partitions * i / writers, Limits.Partitions * (i + 1) / writers);
            _writers[i].WritesFlushes = writers == 1;
        }

        data.StoredDeadlines.DeleteOrphans(_writers[0].Batch);

        // Once each lock has been held, everything before the watermark has queued its partition.
        ForEachShard(static shard =>
        {
            shard.Deleted = 0;
            shard.BlockDeadlines.BeginCheckpoint();
        });

        data.Subscriptions?.BeginCheckpoint();
        while (true)
        {
            ForEachWriter(writer => Fill(writer, isAtOnce, cancellation));
            bool isLast = Array.TrueForAll(_writers, static writer => writer.Range.From == writer.Range.To);
            if (isLast)
            {
                TakeLast(_writers[^1]);
            }

            if (writers > 1 && data.Purge.IsPending)
            {
                return false;
            }

            if (isLast)
            {
                return true;
            }

            Commit();
        }
    }

    /// <summary>Takes partitions until the writer's range ends, or its part or the batch is full.</summary>
    private void Fill(PartitionWriter writer, bool isAtOnce, CancellationToken cancellation)
    {
        (long bytesMax, long rowsMax) = isAtOnce ? (BytesAtOnceMax, long.MaxValue) : (PartBytes(_writers.Length), data.Memory.BatchRows);
        (int from, int to) = writer.Range;

        // In the order of the store, so that the batches of a round do not overlap. What changes again waits for the next round.
        while (Array.IndexOf(data.Partitions.IsQueued, true, from, to - from) is >= 0 and int next)
        {
            cancellation.ThrowIfCancellationRequested();
            if (!data.Moves.Partitions.Contains((ushort)next))
            {
                // Reserved first, or each writer could exceed the limit by a large partition.
                (int expected, int before) = (DirtyRowsOf((ushort)next), writer.Batch.Count);
                if (Interlocked.Add(ref _rows, expected) - expected >= rowsMax)
                {
                    return;
                }

                writer.Take((ushort)next);
                Interlocked.Add(ref _rows, writer.Batch.Count - before - expected);
            }

            writer.Range = (from = next + 1, to);
            if (writer.Batch.ByteCount >= bytesMax || (data.CommitsEachPartition && !isAtOnce))
            {
                return;
            }
        }

        writer.Range = (to, to);
    }

    /// <summary>Takes what has to be in the batch with the watermark.</summary>
    private void TakeLast(PartitionWriter writer)
    {
        foreach (ushort partition in data.Moves.Partitions)
        {
            writer.Take(partition);
        }

        lock (data.Shards[0].Lock)
        {
            writer.BeginPurge();
        }
    }

    private void ForEachShard(Action<Shard> action)
    {
        foreach (Shard shard in data.Shards)
        {
            lock (shard.Lock)
            {
                action(shard);
            }
        }
    }

    /// <summary>Returns when all have ended, also if one throws.</summary>
    private void ForEachWriter(Action<PartitionWriter> action)
    {
        if (_writers.Length == 1 || data.Jobs.IsInline)
        {
            Array.ForEach(_writers, action);
        }
        else
        {
            Task.WhenAll(_writers.Select(writer => Task.Run(() => action(writer)))).GetAwaiter().GetResult();
        }
    }

    private void Commit()
    {
        WriteBatch last = _writers[^1].Batch;
        if (Array.Exists(_writers, static writer => writer.HasSweeps))
        {
            SweepProgress.Write(data.RangeSweeps, last);
        }

        data.Objects.Write(last);
        data.Subscriptions?.SaveNodeRows(last);
        _firstDeadline = Math.Min(_firstDeadline, _writers.Min(static writer => writer.TakeFirstDeadline()));
        WriteBatch batch = WriteBatch.Join([.. _writers.Select(static writer => writer.Batch).Where(static part => part.Count > 0)]);
        long bytes = batch.ByteCount + ((long)batch.Count * RowOverheadBytes);
        _peakBatchBytes = Math.Max(bytes, _peakBatchBytes - (_peakBatchBytes / 16));
        ForEachWriter(static writer => writer.Batch.Sort());
        data.Memory.CheckpointReserve = _peakBatchBytes - bytes;
        journal.Sync();
        store.Commit(batch);
        Array.ForEach(_writers, static writer => writer.Batch.Clear());
        (_rows, data.Memory.CheckpointReserve) = (0, _peakBatchBytes);

        // Before anything written since may leave memory: the store counts again.
        data.Purge.Done(data.Shards);
        data.Subscriptions?.EndBatch(isStored: true);
        ForEachWriter(static writer => writer.Confirm());
    }

    private void RollBack()
    {
        Array.ForEach(_writers, static writer => writer.RollBack());
        _rows = 0;
        data.Purge.Failed();
        data.Subscriptions?.EndBatch(isStored: false);
    }
}
