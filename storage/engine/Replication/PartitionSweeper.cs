using Marekvs.Abstractions.Crdt;
using Marekvs.Storage.Engine.Causality;
using Marekvs.Storage.Engine.Execution;
using Marekvs.Storage.Engine.Resident;

namespace Marekvs.Storage.Engine.Replication;

/// <summary>
/// Removes the keys of partitions that this node does not keep, a few at a time, as if they had never been: nothing is
/// journaled, no tombstone is left, and nobody else hears of it. What was written here and may not have reached the owners
/// stays, and so does what is leased or was used a moment ago.
/// </summary>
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
        for (int left = KeysPerTick; left > 0; left--)
        {
            if (_partition is not { } partition)
            {
                if (!Next())
                {
                    return;
                }
            }
            else if (!_keys.TryDequeue(out ColdKey key) || held.Contains(partition))
            {
                held.RemoveDropped(partition);
                _partition = null;
            }
            else
            {
                Sweep(key);
            }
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
            return shard.Find(key.Hash, key.Name) is { } entry &&
                (context.Times.Read().Now / 1000) - entry.LastUsedSeconds <= kept / 1000;
        }
    }

    private bool IsKept(KeyEntry entry) =>
        (context.Cluster.Leases is { } leases &&
            (leases.IsLeased(entry.Partition, entry.Name) || leases.IsOutOfReach(entry.Name))) ||
        IsNew(entry.Value) ||
        (entry.Elements is { } elements &&
            (IsNew(elements.Register) || reader.ElementsOf(entry).Any(element => IsNew(element.State))));

    /// <summary>Whether this node wrote something of a record later than the owners are known to have.</summary>
    private bool IsNew(in RecordState state)
    {
        if (state.IsEmpty)
        {
            return false;
        }

        Cell cell = state.ToCell();
        return cell.Dots.Any(dot => IsNew(dot.Dot)) ||
            cell.Deadlines.Any(entry => IsNew(new Dot(entry.Stamp, entry.Origin))) ||
            cell.Slots.Any(slot => IsNew(new Dot(slot.Updated, slot.Origin)));
    }

    private bool IsNew(Dot dot) => dot.Origin.Node == context.Origin.Node && dot.Stamp > _written;
}
