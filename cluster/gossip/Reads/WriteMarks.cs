using Marekvs.Abstractions;

namespace Marekvs.Cluster.Gossip.Reads;

/// <summary>
/// Writes at other nodes that clients of this one have to find in copies. They are numbered as they become known, so
/// that one number, a mark, says what a connection must see and one what an owner has told. Any thread may use it.
/// </summary>
internal sealed class WriteMarks
{
    private readonly Lock _lock = new();
    private readonly SortedDictionary<ushort, long> _positions = [];
    private readonly long[] _ofPartition = new long[Limits.Partitions];
    private long _ofAll;
    private long _last;

    /// <summary>The newest mark that concerns a partition.</summary>
    public long Of(ushort partition) => Math.Max(Volatile.Read(ref _ofAll), Volatile.Read(ref _ofPartition[partition]));

    /// <summary>Adds writes.</summary>
    /// <param name="writes">Where they end in the journals of their nodes.</param>
    /// <param name="partitions">Those they concern; none for all.</param>
    /// <returns>Their mark.</returns>
    public long Add(ReadOnlySpan<(ushort Node, long Position)> writes, ReadOnlySpan<ushort> partitions)
    {
        lock (_lock)
        {
            foreach ((ushort node, long position) in writes)
            {
                if (position > _positions.GetValueOrDefault(node))
                {
                    _positions[node] = position;
                    _last++;
                }
            }

            foreach (ushort partition in partitions)
            {
                Volatile.Write(ref _ofPartition[partition], _last);
            }

            if (partitions.IsEmpty)
            {
                Volatile.Write(ref _ofAll, _last);
            }

            return _last;
        }
    }

    /// <summary>A node connects anew: it may have another journal, in which the position never comes.</summary>
    public void Forget(ushort node)
    {
        lock (_lock)
        {
            _positions.Remove(node);
        }
    }

    /// <summary>Asks for all that is marked by now.</summary>
    public UpdateMessage ToMessage()
    {
        lock (_lock)
        {
            return new UpdateMessage(_last, [.. _positions.Select(write => (write.Key, write.Value))]);
        }
    }
}
