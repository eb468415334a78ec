using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Crdt;
using Marekvs.Cluster.Gossip.Replication;
using Marekvs.Cluster.Gossip.Wire;

namespace Marekvs.Cluster.Gossip.Routing;

/// <summary>
/// Brings commands that must run in one place to the soft owner of their keys, and their replies back.
/// <code>
/// entry -> owner   Request   behind the entry's journal, so that the owner has what the client wrote; also at third nodes
/// owner -> entry   Waits     it waits for keys: should the owner be lost now, it has had no effect
/// owner -> entry   KeepAlive it is working on a large key: its timeout starts again
/// entry -> owner   Stop      the client wants to wait no longer, or has its large reply
/// owner -> entry   Reply     behind the owner's journal; the client gets it when what it tells of is here
/// entry -> owner   More      the reply is longer than one message
/// owner -> entry   Part      more of it
/// </code>
/// A node runs commands of a partition when it takes itself for its soft owner: the first owner that is connected and
/// in step with it. Whoever was cut off is in step again when both have taken in what was written meanwhile.
/// </summary>
internal sealed class RoutingProtocol : IPeerProtocol
{
    private readonly ushort _self;
    private readonly IRoutingSink _sink;
    private readonly IStreamProgress _streams;
    private readonly Queue<Outgoing> _outbox;
    private readonly SortedList<ushort, Step> _steps = [];
    private volatile CoordinatorPlacement _owners = CoordinatorPlacement.None;
    private RegionLayout _layout = RegionLayout.None;
    private ushort[] _active = [];
    private bool _isAllInStep;

    /// <param name="self">This node's number.</param>
    /// <param name="options">Times and bounds.</param>
    /// <param name="sink">Runs commands and is told of changes.</param>
    /// <param name="streams">The streams, whose protocol comes first among those that share the outbox.</param>
    /// <param name="outbox">Receives messages.</param>
    public RoutingProtocol(
        ushort self, RoutingOptions options, IRoutingSink sink, IStreamProgress streams, Queue<Outgoing> outbox)
    {
        (_self, _sink, _streams, _outbox) = (self, sink, streams, outbox);
        Unsent = new RoutedOutbox(options.BacklogBytesMax);
        Calls = new RoutedCalls(streams, options, Unsent.Add);
        Runs = new RoutedRuns(streams, options, sink, Unsent.Add)
        {
            IsMine = partition => Owners.Of(partition) == _self,
        };
    }

    public RoutedOutbox Unsent { get; }

    public RoutedCalls Calls { get; }

    public RoutedRuns Runs { get; }

    /// <summary>Any thread may read it.</summary>
    public CoordinatorPlacement Owners => _owners;

    /// <summary>Active members that are connected and in step both ways, this node among them.</summary>
    public int MembersInStep { get; private set; }

    /// <summary>See <see cref="ICommandRouter.HasGap"/>.</summary>
    public bool HasGap => Owners.NodesWithGaps is { Count: > 0 } nodes && nodes.Contains(_self);

    private bool HasSameGaps => Owners.NodesWithGaps.SequenceEqual(_streams.NodesWithGaps);

    /// <summary>See <see cref="ICommandRouter.CompleteReplicaOf"/>.</summary>
    public ushort CompleteReplicaOf(ushort partition) => _streams.CompleteReplicaOf(partition);

    public bool Takes(MessageKind kind) => kind is >= MessageKind.RoutedRequest and <= MessageKind.RoutedKeepAlive;

    public void Follow(ClusterView view, long now)
    {
        _layout = _layout.Follow(view);
        _active = [.. view.Members.Where(m => m.State == MemberState.Active).Select(m => m.Origin.Node)];
        UpdateOwners();
    }

    public void Connect(ushort node, long now)
    {
        _steps[node] = new Step(_streams.OwnEnd);
        _isAllInStep = false;
        Unsent.Connect(node);
        Runs.Connect(node);
        UpdateOwners();
    }

    public void Disconnect(ushort node)
    {
        _steps.Remove(node);
        Unsent.Disconnect(node);
        Calls.Disconnect(node);
        Runs.Disconnect(node);
        UpdateOwners();
    }

    /// <summary>Sends a command of a client.</summary>
    /// <returns>The number of the call; 0 when it is over.</returns>
    public ulong Begin(IRoutedCaller caller, ushort node, RoutedCommand command, long now)
    {
        if (_steps.ContainsKey(node))
        {
            return Calls.Begin(caller, node, command is { AfterOthers: [], RaisesFence: false } ? command : WithAwaitable(node, command), now);
        }

        caller.Complete(new RoutedReply(RoutedEnd.NotRun, [], 0));
        return 0;
    }

    public void Receive(ushort node, ReadOnlySpan<byte> message, long now)
    {
        var reader = new RecordReader(message);
        var kind = (MessageKind)reader.ReadByte();
        switch (kind)
        {
            case MessageKind.RoutedRequest or MessageKind.RoutedRequestAfter:
                RoutedCommand command = RequestMessage.Read(kind, ref reader, out ulong id);
                Runs.Take(node, id, command);
                break;
            case MessageKind.RoutedWaits:
                Calls.TakeWaits(node, reader.ReadUInt64());
                break;
            case MessageKind.RoutedKeepAlive:
                Calls.KeepAlive(node, reader.ReadUInt64(), now);
                break;
            case MessageKind.RoutedReply:
                ReplyMessage reply = ReplyMessage.Read(ref reader, out ReadOnlySpan<byte> first);
                Calls.TakeReply(node, reply, first, now);
                break;
            case MessageKind.RoutedMore:
                PartMessage.Read(ref reader, out id, out uint from);
                Runs.More(node, id, from);
                break;
            case MessageKind.RoutedPart:
                ReadOnlySpan<byte> bytes = PartMessage.Read(ref reader, out id, out from);
                Calls.TakePart(node, id, from, bytes, now);
                break;
            default:
                CallStop how = SignalMessage.ReadStop(ref reader, out id);
                Runs.Stop(node, id, how);
                break;
        }
    }

    public void Tick(long now)
    {
        if (!_isAllInStep)
        {
            FallInStep();
        }
        else if (!HasSameGaps)
        {
            UpdateOwners();
        }

        Runs.Tick(now);
        Calls.Tick(now);

        // Behind the streams, which have put what they have into the outbox by now.
        Unsent.MoveTo(_outbox);
    }

    /// <summary>Leaves the writes for which a node can wait. One that is not here was in a journal that has been lost since.
    /// </summary>
    private RoutedCommand WithAwaitable(ushort node, RoutedCommand command) => command with
    {
        AfterOthers = [.. command.AfterOthers.Where(write => write.Node != node && write.Position <= _streams.TakenIn(write.Node))],
    };

    private void FallInStep()
    {
        foreach ((ushort node, Step step) in _steps)
        {
            long end = _streams.FirstEndOf(node);
            step.IsPeerReady |= _streams.AcknowledgedBy(node) >= step.OwnEnd;
            step.IsSelfReady |= end >= 0 && _streams.TakenIn(node) >= end;
        }

        _isAllInStep = _steps.Values.All(step => step.IsPeerReady && step.IsSelfReady);
        UpdateOwners();
    }

    private void UpdateOwners()
    {
        MembersInStep = _active.Count(node =>
            node == _self || _steps.GetValueOrDefault(node) is { IsPeerReady: true, IsSelfReady: true });

        // A node that lacks the writes of most of its region is the one that was away, and leaves coordination to the others.
        ushort[] region = [.. _steps.Keys.Where(_layout.IsLocal)];
        bool isSelfReady = 2 * region.Count(node => _steps[node].IsSelfReady) >= region.Length;
        HashSet<ushort> ready = [.. _steps.Where(step => step.Value.IsPeerReady).Select(step => step.Key)];
        if (isSelfReady)
        {
            ready.Add(_self);
        }
        else if (!ready.Overlaps(region))
        {
            ready.UnionWith(region);
        }

        bool isSame = Owners.IsSame(_layout, ready) && HasSameGaps;
        if (isSame && Owners.Peers.SequenceEqual(_steps.Keys))
        {
            return;
        }

        (CoordinatorPlacement before, _owners) =
            (Owners, new CoordinatorPlacement(_layout, ready, [.. _steps.Keys], _self) { NodesWithGaps = _streams.NodesWithGaps });
        if (isSame && region.Length > before.RegionPeers.Count &&
            PartitionSet.All.Members.All(partition => before.Of(partition) == Owners.Of(partition)))
        {
            // A global coordinator would renew its claim, and wait for a new peer that is only catching up.
            return;
        }

        Runs.OwnersChanged();
        _sink.OwnersChanged(Owners);
    }

    /// <summary>How far a peer that was just met has come.</summary>
    private sealed class Step(long ownEnd)
    {
        /// <summary>Where this node's journal ended then.</summary>
        public long OwnEnd => ownEnd;

        /// <summary>It has what this node had written.</summary>
        public bool IsPeerReady { get; set; }

        /// <summary>This node has what it had written.</summary>
        public bool IsSelfReady { get; set; }
    }
}
