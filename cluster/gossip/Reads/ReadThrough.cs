using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Crdt;
using Marekvs.Cluster.Gossip.AntiEntropy;
using Marekvs.Cluster.Gossip.Ownership;
using Marekvs.Cluster.Gossip.Replication;
using Marekvs.Cluster.Gossip.Wire;

namespace Marekvs.Cluster.Gossip.Reads;

/// <summary>Reads keys of partitions this node does not hold from those who do, and lets others read from here.</summary>
internal sealed class ReadThrough : IPeerProtocol
{
    private readonly IKeyCopies _copies;
    private readonly ReadOptions _options;
    private readonly PartitionKeeper _partitions;
    private readonly IStreamProgress _streams;
    private readonly RegionPeers _peers;
    private readonly ReplicaChoice _replicas;
    private readonly LargeKeyHints _large;
    private readonly Surveyor _surveyor;
    private readonly SurveyServer _surveyServer;
    private readonly EventListener _listener;
    private readonly Queue<Outgoing> _outbox;
    private readonly ushort _self;
    private readonly Action _wake;
    private long _seenAt;
    private bool _isPartial;
    private bool _isBesidePartial;

    /// <param name="replica">This node.</param>
    /// <param name="options">Times and bounds.</param>
    /// <param name="outbox">Where messages go.</param>
    /// <param name="seed">Of hashes of names.</param>
    /// <param name="partitions">Who has which partition.</param>
    /// <param name="streams">The streams, whose protocol comes first.</param>
    /// <param name="background">Reads what passes over a partition.</param>
    /// <param name="wake">Lets the thread of the protocol look again at once.</param>
    public ReadThrough(
        IReplica replica, ReadOptions options, Queue<Outgoing> outbox, long seed, PartitionKeeper partitions,
        IStreamProgress streams, BackgroundReader background, Action wake)
    {
        (_options, _partitions, _outbox, _self, _wake) = (options, partitions, outbox, replica.Origin.Node, wake);
        (_copies, _isPartial) = (replica.Copies, partitions.IsPartial);
        (_streams, _peers) = (streams, new RegionPeers(partitions));
        CausalBarrier barrier = streams.Barrier;
        Locks = new LockTable(replica.Copies, options, wake);
        Table = new LeaseTable(options, seed, Locks, wake);
        Table.BlindWrites = BlindWrites = new BlindWrites(Table, replica.Copies);
        _replicas = new ReplicaChoice(options, Table);
        Table.LargeKeys = _large = new LargeKeyHints(options, Table, _replicas, outbox);
        Fences = new DistributedLocks(replica, options, outbox, Locks, Table.Forwarded, barrier, _peers);
        var strays = new StrayCopies(replica, options, Table, partitions, background);
        Holder = new LeaseHolder(replica, options, outbox, Table, partitions, barrier, strays, _replicas, _large, wake);
        Grantor = new LeaseGrantor(replica, options, outbox, seed, barrier, _peers, Fences, Locks.Permits, wake);
        Fences.HasUnpushed = Grantor.HasUnpushed;
        Table.Validation = Validator = new ReadValidator(replica, options, Table, _peers, barrier, Holder, wake);
        _copies.ReportOvertaken(Grantor.Note);
        _surveyor = new Surveyor(replica, options, Table, partitions, _peers, Send);
        _surveyServer = new SurveyServer(replica, options, partitions, barrier, Send, wake);
        _listener = new EventListener(replica, partitions, outbox);
        Teller = new EventTeller(replica.Copies, options, outbox, wake);
        UncachedReader = new UncachedReader(replica, options, outbox, Table, Locks, _replicas);

        // Who answers without owners needs copies of all that was used.
        Table.UncachedReader = partitions.AwaitsOwners && options.RecentKeysMax > 0 ? UncachedReader : null;
    }

    /// <summary>What may be answered from here.</summary>
    public LeaseTable Table { get; }

    public LeaseHolder Holder { get; }

    public LeaseGrantor Grantor { get; }

    public BlindWrites BlindWrites { get; }

    public UncachedReader UncachedReader { get; }

    public DistributedLocks Fences { get; }

    public LockTable Locks { get; }

    public ReadValidator Validator { get; }

    public EventTeller Teller { get; }

    /// <summary>Whether a call waits for other nodes.</summary>
    public bool IsAwaited =>
        Table.HasRequests || Holder.Waiting > 0 || Fences.Waiting > 0 || _surveyor.IsAwaited || UncachedReader.IsAwaited || Validator.IsAwaited;

    public bool Takes(MessageKind kind) =>
        kind is (>= MessageKind.Fetch and <= MessageKind.Released) or (>= MessageKind.Update and <= MessageKind.ModuleSurvey and not MessageKind.Hurry);

    public void Follow(ClusterView view, long now)
    {
        FollowKeeping();
        Holder.Follow(view);
        _replicas.Follow(view);
        _peers.Follow(view);
    }

    public void Connect(ushort node, long now)
    {
        _peers.Connect(node);
        Grantor.Connect(node);
        Holder.Connect(node, now);
        _surveyor.Connect(node);
        _listener.Connect(node);
        UncachedReader.Connect(Holder.SourceOf(node));
    }

    public void Disconnect(ushort node)
    {
        _peers.Disconnect(node);
        Fences.Disconnect(node);
        Grantor.Disconnect(node);
        Holder.Disconnect(node);
        UncachedReader.Disconnect(node);
        _surveyor.Disconnect(node);
        _surveyServer.Disconnect(node);
        _listener.Disconnect(node);
        Teller.Disconnect(node);
    }

    public void Receive(ushort node, ReadOnlySpan<byte> message, long now)
    {
        var reader = new RecordReader(message);
        var kind = (MessageKind)reader.ReadByte();
        switch (kind)
        {
            case MessageKind.Fetch:
                Grantor.Take(node, FetchMessage.Read(ref reader), now);
                break;
            case MessageKind.Taken:
                Grantor.Taken(node, reader.ReadUInt64());
                break;
            case MessageKind.Released:
                Grantor.Release(node, KeyNames.Read(ref reader));
                break;
            case MessageKind.Update:
                Grantor.Take(node, UpdateMessage.Read(ref reader, message), now);
                break;
            case MessageKind.Fence:
                Fences.Take(LockRequest.Read(node, ref reader));
                break;
            case MessageKind.Fenced:
                Fences.TakeGrant(node, LockSignal.Read(ref reader));
                break;
            case MessageKind.Lift:
                Fences.TakeRelease(node, LockSignal.Read(ref reader));
                break;
            case MessageKind.Survey or MessageKind.ModuleSurvey:
                _surveyServer.Take(node, SurveyMessage.Read(kind, ref reader), now);
                break;
            case MessageKind.Surveyed:
                _surveyor.Take(node, SurveyedMessage.Read(ref reader), now);
                break;
            case MessageKind.EventInterest:
                Teller.Take(node, EventInterest.Read(ref reader));
                break;
            case MessageKind.Events:
                _listener.Take(node, ref reader);
                break;
            case MessageKind.Glance:
                UncachedReader.Answer(node, message.ToArray());
                break;
            case MessageKind.Glanced:
                UncachedReader.Take(node, message.ToArray(), mayRunHere: false);
                break;
            case MessageKind.LargeKeys:
                _large.Take(ref reader);
                break;
            default:
                Holder.Take(node, message, now);
                break;
        }
    }

    public void Tick(long now)
    {
        (Table.Now, Table.AppliedElsewhere) = (now, _partitions.AppliedElsewhere);
        if (now >= _seenAt)
        {
            _seenAt = now + _options.SeenMilliseconds;
            _partitions.LookForHoles(now);
            _partitions.FindSeen(now, Table.SetSeen);
            Grantor.Doubt(_copies.TakeOvertaken([.. _partitions.Peers.Select(peer => peer.Origin).OfType<Origin>()]));
        }

        // Before a fence is granted: a peer says what it holds first.
        FollowKeeping();
        _peers.Tick();
        _replicas.Tick(_peers, _streams);
        Fences.Tick(now);
        Validator.Tick(now);
        _large.Tick(_peers);
        UncachedReader.Tick(now);
        Holder.Tick(now);
        Teller.Gather();
        Grantor.Tick(now);

        // Behind the changes of copies, which a client may read as soon as it hears of them.
        Teller.Tell();
        _listener.Tick();
        _surveyor.Tick(now);
        _surveyServer.Tick(now);
        if (Grantor.HasMore)
        {
            _wake();
        }
    }

    public IReadOnlyList<ClusterFigure> ReadFigures() =>
    [
        new("copied_keys", "Cached remote keys, including those cached as missing.", Table.Count),
        new("leases_given", "Leases that other nodes have on keys and partitions held here.", Grantor.Leases),
        new("glances_total", "Keys read remotely for one command, without caching.", UncachedReader.Asked),
        new("fetches_waiting", "Remote keys that commands are waiting for.", Holder.Waiting),
        new("fetches_total", "Requests to owners to fetch or revalidate cached remote keys.", Holder.Asked),
        new("fetches_served_total", "Keys fetched by other nodes.", Grantor.Fetches),
        new("fetches_alone_total", "Remote reads for which no owner was reachable.", Holder.AnsweredAlone),
        new("copies_told_total", "Change notifications received for cached remote keys.", Holder.Told),
        new("fences_total", "Commands that requested a distributed lock.", Fences.Raised),
        new("fences_waiting", "Commands waiting to acquire a distributed lock, or for another node to release one.", Fences.Waiting),
        new("fences_lapsed_total", "Commands refused because a distributed lock timed out.", Fences.Lapsed),
        new("barriers_total", "Reads that asked the replicas and writers of their keys for their progress.", Fences.Barriers),
        new("read_repairs_total", "Requests for the missing part of a transaction that a multi-key read had seen.", Validator.Repairs),
        new("surveys_total", "Scatter-gather queries to list or count keys.", _surveyor.Begun),
        new("key_events_dropped_total", "Key events for other nodes dropped because the queue was full.", Teller.Dropped),
    ];

    /// <summary>Tells the calls of this node whether it, or a connected one, keeps a part.</summary>
    private void FollowKeeping()
    {
        if (_isPartial != _partitions.IsPartial)
        {
            _isPartial = true;
            _copies.UseLeases(Table);
        }
        else if (!_isPartial && _isBesidePartial != _partitions.HasShardedPeer)
        {
            _isBesidePartial = !_isBesidePartial;
            _copies.UseFences(_isBesidePartial ? Table : null);
        }
    }

    private void Send(ushort node, SurveyMessage question)
    {
        if (node == _self)
        {
            _surveyServer.Take(node, question, Table.Now);
            _wake();
        }
        else
        {
            _outbox.Enqueue(new Outgoing(node, Lane.Prompt, question.Write()));
        }
    }

    private void Send(ushort node, SurveyedMessage answer)
    {
        if (node == _self)
        {
            _surveyor.Take(node, answer, Table.Now);
        }
        else
        {
            _outbox.Enqueue(new Outgoing(node, Lane.Prompt, answer.Write()));
        }
    }
}
