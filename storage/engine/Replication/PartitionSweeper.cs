using Marekvs.Abstractions.Crdt;
using Marekvs.Storage.Engine.Causality;
using Marekvs.Storage.Engine.Execution;
using Marekvs.Storage.Engine.Resident;

namespace Marekvs.Storage.Engine.Replication;

/// <summary>
/// Removes the keys of partitions that this node does not keep, a few at a time, as if they had never been: nothing is
/// journaled, no tombstone is left, and nobody else hears of it. What was written here and may not have reached the owners
/// stays, and so does what was used a moment ago.
/// </summary>
/// <remarks>Keys that the cluster keeps as copies stay too, from before it asks an owner for them. So no call waits for a sweep,
/// which takes as long as its partition is large.</remarks>
internal sealed class PartitionSweeper(
    KeyspaceData data, CausalContext context, HeldPartitions held, ColdReader reader, Tombstones tombstones,
    ChangeCommit changes)
{
    private const int KeysPerTick = 4096;

    private readonly CallEffects _effects = new(data, tombstones);

    private Queue<ColdKey> _keys = new();
    private ushort? _partition;
    private Stamp _written;

    /// <summary>Keys removed since the start.</summary>
    public long Removed { get; private set; }

    /// <summary>One round.</summary>
    /// <exception cref="Abstractions.Storage.StorageException">The store failed.</exception>
    public void Sweep()
    {
        int left = KeysPerTick;
        while (left > 0 && TryStep())
        {
            left--;
        }
    }

    /// <summary>Removes all of a partition; for the replay of the journal.</summary>
    public void SweepNow(ushort partition, Stamp written)
    {
        _written = written;
        foreach (ColdKey key in reader.KeysOf(partition))
        {
            Sweep(key);
        }
    }

    /// <returns>False when nothing is left to do.</returns>
    private bool TryStep()
    {
        if (_partition is not { } partition)
        {
            return Next();
        }

        if (!_keys.TryDequeue(out ColdKey key) || held.Contains(partition))
        {
            held.RemoveDropped(partition);
            _partition = null;
        }
        else
        {
            Sweep(key);
        }

        return true;
    }

    private bool Next()
    {
        if (held.FirstDropped is not (ushort partition, Stamp written))
        {
            return false;
        }

        (_partition, _written) = (partition, written);
        _keys = new Queue<ColdKey>(reader.KeysOf(partition));
        return true;
    }

    private void Sweep(in ColdKey key)
    {
        // Before it is loaded, which counts as use.
        if (IsInUse(key))
        {
            return;
        }

        var supplies = new CallSupplies();
        try
        {
            reader.Load(key, supplies);
            Shard shard = data.ShardOf(key.Partition);
            lock (shard.Lock)
            {
                if (shard.Find(key.Hash, key.Name) is { IsBlank: false } entry && !IsKept(entry))
                {
                    Remove(shard, entry);
                }
            }
        }
        finally
        {
            supplies.Release();
        }
    }

    private void Remove(Shard shard, KeyEntry entry)
    {
        data.Resident.Stage(1UL << shard.Index, context.Times.Read().Now);
        _effects.Drop(entry);
        changes.Conclude(_effects, ChangeCause.Departure);
        Removed++;
    }

    private bool IsInUse(in ColdKey key)
    {
        if (context.Cluster.Leases is not { KeptMilliseconds: > 0 and long kept })
        {
            return false;
        }

        Shard shard = data.ShardOf(key.Partition);
        lock (shard.Lock)
        {
            // One at rest that stays is not woken for that.
            uint? used = shard.Resting.Find(key.Hash, key.Name) is not 0 and uint block
                ? RestingForm.LastUsedIn(shard.Resting.At(block))
                : shard.Table.Find(key.Hash, key.Name)?.LastUsedSeconds;
            return (context.Times.Read().Now / 1000) - used <= kept / 1000;
        }
    }

    private bool IsKept(KeyEntry entry) =>
        context.Cluster.Leases?.KeepsCopy(entry.Partition, entry.Name) == true || IsNew(entry, entry.Value) ||
        (entry.Elements is { } elements &&
            (IsNew(entry, elements.Register) || reader.ElementsOf(entry).Any(element => IsNew(entry, element.State))));

    /// <summary>Whether this node wrote something of a record later than the owners are known to have. A removal does not say
    /// who made it or when, so the last write to its key stands for that.</summary>
    private bool IsNew(KeyEntry entry, in RecordState state)
    {
        if (state.IsEmpty)
        {
            return false;
        }

        Cell cell = state.ToCell();
        bool hasRemovals = cell.HasMarkers || cell.Slots.Any(static slot => slot.ResetAt > Stamp.Zero);
        return (hasRemovals && entry.WrittenThrough > _written) || cell.Dots.Any(dot => IsNew(dot.Dot)) ||
            cell.Deadlines.Any(deadline => IsNew(new Dot(deadline.Stamp, deadline.Origin))) ||
            cell.Slots.Any(slot => IsNew(new Dot(slot.Updated, slot.Origin)));
    }

    private bool IsNew(Dot dot) => dot.Origin.Node == context.Origin.Node && dot.Stamp > _written;
}
