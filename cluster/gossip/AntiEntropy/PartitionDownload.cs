using Marekvs.Abstractions;
using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Crdt;

namespace Marekvs.Cluster.Gossip.AntiEntropy;

/// <summary>
/// Has one donor send some partitions whole, in their order. To the donor it is a comparison with a node that has no keys; but what comes
/// is only put aside, so the next round need not wait until it is joined.
/// </summary>
/// <remarks>Nothing is asked twice. After a loss or a silence the rest is left to comparisons.</remarks>
/// <param name="replica">This node.</param>
/// <param name="partitions">Which, ascending.</param>
/// <param name="arrived">Takes the pieces.</param>
/// <param name="options">Times and bounds.</param>
/// <param name="firstRound">A number that no comparison with the donor has used.</param>
internal sealed class PartitionDownload(
    IReplica replica, IEnumerable<ushort> partitions, ArrivedPieces arrived, ReplicationOptions options, uint firstRound)
{
    private static readonly byte[] AllBuckets = [.. Enumerable.Repeat(byte.MaxValue, Limits.DigestBuckets / 8)];

    private readonly Queue<ushort> _unasked = new(partitions);
    private readonly SortedList<ushort, OpenPartition?> _open = [];
    private readonly Queue<ushort> _unsaid = [];
    private readonly RecordWriter _message = new();
    private readonly ulong[] _sums = new ulong[Limits.DigestBuckets];
    private uint _round = firstRound;
    private bool _hasVerdict;
    private long _progressAt;

    /// <summary>The first partition that has not come whole; null when nothing more comes.</summary>
    public ushort? Next => _open.Count > 0 ? _open.GetKeyAtIndex(0) : _unasked.TryPeek(out ushort first) ? first : null;

    /// <summary>Nothing more is asked for or taken.</summary>
    public void Stop()
    {
        _unasked.Clear();
        _open.Clear();
        _unsaid.Clear();
    }

    /// <summary>A long message is under way.</summary>
    public void Expect(long now) => _progressAt = now;

    /// <summary>What there is to say: that a piece has come, or the question for the next partitions.</summary>
    /// <param name="now">Milliseconds.</param>
    /// <param name="frontier">See <see cref="ArrivedPieces"/>.</param>
    public byte[]? Say(long now, int frontier)
    {
        if (Next is not { } next)
        {
            return null;
        }

        if (_unsaid.Count == 0 && _open.Count > 0)
        {
            if (now - _progressAt >= options.CompareTimeoutMilliseconds)
            {
                Stop();
            }

            return null;
        }

        _progressAt = now;
        if (!arrived.HasRoom(next, frontier))
        {
            return null;
        }

        _message.Clear();
        if (_unsaid.TryDequeue(out ushort partition))
        {
            new JoinedMessage(_round, partition, IsLast: false).Write(_message);
        }
        else
        {
            BeginRound().Write(_message);
        }

        return _message.ToArray();
    }

    /// <returns>Deletes of everything, which are to be joined before any vector is adopted.</returns>
    public IReadOnlyList<byte[]> Take(VerdictMessage verdict, long now)
    {
        if (verdict.Round != _round || _hasVerdict)
        {
            return [];
        }

        (_hasVerdict, _progressAt) = (true, now);
        foreach (ushort partition in _open.Keys.Except(verdict.Differing).ToArray())
        {
            _open.Remove(partition);
        }

        return verdict.Flushes;
    }

    /// <returns>The question for all keys of the partition.</returns>
    public byte[]? Take(BucketsMessage buckets, long now)
    {
        if (buckets.Round != _round || !_hasVerdict || !_open.TryGetValue(buckets.Partition, out OpenPartition? open) || open is not null)
        {
            return null;
        }

        // What is here is not named, so the donor would not say that it has seen it deleted.
        _open[buckets.Partition] = new OpenPartition(buckets.Applied, IsKnownEmpty(buckets.Partition));
        _progressAt = now;
        _message.Clear();
        new KeysMessage(_round, buckets.Partition, AllBuckets, []).Write(_message);
        return _message.ToArray();
    }

    public void Take(RecordsMessage records, ReadOnlySpan<byte> chunks, long now)
    {
        if (records.Round != _round || _open.GetValueOrDefault(records.Partition) is not { } open || records.Number < open.Pieces)
        {
            return;
        }

        if (records.Number != open.Pieces++)
        {
            Stop();
            return;
        }

        arrived.Add(records.Partition, open.Applied, chunks, isComplete: records.IsLast && open.WasEmpty);
        _unsaid.Enqueue(records.Partition);
        _progressAt = now;
        if (records.IsLast)
        {
            _open.Remove(records.Partition);
        }
    }

    private bool IsKnownEmpty(ushort partition)
    {
        using var locked = new PartitionLock(replica.Copies, partition);
        if (!locked.IsHeld)
        {
            return replica.Partitions.VersionOf(partition) == 0;
        }

        replica.ReadDigest(partition, _sums);
        return !_sums.AsSpan().ContainsAnyExcept(0UL);
    }

    private RootsMessage BeginRound()
    {
        List<RootRow> rows = [];
        while (rows.Count < options.CloserPartitions && _unasked.TryDequeue(out ushort partition))
        {
            _open.Add(partition, null);
            using var locked = new PartitionLock(replica.Copies, partition);
            rows.Add(new RootRow(partition, locked.IsHeld ? replica.Partitions.RootOf(partition) : 0, LooksCloser: true));
        }

        _hasVerdict = false;
        return new RootsMessage(++_round, WantsVectors: false, rows);
    }

    /// <summary>A partition whose records are coming.</summary>
    /// <param name="Applied">What the donor had applied before it read them.</param>
    /// <param name="WasEmpty">Whether nothing was here by then.</param>
    private sealed record OpenPartition(VersionVector Applied, bool WasEmpty)
    {
        public uint Pieces { get; set; }
    }
}
