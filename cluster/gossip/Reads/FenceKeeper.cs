using System.Runtime.InteropServices;
using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Crdt;
using Marekvs.Cluster.Gossip.Wire;

namespace Marekvs.Cluster.Gossip.Reads;

/// <summary>
/// Raises the fences of this node's calls, and respects those of its peers: mutual exclusion after Ricart and Agrawala,
/// by partitions, among the nodes that are connected.
/// <code>
/// caller -> all   Fence    with a number larger than all that it has heard of
/// each -> caller  Fenced   once no earlier call of its own is in the way; it writes there no more, and says what it wrote
/// caller -> all   Lift     each writes again when it has taken in what the call wrote
/// </code>
/// A fence waits only for earlier ones and for those that stand, so no two wait for each other. Calls of one node need
/// not exclude each other here: they meet at the locks of their shards.
/// </summary>
/// <remarks>A plain write that meets a fence takes its place in the same order, and asks nobody. If it did, writers of a
/// busy key would go on fencing each other for ever.</remarks>
internal sealed class FenceKeeper(
    IReplica replica, ReadOptions options, Queue<Outgoing> outbox, FenceTable table, WriteMarks marks,
    PeerJournals journals)
{
    private readonly SortedSet<ushort> _peers = [];
    private readonly List<OwnFence> _own = [];
    private readonly List<PeerFence> _others = [];
    private long _number;

    /// <summary>Fences for which the other nodes were asked.</summary>
    public long Raised { get; private set; }

    /// <summary>Fences that took too long.</summary>
    public long Lapsed { get; private set; }

    /// <summary>Calls that wait for a fence.</summary>
    public int Waiting => _own.Count(own => !own.Fence.IsDecided);

    /// <summary>A peer is connected that knows of fences.</summary>
    public void Connect(ushort node) => _peers.Add(node);

    public void Disconnect(ushort node)
    {
        _peers.Remove(node);
        _others.FindAll(other => other.Claim.Node == node).ForEach(Remove);
        foreach (OwnFence own in _own)
        {
            own.Awaited.Remove(node);
            own.Writes.RemoveAll(write => write.Node == node);
        }
    }

    public void Take(FenceClaim claim)
    {
        if (Find(claim.Node, claim.Number) is not null)
        {
            return;
        }

        if (_others.Count >= options.FencesMax &&
            _others.Count(other => other.Claim.Node == claim.Node && other.LiftedAt is null) >= options.FencesMax)
        {
            throw new RecordFormatException("too many outstanding distributed locks");
        }

        _number = Math.Max(_number, claim.Number);
        _others.Add(new PeerFence(claim));
    }

    public void TakeFenced(ushort node, FenceSignal fenced)
    {
        if (_own.Find(own => own.Claim.Number == fenced.Number) is not { } own)
        {
            // It has not heard of the end.
            Send(node, new FenceSignal(fenced.Number, replica.Copies.End).Write(MessageKind.Lift));
        }
        else if (own.Awaited.Remove(node))
        {
            own.Writes.Add((node, fenced.Written));
        }
    }

    public void TakeLift(ushort node, FenceSignal lift) => Find(node, lift.Number)?.LiftedAt ??= lift.Written;

    public void Tick(long now)
    {
        while (table.TryTakeRequest(out (Fence Fence, bool IsLifted) request))
        {
            Take(request.Fence, request.IsLifted, now);
        }

        while (_own is [{ } oldest, ..] && now >= oldest.Until)
        {
            Lapsed++;
            oldest.Fence.Lapse();
            Lift(oldest);
        }

        for (int i = _others.Count - 1; i >= 0; i--)
        {
            Advance(_others[i], now);
        }

        // Those beyond what peers take wait until earlier ones are over.
        for (int i = 0; i < Math.Min(_own.Count, options.FencesMax / 2); i++)
        {
            Advance(_own[i], now);
        }
    }

    private void Take(Fence fence, bool isLifted, long now)
    {
        if (!isLifted)
        {
            bool asks = fence.Kind != FenceKind.Passage && options.Fault != ReadFault.SkipFence;
            var claim = new FenceClaim(replica.Origin.Node, ++_number, fence.Kind != FenceKind.Shared, [.. fence.Partitions]);
            _own.Add(new OwnFence(fence, claim, asks ? [.. _peers] : [], now + options.FenceMilliseconds));
            Raised += asks ? 1 : 0;
        }
        else if (_own.Find(own => own.Fence == fence) is { } own)
        {
            Lift(own);
        }
    }

    private void Advance(OwnFence own, long now)
    {
        if (own.Awaited.Count > 0)
        {
            if (now >= own.AskAt)
            {
                own.AskAt = now + options.NextOwnerMilliseconds;
                byte[] message = own.Claim.Write();
                own.Awaited.ForEach(node => Send(node, message));
            }
        }
        else if (!own.Fence.IsDecided && journals.Await(own.Writes) &&
            !_others.Exists(other => other.IsGranted && own.Claim.Excludes(other.Claim)))
        {
            own.Fence.Stand(own.Writes.Count == 0 ? 0 : marks.Add(CollectionsMarshal.AsSpan(own.Writes), own.Claim.Partitions));
        }
    }

    private void Advance(PeerFence other, long now)
    {
        FenceClaim claim = other.Claim;
        if (other.LiftedAt is { } written)
        {
            if (!other.IsGranted || journals.Has(claim.Node, written) || options.Fault == ReadFault.LiftEarly)
            {
                Remove(other);
            }

            return;
        }

        if (!other.IsGranted &&
            !_own.Exists(own => (own.Fence.IsDecided || own.Claim.IsBefore(claim)) && own.Claim.Excludes(claim)))
        {
            other.IsGranted = true;
            table.Close(claim.Partitions);
        }

        if (other.IsGranted && now >= other.AnswerAt)
        {
            other.AnswerAt = now + options.NextOwnerMilliseconds;
            Send(claim.Node, new FenceSignal(claim.Number, table.WrittenIn(claim.Partitions)).Write(MessageKind.Fenced));
        }
    }

    private void Lift(OwnFence own)
    {
        _own.Remove(own);
        if (own.Fence.Kind == FenceKind.Passage)
        {
            return;
        }

        // Also waits for a call that began to run just before its fence lapsed.
        long written = table.WrittenIn(own.Claim.Partitions);
        byte[] message = new FenceSignal(own.Claim.Number, own.Claim.IsExclusive ? written : 0).Write(MessageKind.Lift);
        foreach (ushort node in _peers)
        {
            Send(node, message);
            if (own.Claim.IsExclusive)
            {
                journals.HurryTo(node);
            }
        }
    }

    private void Remove(PeerFence other)
    {
        _others.Remove(other);
        if (other.IsGranted)
        {
            table.Open(other.Claim.Partitions);
        }
    }

    private PeerFence? Find(ushort node, long number) =>
        _others.Find(other => other.Claim.Number == number && other.Claim.Node == node);

    private void Send(ushort node, byte[] message) => outbox.Enqueue(new Outgoing(node, Lane.Prompt, message));

    private sealed class OwnFence(Fence fence, FenceClaim claim, List<ushort> awaited, long until)
    {
        public Fence Fence => fence;

        public FenceClaim Claim => claim;

        /// <summary>Peers that have not granted it yet.</summary>
        public List<ushort> Awaited => awaited;

        /// <summary>What the others wrote last in its partitions.</summary>
        public List<(ushort Node, long Position)> Writes { get; } = [];

        public long Until => until;

        public long AskAt { get; set; }
    }

    private sealed class PeerFence(FenceClaim claim)
    {
        public FenceClaim Claim => claim;

        public bool IsGranted { get; set; }

        public long AnswerAt { get; set; }

        /// <summary>Where it ends in the peer's journal; null while its call is not over.</summary>
        public long? LiftedAt { get; set; }
    }
}
