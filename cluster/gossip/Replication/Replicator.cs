using Marekvs.Abstractions;
using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Crdt;
using Marekvs.Cluster.Gossip.AntiEntropy;
using Marekvs.Cluster.Gossip.Applying;
using Marekvs.Cluster.Gossip.Ownership;
using Marekvs.Cluster.Gossip.Wire;

namespace Marekvs.Cluster.Gossip.Replication;

/// <summary>
/// Keeps this node's data and that of its peers the same: streams of what was written, and comparisons of what is there.
/// Should messages come twice, late or not at all, positions and vectors sort it out; nothing but time is lost.
/// </summary>
internal sealed class Replicator(
    IReplica replica, PartitionKeeper keeper, ReplicationOptions options, Random random, Queue<Outgoing> outbox)
    : IPeerProtocol, IStreamProgress
{
    private readonly BulkBudget _budget = new(options.BulkBytesPerSecond);
    private readonly IncarnationGuard _incarnation = new(replica, keeper, random);
    private readonly Dictionary<ushort, PeerSession> _sessions = [];
    private readonly RecordWriter _message = new();
    private PeerSession[] _ordered = [];
    private HashSet<ushort> _members = [];
    private ushort[] _left = [];
    private IReadOnlyList<ushort> _removed = [];
    private ushort[] _serving = [];
    private ushort[] _joining = [];
    private bool _hasUnmetMembers;
    private uint _rounds;
    private long? _throttledAt;

    // Null until the first view. Without one, the node would take itself for alone, and discard what its peers still need.
    private long? _activeAt;

    /// <summary>Unless one is given, this thread reads.</summary>
    public BackgroundReader Background { get; init; } = static read =>
    {
        read();
        return Task.CompletedTask;
    };

    /// <summary>Runs what may wait for the disk. By default this thread does.</summary>
    public ApplyQueues Applies { get; init; } = new(replica);

    /// <summary>Gives a node that began empty a head start.</summary>
    public BulkLoad Load => field ??= new BulkLoad(replica, keeper, options, Background, random);

    /// <summary>What every active node has applied.</summary>
    public StabilityTracker Stability { get; } = new(replica, options.Fault);

    public GapWatch Gaps { get; } = new(replica, keeper, options);

    /// <summary>Starts a turn of the protocols at once, from any thread.</summary>
    public Action Wake { get; init; } = static () => { };

    /// <summary>A protocol of its own, which must follow this one.</summary>
    public CausalBarrier Barrier => field ??= new CausalBarrier(replica, this, options.ExpectedMilliseconds, outbox, Wake);

    public IReadOnlyList<Origin> ConnectedWriters { get; private set; } = [];

    public IReadOnlyList<Origin> WritersInOtherRegions { get; private set; } = [];

    /// <summary>For how long writes of clients had to wait for peers, since the start.</summary>
    public long ThrottledMilliseconds { get; private set; }

    /// <summary>Measured by <see cref="ClockWatch"/>.</summary>
    public RoundTripTimes RoundTrips { get; } = new();

    public RegionLinks Regions => field ??= new RegionLinks(replica, options, RoundTrips);

    public IReadOnlyList<PeerSession> Sessions => _ordered;

    /// <summary>Whether a peer waits to be told that what it sent is on disk.</summary>
    public bool AwaitsDisk => Array.Exists(_ordered, session => session.IsConnected && (session.Receiver.AwaitsDisk || keeper.SyncsWith(session.Node).IsSyncing));

    /// <summary>Whether this node may go: every connected successor has what it has to tell, and no owner of that is out of reach.
    /// </summary>
    public bool IsTakenIn => _ordered.Where(session => keeper.IsSuccessor(session.Node)).All(session =>
        session.IsConnected ? IsTakenInBy(session) : !keeper.TracksHoldings || keeper.HasWrites(session.Node, through: Stamp.Latest));

    /// <summary>Whether every connected peer has what the stream of this node can bring it, except joining ones in other regions.
    /// </summary>
    public bool IsStreamed => _ordered.All(session =>
        !session.IsConnected || IsStreamedTo(session) || (session.IsInOtherRegion && _joining.Contains(session.Node)));

    /// <summary>Whether the others have all that is here, if only in memory.</summary>
    public bool IsDispensable => !keeper.TracksHoldings || (keeper.IsDispensable && IsTakenIn);

    private RelayReceiver Relays => field ??= new RelayReceiver(replica, keeper, options, NeedsRelay, outbox);

    public bool Takes(MessageKind kind) =>
        kind is (>= MessageKind.Resume and <= MessageKind.Pause) or MessageKind.RelayRequest or MessageKind.RelayBatch;

    public void Follow(ClusterView view, long now)
    {
        // Everybody who may come back with data, heard of since the start or not.
        IEnumerable<ushort> unmet = options.Fault == ExchangeFault.ForgetPeers ? [] : view.Unmet;
        ILookup<bool, ushort> others = view.Members.Where(m => !m.IsSelf)
            .ToLookup(m => m.State == MemberState.Left, m => m.Origin.Node);
        _members = [.. others[false], .. unmet];
        _hasUnmetMembers = view.Unmet.Count > 0;
        _left = [.. others[true], .. view.Departed];
        _removed = view.Removed;
        _serving = [.. view.Members.Where(m => m.State == MemberState.Active).Select(m => m.Origin.Node)];
        _joining = [.. view.Members.Where(m => m.State == MemberState.Joining).Select(m => m.Origin.Node)];
        foreach (ushort node in _members)
        {
            // A node that is new counts as heard of, and has its time to answer.
            SessionOf(node, now);
        }

        _incarnation.Follow(view);
        Load.Follow(view);
        Regions.Follow(view, _sessions, now);
        UpdateWriters();
        UpdateActive(now);
    }

    public void Connect(ushort node, long now)
    {
        PeerSession session = SessionOf(node, now);
        session.IsConnected = true;
        session.FirstEnd = -1;
        session.AppliedAtConnect = replica.Applied;
        session.HeardAt = now;
        session.HasReported = false;
        session.Reported = (now - options.StatusMilliseconds, -1, keeper.Version);
        session.Sender.Stop();
        StopRelays(session);
        session.Receiver.Start(now);
        _rounds += 1000;
        session.Comparison.Start(now, _rounds);
        UpdateWriters();
        if (_activeAt is not null)
        {
            UpdateActive(now);
        }
    }

    public void Disconnect(ushort node)
    {
        if (_sessions.TryGetValue(node, out PeerSession? session))
        {
            NoteContacts();
            session.IsConnected = false;
            session.Sender.Stop();
            session.Comparison.Stop();
            session.Server.Stop();
            StopRelays(session);
            Array.ForEach(_ordered, other => Relays.Discover(other, other.HeardAt));
            Load.DownloadFrom(node)?.Stop();
            UpdateWriters();
        }
    }

    public void Receive(ushort node, ReadOnlySpan<byte> message, long now)
    {
        PeerSession session = SessionOf(node, now);
        session.HeardAt = now;
        Take(session, message, now);
    }

    public void Expect(ushort node, long now)
    {
        PeerSession session = SessionOf(node, now);
        session.HeardAt = now;
        session.Receiver.Expect(now);
        session.Comparison.Expect(now);
        Relays.Expect(session, now);
        Load.DownloadFrom(node)?.Expect(now);
    }

    /// <summary>Whether a connected peer has all that this node wrote, and all that it has of those who write no more:
    /// who lost power may have lost what only this node has got. The end of the journal says nothing, for what others write
    /// moves it without a pause.</summary>
    public bool IsTakenInBy(PeerSession session) => IsStreamedTo(session) && HasWhatNoStreamBrings(session);

    /// <summary>Everything stamped up to here is applied on every active node that holds a partition.</summary>
    /// <param name="partition">The partition, or a number beyond the last for all of them.</param>
    /// <param name="now">A fresh stamp of this node.</param>
    public Stamp StableThrough(ushort partition, Stamp now) =>
        Stability.IsAlone ? now
        : partition < Limits.Partitions && !keeper.Holders.Even.Contains(partition) ? Stamp.Zero
        : Stability.Stable;

    /// <summary>Whether an origin writes among the active nodes that hold a partition.</summary>
    /// <param name="partition">The partition, or a number beyond the last for all of them.</param>
    /// <param name="origin">The origin.</param>
    public bool IsActive(ushort partition, Origin origin) => Stability.IsActive(origin) &&
        (partition >= Limits.Partitions || keeper.Holders.IsHolder(partition, origin));

    /// <summary>Somebody waits for the peers to acknowledge what was written here.</summary>
    public void AskForAcknowledgements()
    {
        foreach (PeerSession session in _ordered)
        {
            session.Sender.Ask();
        }
    }

    /// <summary>Asks the connected successors to sync what they have by now.</summary>
    public SyncWait AskToSync()
    {
        foreach (PeerSession session in _ordered)
        {
            session.IsStatusDue = true;
        }

        return new SyncWait([.. keeper.Peers.Where(peer => peer.IsConnected && keeper.IsSuccessor(peer.Node))]);
    }

    public void Tick(long now)
    {
        if (now - _activeAt >= options.StatusMilliseconds)
        {
            UpdateActive(now);
            Regions.Update(now);
        }

        _incarnation.Tick(now);
        Stability.Advance();
        Load.Tick(_ordered, now);
        Gaps.Tick(_ordered, now);
        Relays.Tick(now);
        long retained = long.MaxValue;
        long bound = long.MaxValue;
        foreach (PeerSession session in _ordered)
        {
            if (session.IsConnected)
            {
                Pump(session, now);
            }

            bound = session.IsInOtherRegion ? bound : Math.Min(bound, session.Backlog.Bound(replica.Journal, session.Sender, session.HeardAt, now));
            if (_members.Contains(session.Node))
            {
                retained = Math.Min(retained, Math.Min(session.Sender.Kept, session.Relay.Retained));
            }
        }

        replica.Journal.Throttle(bound);
        ThrottledMilliseconds += now - _throttledAt ?? 0;
        _throttledAt = replica.Journal.End.Position > bound ? now : null;
        if (keeper.IsSettled)
        {
            replica.Journal.Retain(retained);
        }
    }

    long IStreamProgress.OwnEnd => replica.Journal.End.Position;

    IReadOnlyList<ushort> IStreamProgress.NodesWithGaps => Gaps.Nodes;

    ushort IStreamProgress.CompleteReplicaOf(ushort partition) => Gaps.CompleteReplicaOf(partition);

    long IStreamProgress.TakenIn(ushort node) => replica.Streams.CursorOf(node).Position;

    long IStreamProgress.AcknowledgedBy(ushort node) => _sessions[node].Sender.Acknowledged;

    long IStreamProgress.FirstEndOf(ushort node) => _sessions[node].FirstEnd;

    bool IStreamProgress.IsHeldUp(ushort node) => _sessions.GetValueOrDefault(node)?.Receiver.Obstacle is not null || Load.PausesStreams;

    long IStreamProgress.RoundTripTo(ushort node) => RoundTrips.To(node);

    void IStreamProgress.Hurry(ushort node) => _sessions[node].Sender.Hurry();

    private PeerSession SessionOf(ushort node, long now)
    {
        if (!_sessions.TryGetValue(node, out PeerSession? session))
        {
            session = new PeerSession(node, replica, keeper, options, Background, Applies) { HeardAt = now };
            session.Receiver.ObstacleChanged = UpdateWriters;
            session.Comparison.Additions.IsStreamed = origin =>
                (IsConnectedWriter(origin) && _sessions[origin.Node].Receiver.HasBegun) || Relays.Follows(origin, session.Status);
            session.Comparison.Additions.Hurry = Hurry;
            _sessions.Add(node, session);
            _ordered = [.. _sessions.Values.OrderBy(one => one.Node)];
        }

        return session;
    }

    private void Pump(PeerSession session, long now)
    {
        if (_incarnation.IsUnconfirmed && _joining.Contains(replica.Origin.Node) && _serving.Contains(session.Node))
        {
            // After a status, the peer's clients would wait for this node's stream.
            return;
        }

        JournalCursor end = replica.Journal.End;

        // A migration waits for reports.
        session.Sender.MayIdle = !keeper.TracksHoldings || keeper.IsQuiet;
        bool isIdle = end.Position == session.Reported.End && (!keeper.TracksHoldings || session.Sender.IsIdle(now));
        SyncRequests syncs = keeper.SyncsWith(session.Node);
        ulong syncDone = syncs.Serve(replica);
        if (session.Reported.Holding != keeper.Version || session.SyncDone != syncDone || session.IsStatusDue ||
            now - session.Reported.At >= (isIdle ? options.IdleStatusMilliseconds : options.StatusMilliseconds))
        {
            keeper.Refresh();
            session.Reported = (now, end.Position, keeper.Version);
            (session.SyncDone, session.IsStatusDue) = (syncDone, false);

            // Read before the vector, which then covers whatever has prolonged such a life.
            Stamp expired = replica.ExpiredThrough;
            _message.Clear();
            new StatusMessage(replica.Origin, end, keeper.Version, replica.Applied)
            {
                Contacts = Stability.ReportContacts(node => _sessions.GetValueOrDefault(node)?.IsConnected == true),
                ExpiredThrough = expired,
                SyncAsked = syncs.Asked,
                SyncDone = syncDone,
                HasUnmetMembers = _hasUnmetMembers,
                IsFull = !replica.IsWritable,
                HasGap = Gaps.IsOpen,
                Damaged = replica.Holdings.Damaged,
            }.Write(_message);
            Send(session, Lane.Prompt, _message.ToArray());
        }

        if (!session.HasReported || _incarnation.IsUnconfirmed)
        {
            // It, or another member, may have writes of this origin that this node has lost.
            return;
        }

        Send(session, Lane.Prompt, Load.PausesStreams && session.Receiver.HasBegun ? null : session.Receiver.Next(now));
        while (session.Sender.Next(now) is { } batch)
        {
            _incarnation.NoteTold();
            Send(session, Lane.Prompt, batch);
        }

        while (session.Relay.Next() is { } relayed)
        {
            Send(session, Lane.Prompt, relayed);
        }

        SendAnswers(session, now);
        while (session.Comparison.NextKeys(now) is { } keys)
        {
            Send(session, Lane.Bulk, keys);
        }

        while (Load.Say(session.Node, now) is { } asked)
        {
            Send(session, Lane.Bulk, asked);
        }

        if (!Load.PausesComparisons && session.Comparison.IsDue(now) && !DefersRepair(session) && !AwaitsRelay(session, now))
        {
            Send(session, Lane.Bulk, session.Comparison.Next(now, WantsVectors(session), IsFlooded(session)));
        }

        while (_budget.HasRoom(now) && session.Server.Next(now) is { } records)
        {
            _budget.Spend(records.Length);
            Send(session, Lane.Bulk, records);
        }
    }

    /// <summary>A joining node does not fetch from another region what its own can supply.</summary>
    private bool DefersRepair(PeerSession session) => session.IsInOtherRegion && _joining.Contains(replica.Origin.Node) && !keeper.NeedsOtherRegions;

    private bool AwaitsRelay(PeerSession session, long now)
    {
        Relays.Discover(session, now);
        return Relays.IsCatchingUpWith(session.Status!.Value);
    }

    /// <summary>A new node gets each key once, by bulk load and repair.</summary>
    private bool NeedsRelay(Origin origin, long now) => options.UsesRelays && _activeAt is not null && !_incarnation.IsUnconfirmed &&
        !(replica.Start == ReplicaStart.New && _joining.Contains(replica.Origin.Node)) && !keeper.IsLoading &&
        !(StreamOf(origin) is { } writer && now - writer.HeardAt <= options.IdleBeatMilliseconds * 3 / 2);

    private void StopRelays(PeerSession session)
    {
        session.Relay.Stop();
        Relays.Disconnect(session);
    }

    /// <summary>Asks for an origin's writes up to a dot, which its stream or relay might otherwise confirm only with a heartbeat.</summary>
    private void Hurry(Dot write)
    {
        Relays.Hurry(write.Origin);
        if (IsConnectedWriter(write.Origin))
        {
            Barrier.Request(write.Origin.Node, write.Stamp);
        }
    }

    private void SendAnswers(PeerSession session, long now)
    {
        while (session.Comparison.NextAnswer(now) is { } answer)
        {
            Send(session, Lane.Bulk, answer);
        }
    }

    private void Send(PeerSession session, Lane lane, byte[]? message)
    {
        if (message is not null)
        {
            outbox.Enqueue(new Outgoing(session.Node, lane, message));
        }
    }

    /// <summary>Whether a peer has applied what no stream or relay will bring here.</summary>
    private bool WantsVectors(PeerSession session)
    {
        if (session.Status is not { } status)
        {
            return false;
        }

        VersionVector own = replica.Applied;
        VersionVector beyond = status.Applied.Clone();
        beyond.Forget(dot => dot.Origin == replica.Origin || own.Covers(dot) || IsStreaming(dot.Origin) || Relays.Delivers(dot.Origin, own));
        return beyond.Count > 0 && keeper.IsBehind(session.Node, beyond);
    }

    /// <summary>Whether more than a window of some journal is on its way to this node, or of this node's to a peer, or the peer
    /// is still catching up: a closer look at what differs would find only what comes anyway. A full disk stops the streams, though,
    /// and only repair can then bring the deletes that free it.</summary>
    private bool IsFlooded(PeerSession session) => replica.IsWritable && (
        session.Sender.Lag > options.WindowBytes || _joining.Contains(session.Node) || Relays.IsLagging ||
        _ordered.Any(writer => writer.IsConnected && writer.Status is { } status &&
            status.End.Position - replica.Streams.CursorOf(writer.Node).Position > options.WindowBytes));

    private void HurryWhereBehind(long now)
    {
        foreach (PeerSession session in _ordered)
        {
            HurryIfBehind(session, now);
        }
    }

    private void HurryIfBehind(PeerSession session, long now)
    {
        if (session.IsConnected && WantsVectors(session))
        {
            session.Comparison.Hurry(now);
        }
    }

    private bool IsStreaming(Origin origin) => (keeper.TracksHoldings || !keeper.HasHoles) && StreamOf(origin) is not null;

    /// <summary>The session whose stream brings an origin. It brings earlier incarnations until it has caught up.</summary>
    private PeerSession? StreamOf(Origin origin) => _sessions.GetValueOrDefault(origin.Node) is { IsConnected: true } writer &&
        (writer.Status?.Origin == origin || (writer.IsApplying && replica.Streams.CursorOf(writer.Node).Position < writer.FirstEnd))
            ? writer
            : null;

    private void Take(PeerSession session, ReadOnlySpan<byte> message, long now)
    {
        var reader = new RecordReader(message);
        switch ((MessageKind)reader.ReadByte())
        {
            case MessageKind.Resume:
                Send(session, Lane.Prompt, session.Sender.Resume(ResumeMessage.Read(ref reader), now));
                break;
            case MessageKind.Begin:
                TakeBegin(session, BeginMessage.Read(ref reader), now);
                break;
            case MessageKind.Batch when Load.PausesStreams:
                Send(session, Lane.Prompt, [(byte)MessageKind.Pause]);
                break;
            case MessageKind.Batch:
                ReadOnlySpan<byte> entries = BatchMessage.Read(
                    ref reader, out Origin origin, out uint version, out JournalRange range, out bool isAwaited);
                session.Receiver.Take(origin, version, range, isAwaited, entries, now);
                break;
            case MessageKind.Acknowledge:
                session.Sender.Acknowledge(AcknowledgeMessage.Read(ref reader));
                break;
            case MessageKind.Pause:
                session.Sender.Stop();
                break;
            case MessageKind.Status:
                bool isFirst = !session.HasReported;
                TakeStatus(session, StatusMessage.Read(ref reader, message));
                Relays.Discover(session, now);
                if (isFirst)
                {
                    // It may write under a new number, and its stream no longer bring what it wrote under the last.
                    HurryWhereBehind(now);
                }
                else
                {
                    HurryIfBehind(session, now);
                }

                break;
            case MessageKind.RelayRequest:
                session.Relay.Take(RelayRequestMessage.Read(ref reader));
                break;
            case MessageKind.RelayBatch:
                Relays.Take(session, RelayBatchMessage.Read(ref reader, out ReadOnlySpan<byte> relayed), relayed, now);
                break;
            case MessageKind.Roots:
                TakeRoots(session, RootsMessage.Read(ref reader), now);
                break;
            case MessageKind.Verdict:
                VerdictMessage verdict = VerdictMessage.Read(ref reader, message);
                Load.Take(session.Node, verdict, now);
                session.Comparison.Take(verdict, now);
                break;
            case MessageKind.Buckets:
                BucketsMessage buckets = BucketsMessage.Read(ref reader, message);
                if (_incarnation.TryCheck(session.Node, buckets.Applied))
                {
                    Send(session, Lane.Bulk, Load.DownloadFrom(session.Node)?.Take(buckets, now));
                    session.Comparison.Take(buckets, now);
                }

                break;
            case MessageKind.Keys:
                session.Server.Take(KeysMessage.Read(ref reader));
                break;
            case MessageKind.Records:
                RecordsMessage records = RecordsMessage.Read(ref reader, message, out ReadOnlySpan<byte> chunks);
                Load.DownloadFrom(session.Node)?.Take(records, chunks, now);
                session.Comparison.Take(records, chunks, now);
                SendAnswers(session, now);
                break;
            case MessageKind.Joined:
                session.Server.Take(JoinedMessage.Read(ref reader));
                break;
            default:
                throw new RecordFormatException("a message of an unknown kind");
        }
    }

    private void TakeRoots(PeerSession session, RootsMessage roots, long now)
    {
        ApplyJob job = session.Server.Prepare(roots, at =>
        {
            _incarnation.NoteTold();
            var differing = new List<ushort>();
            foreach (byte[] answer in session.Server.Answer(roots, differing))
            {
                Send(session, Lane.Bulk, answer);
            }

            session.Comparison.Suspect(differing, at);
        });

        // A bulk load has stopped the streams, and its download would wait behind this message.
        job = keeper.IsLoading ? job with { NeedsPause = false, IsReady = null } : job;
        session.Comparison.Applies.Post(job with { IsReady = () => !_incarnation.IsUnconfirmed && job.IsReady?.Invoke() != false }, now);
    }

    private void TakeBegin(PeerSession session, BeginMessage begin, long now) =>
        session.Receiver.Applies.Post(new ApplyJob(at => Begin(session, begin, at)) { NeedsPause = true }, now);

    private void Begin(PeerSession session, BeginMessage begin, long now)
    {
        session.Receiver.Begin(begin, now);
        if (Load.Notice(begin, now))
        {
            Array.ForEach(_ordered, static other => other.Comparison.Stop());
        }

        keeper.Doubt();
        HurryWhereBehind(now);
    }

    private void TakeStatus(PeerSession session, StatusMessage status)
    {
        if (status.Origin.Node != session.Node)
        {
            throw new RecordFormatException("received the status of the wrong node");
        }

        if (status.Applied.Newest > replica.LatestAcceptable)
        {
            // What it says could never be reached, and everybody would wait for it.
            session.Untimely++;
            return;
        }

        if (!_incarnation.TryCheck(session.Node, status.Applied))
        {
            return;
        }

        bool isNewWriter = !session.HasReported || session.Status?.Origin != status.Origin;
        session.Status = status;
        session.FirstEnd = session.FirstEnd < 0 ? status.End.Position : session.FirstEnd;
        session.HasReported = true;
        if (isNewWriter)
        {
            UpdateWriters();
        }

        session.Relay.UpdateRetained(status);
        keeper.Hear(session.Node, status);
        if (keeper.IsUnderstood(session.Node))
        {
            Stability.Hear(status);
        }
    }

    private void UpdateWriters()
    {
        ILookup<bool, Origin> writers = _ordered.Where(session => session.IsApplying)
            .ToLookup(session => session.IsInOtherRegion, session => session.Status!.Value.Origin);
        (ConnectedWriters, WritersInOtherRegions) = ([.. writers[false]], [.. writers[true]]);
    }

    private bool IsConnectedWriter(Origin origin) =>
        _sessions.GetValueOrDefault(origin.Node) is { IsApplying: true } writer && writer.Status?.Origin == origin;

    private bool IsStreamedTo(PeerSession session) => session.Sender.IsStreaming && session.Sender.Acknowledged >= replica.Journal.OwnEnd;

    /// <summary>A place in the journal says nothing of holes before it. A peer that joins gets this node's from the others.
    /// </summary>
    private bool HasWhatNoStreamBrings(PeerSession session) => keeper.TracksHoldings
        ? keeper.HasWrites(session.Node, through: session.Sender.BegunAt)
        : replica.Applied.Entries.All(entry => entry.Key == replica.Origin
            ? !_serving.Contains(session.Node) || session.Status?.Applied[entry.Key] >= session.Sender.BegunAt
            : IsConnectedWriter(entry.Key) || session.Status?.Applied[entry.Key] >= entry.Value);

    private void NoteContacts()
    {
        foreach (PeerSession session in _ordered.Where(static session => session.IsConnected))
        {
            Stability.NoteContact(session.Node);
        }
    }

    private void UpdateActive(long now)
    {
        _activeAt = now;
        bool isActive(ushort node) => _sessions.TryGetValue(node, out PeerSession? session) && (session.IsConnected ||
            (_members.Contains(node) && now - session.HeardAt < options.AbsentAfterMilliseconds));

        // A node that has left may start again while it is cut off, and serve its data.
        ushort[] members = [.. _members, .. _left];
        NoteContacts();
        Stability.SetMembers(members, members.Where(isActive), _removed);
    }
}
