using Marekvs.Abstractions;
using Marekvs.Abstractions.Crdt;
using Marekvs.Storage.Engine.Causality;
using Marekvs.Storage.Engine.Execution;
using Marekvs.Storage.Engine.Jobs;
using Marekvs.Storage.Engine.Resident;

namespace Marekvs.Storage.Engine.Replication;

/// <summary>
/// Finishes a flush in the slices that it could not drop: removes from each key what the flush vector covers. It locks one shard for
/// one small key, or one batch of a large key, at a time. Sweeping is idempotent, so nothing is journaled and threads need no coordination.
/// </summary>
/// <param name="data">The data.</param>
/// <param name="clears">Keeps the flush vectors while any slice is unswept.</param>
/// <param name="reader">Loads keys.</param>
/// <param name="tombstones">The records that hold tombstones.</param>
/// <param name="changes">Commits the removals.</param>
internal sealed class FlushSweeper(
    KeyspaceData data, PendingClears clears, ColdReader reader, Tombstones tombstones, ChangeCommit changes)
{
    private const int BatchBytes = 32 * 1024;

    private readonly KeyRange _ranges = new(data, reader);
    private readonly Pool<CallEffects> _effects = new(() => new CallEffects(data, tombstones));

    public void Sweep(KeyEntry entry)
    {
        var sweep = new KeySweep(entry);
        while (Step(sweep))
        {
            Thread.Yield();
            data.ShardOf(entry.Partition).Queue.GiveWay();
        }
    }

    /// <summary>A pass over all unswept slices. A later flush may need another.</summary>
    public IEnumerable<JobStatus> SweepAll() => data.Unswept.IsEmpty ? [] : data.Partitions.Spaces.SelectMany(
        space => Enumerable.Range(0, Limits.Partitions).SelectMany(partition => Sweep(space, (ushort)partition)));

    private IEnumerable<JobStatus> Sweep(int space, ushort partition)
    {
        if (data.Partitions.Find(space, partition) is not { AwaitedFlush: > 0 and int flush } slice)
        {
            yield break;
        }

        Shard shard = data.ShardOf(partition);
        foreach (PassedKey key in reader.Keys.Pass(space, partition).TakeWhile(_ => slice.AwaitedFlush == flush))
        {
            var supplies = new CallSupplies();
            try
            {
                var sweep = new KeySweep(reader.LoadUnswept(new ColdKey(data.HashOf(key.Name), partition, key.Name), supplies));
                for (bool hasMore = true; hasMore;)
                {
                    hasMore = Step(sweep);

                    // In inline mode this may be the thread of a parked call, which still has its locks.
                    yield return !data.Jobs.IsInline && IsFull(shard) && sweep.IsChanged ? JobStatus.Checkpoint : JobStatus.More;
                }
            }
            finally
            {
                supplies.Release();
            }
        }

        lock (shard.Lock)
        {
            if (slice.AwaitedFlush == flush)
            {
                data.Unswept.Remove(slice);
                shard.QueuePartition(partition);
            }
        }
    }

    /// <summary>Packs or unloads the keys that the pass has left behind.</summary>
    private bool IsFull(Shard shard)
    {
        lock (shard.Lock)
        {
            data.Packing.PackRecent(shard);
            return data.Memory.IsExceeded(shard);
        }
    }

    private bool IsStale(KeyEntry entry)
    {
        lock (data.ShardOf(entry.Partition).Lock)
        {
            return data.Unswept.IsStale(entry);
        }
    }

    /// <summary>Handles one batch of a key.</summary>
    /// <returns>Whether there is more to do.</returns>
    private bool Step(KeySweep sweep)
    {
        KeyEntry entry = sweep.Entry;
        using PreloadedRange rows = IsStale(entry) && !entry.IsDamaged ? new PreloadedRange(data, reader, entry, sweep.From ?? [], BatchBytes) : default;
        lock (data.ShardOf(entry.Partition).Lock)
        {
            if (!data.Unswept.IsStale(entry))
            {
                return false;
            }

            if (sweep.Flush != data.Unswept.LatestFlush || (sweep.Survivors is not null && sweep.Version != entry.Version))
            {
                sweep.Restart(data.Unswept.LatestFlush, clears.FlushedIn(entry.Partition, entry.Name));
            }

            CallEffects effects = _effects.Rent();
            Interlocked.Increment(ref entry.Pins);
            try
            {
                if (entry.IsDamaged)
                {
                    effects.EmptyElements(entry);
                }

                List<StoredElement> batch = _ranges.Read(entry, sweep.From!, BatchBytes, out byte[]? next);
                sweep.From = next;
                if (sweep.Survivors is { } survivors)
                {
                    Collect(sweep, batch, survivors, effects);
                }
                else
                {
                    Filter(sweep, batch, effects);
                }

                entry.SweptFlush = sweep.From is null ? sweep.Flush : entry.SweptFlush;
                changes.Conclude(effects, ChangeCause.Sweep, mayEvict: false);
                return sweep.From is not null;
            }
            finally
            {
                // Only a failure leaves anything to undo.
                effects.Undo();
                _effects.Return(effects);
                Interlocked.Decrement(ref entry.Pins);
            }
        }
    }

    /// <summary>Usually little of a key survives. Then it is dropped in one step, whatever its size, and the survivors are put back.</summary>
    private static void Collect(KeySweep sweep, List<StoredElement> batch, List<StoredElement> survivors, CallEffects effects)
    {
        foreach (StoredElement record in batch)
        {
            if ((sweep.Clear(record.State) ?? record.State) is { IsEmpty: false } left)
            {
                survivors.Add(record with { State = left });
                sweep.SurvivingBytes += KeyRange.CostOf(survivors[^1]);
            }
        }

        if (sweep.From is not null && sweep.SurvivingBytes > BatchBytes)
        {
            (sweep.Survivors, sweep.From) = (null, []);
        }
        else if (sweep.From is null && sweep.IsChanged)
        {
            effects.Drop(sweep.Entry);
            survivors.ForEach(record => effects.Set(sweep.Entry, record.Suffix, record.State));
        }
    }

    private void Filter(KeySweep sweep, List<StoredElement> batch, CallEffects effects)
    {
        foreach ((byte[] suffix, RecordState state) in batch)
        {
            if (sweep.Clear(state) is not { } left)
            {
                continue;
            }

            if (!_ranges.IsOther(suffix) && !sweep.Entry.Elements!.Knows(suffix))
            {
                sweep.Entry.Elements.Load(suffix, state);
            }

            effects.Set(sweep.Entry, suffix, left);
        }
    }

    /// <summary>The progress through one key.</summary>
    private sealed class KeySweep(KeyEntry entry)
    {
        private VersionVector? _vector;

        public KeyEntry Entry => entry;

        public int Flush { get; private set; }

        public long Version { get; private set; }

        /// <summary>The next suffix; null at the end.</summary>
        public byte[]? From { get; set; }

        /// <summary>Null once they are too many to keep: records are then removed one by one.</summary>
        public List<StoredElement>? Survivors { get; set; }

        public long SurvivingBytes { get; set; }

        /// <summary>Whether the vector has covered anything.</summary>
        public bool IsChanged { get; private set; }

        public void Restart(int flush, VersionVector vector) =>
            (_vector, Flush, Version, From, Survivors, SurvivingBytes) = (vector, flush, entry.Version, [], [], 0);

        /// <returns>The rest of a record, or null if the vector covers none of it.</returns>
        public RecordState? Clear(in RecordState state)
        {
            RecordState left = state.Cleared(_vector!, withCounters: true);
            bool isSame = !left.IsEmpty && RecordJoins.IsSame(left, state);
            IsChanged |= !isSame;
            return isSame ? null : left;
        }
    }
}
