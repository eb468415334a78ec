using Marekvs.Abstractions;
using Marekvs.Abstractions.Cluster;
using Marekvs.Cluster.Gossip.AntiEntropy;
using Marekvs.Cluster.Gossip.Ownership;

namespace Marekvs.Cluster.Gossip.Reads;

/// <summary>Finds copies that nobody remembers: they are left by a restart, the drop of a partition in use, or a full lease table.</summary>
/// <remarks>However few they are, the store may have to pass over the removed rows of all that was dropped.</remarks>
internal sealed class StrayCopies(IReplica replica, ReadOptions options, LeaseTable table, PartitionKeeper partitions, BackgroundReader background)
{
    private const int PageBytes = 64 * 1024;

    /// <summary>How much faster the sweep goes while there are more copies than the table tracks, so that some must be strays.</summary>
    private const int SpeedUp = 4;

    private readonly Queue<KeyName> _found = new();
    private IEnumerator<KeyName>? _rest;
    private Task _listing = Task.CompletedTask;
    private long _listAt;
    private ushort _next;

    /// <summary>Takes a key of which there was a copy, remembered or not.</summary>
    /// <param name="now">Milliseconds.</param>
    /// <param name="key">The key.</param>
    public bool TryTake(long now, out KeyName key)
    {
        if (_listing.IsCompleted && _found.Count == 0 && (_rest ?? BeginListing(now)) is { } keys)
        {
            _rest = null;
            _listing = background(() => ReadPage(keys));
        }

        key = default;
        return _listing.IsCompleted && _found.TryDequeue(out key);
    }

    private IEnumerator<KeyName>? BeginListing(long now)
    {
        if (now < _listAt)
        {
            return null;
        }

        _listAt = now + options.SweepMilliseconds;
        List<ushort> due = [];
        int count = Math.Min(Limits.Partitions, options.SweepPartitions * (PartitionSet.All.Members.Sum(CopiesIn) > table.Count ? SpeedUp : 1));
        for (int i = 0; i < count; i++, _next = (ushort)((_next + 1) % Limits.Partitions))
        {
            if (CopiesIn(_next) > 0)
            {
                due.Add(_next);
            }
        }

        return due.Count == 0 ? null : due.SelectMany(replica.Copies.EnumerateCopies, static (partition, name) => new KeyName(partition, name)).GetEnumerator();
    }

    private long CopiesIn(ushort partition) => replica.Holdings.KeysIn(partition) is > 0 and var keys && partitions.HasCopies(partition) ? keys : 0;

    private void ReadPage(IEnumerator<KeyName> keys)
    {
        long bytes = 0;
        for (; bytes < PageBytes && keys.MoveNext(); bytes += keys.Current.Name.Length)
        {
            _found.Enqueue(keys.Current);
        }

        _rest = bytes < PageBytes ? null : keys;
    }
}
