using System.Collections.Concurrent;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Crdt;

namespace Marekvs.Cluster.Gossip.Reads;

/// <summary>The state that <see cref="DistributedLocks"/> shares with the threads that run calls and answer uncached reads.</summary>
internal sealed class LockTable(IKeyCopies copies, ReadOptions options, Action wake)
{
    private readonly int[] _peerLocks = new int[Limits.Partitions];
    private readonly int[] _ownLocks = new int[Limits.Partitions];
    private readonly long[] _written = [.. Enumerable.Repeat(copies.End, Limits.Partitions)];
    private readonly ConcurrentQueue<(Fence Call, bool IsReleased)> _requests = new();

    public WritePermits Permits { get; } = new(options.PermitSlots);

    /// <summary>Whether calls have requested locks since the last tick.</summary>
    public bool HasRequests => _requests.Any(request => !request.IsReleased);

    /// <summary>Whether this node has granted a peer's lock, so that its calls must not write to the partition.</summary>
    public bool IsBlocked(ushort partition) => Volatile.Read(ref _peerLocks[partition]) > 0;

    /// <summary>Whether any lock in the partition has already chosen its participants.</summary>
    public bool IsContended(ushort partition) => IsBlocked(partition) || Volatile.Read(ref _ownLocks[partition]) > 0;

    /// <summary>Grants a write permit on any thread. A lock marks its partitions before it reads the permits, so one sees the other.
    /// </summary>
    public bool TryPermit(ushort node, ulong key, Stamp through)
    {
        Permits.Grant(node, key, through);
        return !IsContended(WritePermits.PartitionOf(key)) || options.Fault == ReadFault.PermitWhileLocked;
    }

    public void NoteWritten(ushort partition, long position) => _written[partition] = position;

    public void Request(Fence call, bool isReleased)
    {
        _requests.Enqueue((call, isReleased));
        wake();
    }

    public bool TryTakeRequest(out (Fence Call, bool IsReleased) request) => _requests.TryDequeue(out request);

    /// <summary>Counts a granted lock of a peer up or down.</summary>
    public void Block(ushort[] partitions, int change) => Array.ForEach(partitions, partition => Interlocked.Add(ref _peerLocks[partition], change));

    /// <summary>Counts a lock of this node up or down.</summary>
    public void Contend(ushort[] partitions, int change) => Array.ForEach(partitions, partition => Interlocked.Add(ref _ownLocks[partition], change));

    /// <summary>The end of this node's last write to some partitions, once the calls that run there have ended.</summary>
    /// <returns>Null if one of them is still running.</returns>
    public long? WrittenIn(ushort[] partitions)
    {
        long written = 0;
        foreach (ushort partition in partitions)
        {
            using var locked = new PartitionLock(copies, partition);
            if (!locked.IsHeld)
            {
                return null;
            }

            _written[partition] = Math.Min(_written[partition], copies.End);
            written = Math.Max(written, _written[partition]);
        }

        return written;
    }
}
