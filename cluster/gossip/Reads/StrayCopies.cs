using Marekvs.Abstractions;
using Marekvs.Abstractions.Cluster;
using Marekvs.Cluster.Gossip.AntiEntropy;
using Marekvs.Cluster.Gossip.Ownership;

namespace Marekvs.Cluster.Gossip.Reads;

/// <summary>Finds copies that nobody remembers: they are left by a restart, the drop of a partition in use, or a full lease table.</summary>
/// <remarks>However few they are, the store may have to pass over the removed rows of all that was dropped.</remarks>
internal sealed class StrayCopies(IReplica replica, ReadOptions options, PartitionKeeper partitions, BackgroundReader background)
{
    private readonly Queue<KeyName> _found = new();
    private Task _listing = Task.CompletedTask;
    private long _listAt;
    private ushort _next;

    /// <summary>Takes a key of which there was a copy, remembered or not.</summary>
    /// <param name="now">Milliseconds.</param>
    /// <param name="key">The key.</param>
    public bool TryTake(long now, out KeyName key)
    {
        if (_listing.IsCompleted && _found.Count == 0 && now >= _listAt)
        {
            _listAt = now + options.SweepMilliseconds;
            ListNext();
        }

        key = default;
        return _listing.IsCompleted && _found.TryDequeue(out key);
    }

    private void ListNext()
    {
        List<ushort> due = [];
        for (int i = 0; i < options.SweepPartitions; i++, _next = (ushort)((_next + 1) % Limits.Partitions))
        {
            if (replica.Holdings.KeysIn(_next) > 0 && partitions.HasCopies(_next))
            {
                due.Add(_next);
            }
        }

        if (due.Count > 0)
        {
            _listing = background(() => due.ForEach(List));
        }
    }

    private void List(ushort partition)
    {
        foreach (byte[] name in replica.Copies.ListCopies(partition))
        {
            _found.Enqueue(new KeyName(partition, name));
        }
    }
}
