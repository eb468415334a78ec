using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Crdt;
using Marekvs.Cluster.Gossip.Replication;
using Marekvs.Cluster.Gossip.Wire;

namespace Marekvs.Cluster.Gossip.Reads;

/// <summary>
/// Mutual exclusion after Ricart and Agrawala, among only the nodes that may write to the keys.
/// <code>
/// requester -> replicas   Fence    with a number larger than all that it has received
/// each -> requester       Fenced   once no earlier request of its own conflicts. It stops writing, reports its last write,
///                                  and names permit holders and competing requesters, which are then asked too
/// requester -> all asked  Lift     each resumes once it has applied the call's write
/// </code>
/// Competing requests meet at a replica, so at least one learns of the other. A request waits only for earlier and acquired ones,
/// so there is no deadlock. Calls of one node exclude each other through their shard locks. A barrier uses the first two steps:
/// it is answered at once, and participants advance their clocks instead of pausing.
/// </summary>
/// <remarks>A blind write that meets a lock takes its place in the same order and asks nobody. Otherwise the writers of a hot key
/// would lock each other out forever.</remarks>
internal sealed class DistributedLocks(
    IReplica replica, ReadOptions options, Queue<Outgoing> outbox, LockTable table, ForwardedWrites forwarded, CausalBarrier barrier,
    RegionPeers peers)
{
    private readonly LockParticipants _participants = new(replica, options, peers, table.Permits);
    private readonly List<OwnLock> _own = [];
    private readonly List<PeerLock> _others = [];
    private long _number;
    private long _now;

    /// <summary>Whether changes in some partitions have yet to be pushed to a subscriber.</summary>
    public Func<ushort, ushort[], bool> HasUnpushed { private get; set; } = static (_, _) => false;

    /// <summary>Locks requested from other nodes.</summary>
    public long Raised { get; private set; }

    public long Barriers { get; private set; }

    /// <summary>Locks and barriers that timed out.</summary>
    public long Lapsed { get; private set; }

    public int Waiting => _own.Count(static own => !own.IsAcquired);

    public void Disconnect(ushort node)
    {
        _participants.Disconnect(node, _now);
        _others.FindAll(other => other.Request.Node == node).ForEach(Remove);
        foreach (OwnLock own in _own)
        {
            // Its answer would have named its permit holders.
            bool isUnanswered = own.Awaited.ContainsKey(node);
            own.Drop(node);
            Involve(own, isUnanswered ? ReferralsFor(own.Request) : []);
        }
    }

    /// <summary>Registers a peer as a writer of a key, so that later locks involve it.</summary>
    /// <returns>False if a current lock on the key does not involve it: it must not write without a lock of its own.</returns>
    public bool TryPermit(ushort node, ulong key, Stamp through)
    {
        table.Permits.Grant(node, key, through);
        return !table.IsContended(WritePermits.PartitionOf(key)) || options.Fault == ReadFault.PermitWhileLocked ||
            (!_own.Exists(own => own.Excludes && own.Request.Covers(key) && !own.Participants.Contains(node)) &&
            !_others.Exists(other => other.Referrals?.Contains(node) == false && other.Request.Node != node && other.Request.Covers(key)));
    }

    public void Take(LockRequest request)
    {
        if (request.PollsRegions)
        {
            barrier.Regions.PollForPeer(_now);
        }

        if (request.IsBarrier)
        {
            barrier.Observe(request.Barrier);

            // The requester repeats a barrier that is not granted.
            _ = TryGrant(request, ReferralsFor(request));
        }
        else if (Find(request.Node, request.Number) is null)
        {
            if (_others.Count >= options.FencesMax &&
                _others.Count(other => other.Request.Node == request.Node && other.ReleasedAt is null) >= options.FencesMax)
            {
                throw new RecordFormatException("too many outstanding distributed locks");
            }

            _number = Math.Max(_number, request.Number);
            _others.Add(new PeerLock(request));
        }
    }

    public void TakeGrant(ushort node, LockSignal grant)
    {
        if (_own.Find(own => own.Request.Number == grant.Number) is not { } own)
        {
            // It has missed the release.
            Send(node, new LockSignal(grant.Number, replica.Copies.End).Write(MessageKind.Lift));
        }
        else if (own.Awaited.Remove(node))
        {
            barrier.Observe(grant.Clock);
            own.Writes.Add((node, grant.Written));
            own.RegionProgress.AddRange(grant.RegionProgress);
            Involve(own, grant.Referrals);
        }
    }

    public void TakeRelease(ushort node, LockSignal release) => Find(node, release.Number)?.ReleasedAt ??= release.Written;

    public void Tick(long now)
    {
        _now = now;
        _participants.Tick(now);
        TakeRequests();
        for (int i = 0; i < _own.Count && now >= _own[i].Until; i++)
        {
            _own[i].Calls.ForEach(static call => call.Lapse());
            Lapsed += _own[i].Calls.RemoveAll(static call => call.HasLapsed) > 0 ? 1 : 0;
        }

        _own.RemoveAll(own => own.Calls.Count == 0 && TryRelease(own));
        for (int i = _others.Count - 1; i >= 0; i--)
        {
            Advance(_others[i]);
        }

        // Requests beyond what peers accept wait for earlier ones to end.
        for (int i = 0; i < Math.Min(_own.Count, options.FencesMax / 2); i++)
        {
            Advance(_own[i]);
        }
    }

    private void TakeRequests()
    {
        long sent = _number;
        while (table.TryTakeRequest(out (Fence Call, bool IsReleased) request))
        {
            if (request.IsReleased)
            {
                Leave(request.Call);
            }
            else
            {
                Begin(request.Call, sent);
            }
        }
    }

    private void Leave(Fence call)
    {
        if (_own.Find(own => own.Calls.Remove(call)) is { Calls: [] } left && TryRelease(left))
        {
            _own.Remove(left);
        }
    }

    private void Begin(Fence call, long sent)
    {
        ulong[]? keys = call.Keys?.Select(static key => WritePermits.IdOf(key.Partition, key.Name)).ToArray();
        bool isBarrier = call.Kind == FenceKind.Barrier;
        if (isBarrier && keys is not null && _own is [.., { Request.IsBarrier: true } last] && last.Request.Number > sent &&
            keys.AsSpan().SequenceEqual(last.Request.Keys))
        {
            last.Calls.Add(call);
            return;
        }

        var request = new LockRequest(replica.Origin.Node, ++_number, call.Kind is FenceKind.Exclusive or FenceKind.Passage, [.. call.Partitions])
        {
            Keys = keys,
            Barrier = isBarrier ? barrier.NextStamp(_now) : Stamp.Zero,
            PollsRegions = barrier.Regions.HoldsEntries,
        };
        var own = new OwnLock(call, request, _now + options.FenceMilliseconds)
        {
            AsksPeers = call.Kind != FenceKind.Passage && options.Fault != ReadFault.SkipFence,
        };
        _own.Add(own);
        Barriers += isBarrier ? 1 : 0;
        if (own.Excludes)
        {
            Raised++;
            table.Contend(request.Partitions, 1);
        }

        Involve(own, own.AsksPeers ? ReferralsFor(request) : []);
    }

    private void Involve(OwnLock own, IEnumerable<ushort> nodes)
    {
        foreach (ushort node in nodes.Where(peers.IsConnected))
        {
            own.Involve(node);
        }
    }

    private HashSet<ushort> ReferralsFor(LockRequest request) =>
        [.. _participants.Of(request), .. _others.Where(other => other.Request.ConflictsWith(request)).Select(static other => other.Request.Node)];

    private void Advance(OwnLock own)
    {
        for (int i = 0; i < own.Awaited.Count; i++)
        {
            if (_now >= own.Awaited.GetValueAtIndex(i))
            {
                own.Awaited.SetValueAtIndex(i, _now + options.NextOwnerMilliseconds);
                Send(own.Awaited.GetKeyAtIndex(i), own.Request.Write());
            }
        }

        if (own is { IsAcquired: false, Awaited.Count: 0 } && barrier.Await(own.Writes) &&
            (own.Request.IsBarrier || !_others.Exists(other => other.IsGranted && own.Request.ConflictsWith(other.Request))))
        {
            own.IsAcquired = true;
            foreach (Fence call in own.Calls)
            {
                (call.Writes, call.ClosedThrough, call.RegionProgress) = ([.. own.Writes], own.Request.Barrier, own.RegionProgress);
                call.Stand(forwarded.NextMark());
            }
        }
    }

    private void Advance(PeerLock other)
    {
        LockRequest request = other.Request;
        if (other.ReleasedAt is { } written)
        {
            if (!other.IsGranted || barrier.Has(request.Node, written) || options.Fault == ReadFault.LiftEarly)
            {
                Remove(other);
            }

            return;
        }

        if (!other.IsGranted && _own.FindAll(own => !own.Request.IsBarrier && own.Request.ConflictsWith(request)) is var competing &&
            !competing.Exists(own => own.IsAcquired || own.Request.IsBefore(request)))
        {
            // They come after it, and need its write.
            competing.ForEach(own => own.Involve(request.Node));
            table.Block(request.Partitions, 1);
            other.Referrals = ReferralsFor(request);
        }

        if (other.Referrals is { } referrals && _now >= other.AnswerAt && TryGrant(request, referrals))
        {
            other.AnswerAt = _now + options.NextOwnerMilliseconds;
        }
    }

    private bool TryGrant(LockRequest request, HashSet<ushort> referrals)
    {
        if (table.WrittenIn(request.Partitions) is not { } written)
        {
            return false;
        }

        // Read first: what it covers is then either pushed or found unpushed.
        IReadOnlyList<Dot> regions = barrier.Regions.Read();

        // Writes of nodes that no longer take part are applied here, but may not have reached the requester's cache.
        written = HasUnpushed(request.Node, request.Partitions) ? replica.Copies.End : written;
        var grant = new LockSignal(request.Number, written) { Clock = replica.History.Clock.Last, RegionProgress = regions, Referrals = referrals };
        Send(request.Node, grant.Write(MessageKind.Fenced));
        if (!barrier.IsWith(request.Node, written))
        {
            barrier.HurryTo(request.Node);
        }

        return true;
    }

    private bool TryRelease(OwnLock own)
    {
        if (!own.Excludes)
        {
            return true;
        }

        // Also waits for a call that began to run just before its lock timed out.
        if (table.WrittenIn(own.Request.Partitions) is not { } written)
        {
            return false;
        }

        table.Contend(own.Request.Partitions, -1);
        byte[] message = new LockSignal(own.Request.Number, own.Request.IsExclusive ? written : 0).Write(MessageKind.Lift);
        foreach (ushort node in own.Participants)
        {
            Send(node, message);
            if (own.Request.IsExclusive)
            {
                barrier.HurryTo(node);
            }
        }

        return true;
    }

    private void Remove(PeerLock other)
    {
        _others.Remove(other);
        if (other.IsGranted)
        {
            table.Block(other.Request.Partitions, -1);
        }
    }

    private PeerLock? Find(ushort node, long number) =>
        _others.Find(other => other.Request.Number == number && other.Request.Node == node);

    private void Send(ushort node, byte[] message) => outbox.Enqueue(new Outgoing(node, Lane.Prompt, message));

    private sealed class PeerLock(LockRequest request)
    {
        public LockRequest Request => request;

        /// <summary>The nodes that its grant names; null until it is granted.</summary>
        public HashSet<ushort>? Referrals { get; set; }

        public bool IsGranted => Referrals is not null;

        public long AnswerAt { get; set; }

        /// <summary>The end of its write in the peer's journal; null while its call runs.</summary>
        public long? ReleasedAt { get; set; }
    }
}
