using Marekvs.Abstractions;
using Marekvs.Abstractions.Crdt;

namespace Marekvs.Storage.Engine;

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
    private readonly Pool<CallEffects> _effects = new(() => new CallEffects(data, tombstones));

    public void Sweep(KeyEntry entry)
    {
        for (var progress = new Progress(); Step(entry, ref progress);)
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
                var cold = new ColdKey(data.HashOf(key.Name), partition, key.Name);
                KeyEntry entry = reader.LoadUnswept(cold, supplies);
                var progress = new Progress();
                for (bool hasMore = true; hasMore;)
                {
                    hasMore = Step(entry, ref progress);

                    // In inline mode this may be the thread of a parked call, which still has its locks.
                    bool isFull = !data.Jobs.IsInline && IsFull(shard) && progress.Sweep?.Changed > 0;
                    yield return isFull ? JobStatus.Checkpoint : JobStatus.More;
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

    /// <summary>Handles one batch of a key.</summary>
    /// <returns>Whether there is more to do.</returns>
    private bool Step(KeyEntry entry, ref Progress progress)
    {
        progress = progress.Sweep is null ? Begin(entry) : progress;
        using PreloadedRange rows = entry.IsDamaged ? default : progress.Sweep?.Preload() ?? default;
        lock (data.ShardOf(entry.Partition).Lock)
        {
            if (!data.Unswept.IsStale(entry))
            {
                return false;
            }

            if (progress.Flush != data.Unswept.LatestFlush ||
                (progress.Sweep!.Survivors is not null && progress.Version != entry.Version))
            {
                progress = Begin(entry);
            }

            KeySweep sweep = progress.Sweep!;
            CallEffects effects = _effects.Rent();
            Interlocked.Increment(ref entry.Pins);
            try
            {
                Advance(entry, sweep, effects);
                entry.SweptFlush = sweep.IsDone ? progress.Flush : entry.SweptFlush;
                changes.Conclude(effects, ChangeCause.Sweep, mayEvict: false);
                return !sweep.IsDone;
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

    /// <returns>No sweep if the key is not stale.</returns>
    private Progress Begin(KeyEntry entry)
    {
        lock (data.ShardOf(entry.Partition).Lock)
        {
            if (!data.Unswept.IsStale(entry))
            {
                return default;
            }

            VersionVector flushed = clears.FlushedIn(entry.Partition, entry.Name);
            RecordState? filter(StoredElement record)
            {
                RecordState left = record.State.Cleared(flushed, withCounters: true);
                return Anchors.Of(data.Types.KindOf(record.Suffix[0]), left) is { } anchor && flushed.Covers(anchor)
                    ? left.Tombstones
                    : left.IsEmpty || !RecordJoins.IsSame(left, record.State) ? left
                    : null;
            }

            return new Progress(new KeySweep(data, reader, entry, filter), data.Unswept.LatestFlush, entry.Version);
        }
    }

    private static void Advance(KeyEntry entry, KeySweep sweep, CallEffects effects)
    {
        if (entry.IsDamaged)
        {
            effects.EmptyElements(entry);
        }

        if (sweep.Survivors is null)
        {
            sweep.Remove(effects);
            return;
        }

        sweep.Scan();
        if (sweep.Survivors is null)
        {
            sweep.Rewind();
        }
        else if (sweep is { IsDone: true, Changed: > 0 })
        {
            effects.Drop(entry);
            foreach ((byte[] suffix, RecordState state) in sweep.Survivors)
            {
                effects.Set(entry, suffix, state);
            }
        }
    }

    /// <summary>A sweep begins again after another flush, and its scan after any change of the key.</summary>
    private readonly record struct Progress(KeySweep? Sweep, int Flush, long Version);
}
