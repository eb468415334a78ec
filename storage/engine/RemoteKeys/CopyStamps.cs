using Marekvs.Abstractions;
using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Crdt;

namespace Marekvs.Storage.Engine;

/// <summary>What this node wrote in partitions that it does not hold, and what of it may be here no more.</summary>
/// <param name="data">The data.</param>
/// <param name="opened">The newest stamp when the node was opened: nobody remembers what was dropped before.</param>
internal sealed class CopyStamps(KeyspaceData data, Stamp opened)
{
    private readonly Stamp[] _droppedThrough = [.. Enumerable.Repeat(opened, Limits.Partitions)];
    private readonly Stamp[] _written = new Stamp[Limits.Partitions];
    private readonly Stamp[] _writtenEarlier = new Stamp[Limits.Partitions];

    /// <summary>By partition and hash, for copies that wait to go: a stamp since which they were not written.</summary>
    private readonly Dictionary<ulong, Stamp>?[] _unwrittenSince = new Dictionary<ulong, Stamp>?[Limits.Partitions];

    /// <summary>What was written in a partition; the lock of its shard is held.</summary>
    public CopyWrites WrittenIn(ushort partition) => new(_written[partition], _writtenEarlier[partition]);

    /// <summary>Needs no lock, but can grow at any time without it.</summary>
    public Stamp DroppedThrough(ushort partition) => _droppedThrough[partition];

    /// <summary>What this node wrote in a partition up to a stamp may be here no more.</summary>
    public void NoteDropped(ushort partition, Stamp written)
    {
        lock (data.ShardOf(partition).Lock)
        {
            _droppedThrough[partition] = Stamp.Max(_droppedThrough[partition], written);
        }
    }

    /// <summary>This node may have written any key of a partition that it does not hold; the lock of its shard is held.</summary>
    public void NoteWritten(ushort partition, Stamp stamp) =>
        (_written[partition], _unwrittenSince[partition]) = (Stamp.Max(_written[partition], stamp), null);

    /// <summary>This node has written a copy; the lock of its shard is held.</summary>
    public void NoteWritten(KeyEntry copy, Stamp stamp)
    {
        _written[copy.Partition] = Stamp.Max(_written[copy.Partition], stamp);
        Forget(copy.Partition, copy.Hash);
    }

    /// <summary>A stamp since which a copy was not written: the same one until it is, or until <see cref="Forget"/>. The lock of its
    /// shard is held.</summary>
    /// <remarks>The store does not tell when a key was written, so one that is read from it counts as written just then. Its owners would
    /// never be known to have that, if it left memory between one try to drop it and the next.</remarks>
    public Stamp UnwrittenSince(ushort partition, ulong hash)
    {
        Dictionary<ulong, Stamp> waiting = _unwrittenSince[partition] ??= [];
        waiting.TryAdd(hash, _written[partition]);
        return waiting[hash];
    }

    /// <summary>A copy waits no more; the lock of its shard is held.</summary>
    public void Forget(ushort partition, ulong hash)
    {
        if (_unwrittenSince[partition] is { } waiting && waiting.Remove(hash) && waiting.Count == 0)
        {
            _unwrittenSince[partition] = null;
        }
    }

    /// <summary>The node was opened: what it wrote before may be anywhere.</summary>
    public void Open(Stamp newest)
    {
        Array.Fill(_written, newest);
        Array.Fill(_writtenEarlier, newest);
    }

    /// <summary>Nothing was written or dropped yet under the new incarnation; all shards are locked.</summary>
    public void BeginIncarnation()
    {
        Array.Clear(_droppedThrough);
        _written.CopyTo(_writtenEarlier, 0);
    }
}
