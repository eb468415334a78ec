using System.Collections.Concurrent;
using Marekvs.Abstractions;

namespace Marekvs.Cluster.Coordination;

/// <summary>A client's newest write at another node.</summary>
/// <param name="Position">Its position in that node's journal.</param>
/// <param name="Partition">The partition for which it was forwarded.</param>
/// <param name="UnorderedPosition">The newest write there that did not pass through the coordinators of all its keys; 0 for none.</param>
internal readonly record struct RemoteWrite(long Position, ushort? Partition, long UnorderedPosition = 0);

/// <summary>
/// Finds the writes at third nodes that a forwarded call has to wait for, so that its client reads its own writes. Positions are kept per
/// client and, for all clients together, per partition. A call waits for the smaller of the two, and so never for a node that has
/// not written to its partitions.
/// </summary>
internal sealed class WriteDependencies
{
    private const int AnyPartition = Limits.Partitions;

    private readonly ConcurrentDictionary<ushort, long[]> _positions = new();

    public void Add(ClientRouting client, ushort node, long position, in CallPartitions partitions)
    {
        long[] positions = _positions.GetOrAdd(node, static _ => new long[AnyPartition + 1]);
        for (int i = 0; i < partitions.Count; i++)
        {
            Raise(ref positions[partitions[i]], position);
        }

        if (partitions.HasUnknown || partitions.IsEmpty)
        {
            Raise(ref positions[AnyPartition], position);
        }

        Dictionary<ushort, RemoteWrite> writes = client.Writes ??= [];
        bool isUnordered = partitions.IsSeveral || client.Destination?.Role == Role.Replica;
        writes[node] = new RemoteWrite(position, client.Destination?.Partition, isUnordered ? position : writes.GetValueOrDefault(node).UnorderedPosition);
    }

    /// <param name="client">The client.</param>
    /// <param name="partitions">The partitions that its next calls use.</param>
    /// <param name="isOrdered">Whether they run at the coordinators of all their keys, which have the writes of earlier such calls.</param>
    public IReadOnlyList<(ushort Node, long Position)> Before(ClientRouting client, in CallPartitions partitions, bool isOrdered)
    {
        if (client.Writes is null)
        {
            return [];
        }

        List<(ushort, long)>? awaited = null;
        foreach ((ushort node, RemoteWrite write) in client.Writes)
        {
            long position = isOrdered ? write.UnorderedPosition : write.Position;
            if (position > 0 && Math.Min(position, NewestIn(_positions[node], partitions)) is > 0 and long needed)
            {
                (awaited ??= []).Add((node, needed));
            }
        }

        return awaited is null ? Array.Empty<(ushort, long)>() : awaited;
    }

    private static long NewestIn(long[] positions, in CallPartitions partitions)
    {
        long newest = partitions.HasUnknown ? long.MaxValue : Volatile.Read(ref positions[AnyPartition]);
        for (int i = 0; i < partitions.Count; i++)
        {
            newest = Math.Max(newest, Volatile.Read(ref positions[partitions[i]]));
        }

        return newest;
    }

    private static void Raise(ref long known, long position)
    {
        for (long seen = Volatile.Read(ref known); seen < position;)
        {
            seen = Interlocked.CompareExchange(ref known, position, seen);
        }
    }
}
