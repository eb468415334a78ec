using System.Collections.Concurrent;
using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Crdt;
using Marekvs.Cluster.Gossip.Replication;

namespace Marekvs.Cluster.Gossip.Reads;

/// <summary>Gives multi-key reads the progress of their replicas, and routes their repairs to this node or a peer.</summary>
internal sealed class ReadValidator(
    IReplica replica, ReadOptions options, LeaseTable table, RegionPeers peers, CausalBarrier barrier, LeaseHolder holder, Action wake)
    : IReadValidation
{
    private static readonly VersionVector Nothing = new();

    private readonly ConcurrentQueue<ReadRepair> _requested = new();
    private readonly List<(ReadRepair Repair, long Until)> _local = [];

    public IReadOnlyList<Origin> Writers => options.Fault == ReadFault.SkipValidation ? [] : peers.Writers;

    public bool IsAwaited => !_requested.IsEmpty || _local.Count > 0;

    /// <summary>Requests for missing writes.</summary>
    public long Repairs { get; private set; }

    public ReplicaProgress? ProgressOf(ReadOnlySpan<byte> name)
    {
        if (table.Find(name) is not { PushedBy: { } source } lease || lease.Grant is { Source: null })
        {
            return null;
        }

        // A lease can end while a call runs, and the replica's progress then no longer describes the key.
        return source.Progress is { } progress && lease.Grant?.Epoch == source.Epoch
            ? new ReplicaProgress(source.Node, Math.Max(lease.Position, progress.Position), progress.Applied)
            : new ReplicaProgress(source.Node, lease.Position, Nothing);
    }

    public void ReadWrites(ushort node, IReadOnlyList<KeyPosition> keys, VersionVector cut, Action<byte[]?> done)
    {
        _requested.Enqueue(new ReadRepair(node, keys, cut, done));
        wake();
    }

    public void Tick(long now)
    {
        for (; _requested.TryDequeue(out ReadRepair? repair); Repairs++)
        {
            if (repair.Node == replica.Origin.Node)
            {
                _local.Add((repair, now + options.AnswerMilliseconds));
            }
            else
            {
                holder.Refreshes.Add(holder.SourceOf(repair.Node), repair, now);
            }
        }

        for (int i = _local.Count - 1; i >= 0; i--)
        {
            (ReadRepair repair, long until) = _local[i];
            if (now >= until || barrier.Await(repair.Cut))
            {
                _local.RemoveAt(i);
                repair.Done(now >= until ? null : replica.History.ReadWrites(repair.Keys, repair.Cut));
            }
        }
    }
}

/// <summary>The arguments of <see cref="IReadValidation.ReadWrites"/>.</summary>
internal sealed record ReadRepair(ushort Node, IReadOnlyList<KeyPosition> Keys, VersionVector Cut, Action<byte[]?> Done);
