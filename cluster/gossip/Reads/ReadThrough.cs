using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Crdt;
using Marekvs.Cluster.Gossip.Ownership;
using Marekvs.Cluster.Gossip.Replication;
using Marekvs.Cluster.Gossip.Wire;

namespace Marekvs.Cluster.Gossip.Reads;

/// <summary>Reads keys of partitions this node does not hold from those who do, and lets others read from here.</summary>
internal sealed class ReadThrough : IPeerProtocol
{
    private readonly ReadOptions _options;
    private readonly PartitionKeeper _partitions;
    private readonly PeerJournals _journals;
    private readonly Action _wake;
    private long _seenAt;

    /// <param name="replica">This node.</param>
    /// <param name="options">Times and bounds.</param>
    /// <param name="outbox">Where messages go.</param>
    /// <param name="seed">Of hashes of names.</param>
    /// <param name="partitions">Who has which partition.</param>
    /// <param name="streams">The streams, whose protocol comes first.</param>
    /// <param name="wake">Lets the thread of the protocol look again at once.</param>
    public ReadThrough(
        IReplica replica, ReadOptions options, Queue<Outgoing> outbox, long seed, PartitionKeeper partitions,
        IStreamProgress streams, Action wake)
    {
        (_options, _partitions, _wake) = (options, partitions, wake);
        _journals = new PeerJournals(streams, outbox, wake);
        var fences = new FenceTable(replica.Copies, wake);
        Table = new LeaseTable(options, seed, fences, wake);
        Fences = new FenceKeeper(replica, options, outbox, fences, Table.Marks, _journals);
        Holder = new LeaseHolder(replica, options, outbox, Table, partitions, _journals, wake);
        Giver = new LeaseGiver(replica, options, outbox, seed, _journals, wake);
    }

    /// <summary>What may be answered from here.</summary>
    public LeaseTable Table { get; }

    public LeaseHolder Holder { get; }

    public LeaseGiver Giver { get; }

    public FenceKeeper Fences { get; }

    /// <summary>Whether a call waits for other nodes.</summary>
    public bool IsAwaited => Table.HasRequests || Holder.Waiting > 0 || Fences.Waiting > 0;

    public bool Takes(MessageKind kind) =>
        kind is (>= MessageKind.Fetch and <= MessageKind.Released) or (>= MessageKind.Update and <= MessageKind.Lift);

    public void Follow(ClusterView view, long now) => Holder.Follow(view);

    public void Connect(ushort node, long now) => Connect(node, now, MessageVersions.Own);

    public void Connect(ushort node, long now, byte version)
    {
        _journals.Connect(node);
        Giver.Connect(node);
        Holder.Connect(node, now, version);
        if (version >= MessageVersions.Of(MessageKind.Fence))
        {
            Fences.Connect(node);
        }
    }

    public void Disconnect(ushort node)
    {
        _journals.Disconnect(node);
        Fences.Disconnect(node);
        Giver.Disconnect(node);
        Holder.Disconnect(node);
    }

    public void Receive(ushort node, ReadOnlySpan<byte> message, long now)
    {
        var reader = new RecordReader(message);
        var kind = (MessageKind)reader.ReadByte();
        switch (kind)
        {
            case MessageKind.Fetch:
                Giver.Take(node, FetchMessage.Read(ref reader), now);
                break;
            case MessageKind.Taken:
                Giver.Taken(node, reader.ReadUInt64());
                break;
            case MessageKind.Released:
                Giver.Release(node, KeyNames.Read(ref reader));
                break;
            case MessageKind.Update:
                Giver.Take(node, UpdateMessage.Read(ref reader));
                break;
            case MessageKind.Hurry:
                _journals.HurryTo(node);
                break;
            case MessageKind.Fence:
                Fences.Take(FenceClaim.Read(node, ref reader));
                break;
            case MessageKind.Fenced:
                Fences.TakeFenced(node, FenceSignal.Read(ref reader));
                break;
            case MessageKind.Lift:
                Fences.TakeLift(node, FenceSignal.Read(ref reader));
                break;
            default:
                Holder.Take(node, kind, ref reader, message, now);
                break;
        }
    }

    public void Tick(long now)
    {
        Table.Now = now;
        if (now >= _seenAt)
        {
            _seenAt = now + _options.SeenMilliseconds;
            _partitions.FindSeen(now, Table.SetSeen);
        }

        Fences.Tick(now);
        Holder.Tick(now);
        Giver.Tick(now);
        if (Giver.HasMore)
        {
            _wake();
        }
    }

    public IReadOnlyList<ClusterFigure> ReadFigures() =>
    [
        new("copied_keys", "Keys of partitions not held here that are copied, or known to be nowhere.", Table.Count),
        new("leases_given", "Leases that other nodes have on keys and partitions held here.", Giver.Leases),
        new("fetches_waiting", "Keys that calls wait for.", Holder.Waiting),
        new("fetches_total", "Questions to owners, for keys and for whether copies are still good.", Holder.Asked),
        new("fetches_served_total", "Keys that other nodes asked for.", Giver.Fetches),
        new("fetches_alone_total", "Keys that calls needed and for which no owner could be reached.", Holder.AnsweredAlone),
        new("copies_told_total", "Changes of copied keys that owners told of.", Holder.Told),
        new("fences_total", "Calls for which all nodes were asked not to write in their partitions.", Fences.Raised),
        new("fences_waiting", "Calls that wait for a fence to stand, or for one of another node to be lifted.", Fences.Waiting),
        new("fences_lapsed_total", "Calls that were refused since that took too long.", Fences.Lapsed),
    ];
}
