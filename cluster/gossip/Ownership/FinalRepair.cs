using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Crdt;
using Marekvs.Cluster.Gossip.Wire;

namespace Marekvs.Cluster.Gossip.Ownership;

/// <summary>
/// Has other regions run anti-entropy repair against one of the last nodes of a region before it leaves. Its stream carries only
/// its own writes, but it may also hold the only replica of what its former neighbours wrote.
/// <code>
/// RepairRequest, RepairDone: kind u8 | request u32
/// </code>
/// </summary>
internal sealed class FinalRepair(Queue<Outgoing> outbox)
{
    private readonly Dictionary<ushort, (uint Request, bool IsDone)> _asked = [];
    private uint _requests;

    /// <summary>Discards all answers so far.</summary>
    public void Reset() => _asked.Clear();

    public void Disconnect(ushort node) => _asked.Remove(node);

    /// <summary>Asks the peers that have not been asked yet.</summary>
    /// <returns>Whether all have answered.</returns>
    public bool TryComplete(PeerHoldings[] peers)
    {
        foreach (PeerHoldings peer in peers.Where(peer => !_asked.ContainsKey(peer.Node)))
        {
            _asked[peer.Node] = (++_requests, false);
            Send(peer, MessageKind.RepairRequest, _requests);
        }

        return Array.TrueForAll(peers, peer => _asked[peer.Node].IsDone);
    }

    public void Receive(PeerHoldings peer, MessageKind kind, uint request)
    {
        if (kind == MessageKind.RepairRequest)
        {
            peer.CompareAnew();
            (peer.RepairOwed, peer.IsAwaited) = (request, true);
        }
        else if (_asked.TryGetValue(peer.Node, out (uint Request, bool IsDone) asked) && asked.Request == request)
        {
            _asked[peer.Node] = (request, true);
        }
    }

    /// <summary>Answers the requests whose repair is complete.</summary>
    public void Answer(PeerHoldings[] peers, IPartitionHoldings holdings)
    {
        foreach (PeerHoldings peer in peers)
        {
            if (peer.RepairOwed is { } request && peer.IsCompared(holdings.Held))
            {
                peer.RepairOwed = null;
                Send(peer, MessageKind.RepairDone, request);
            }
        }
    }

    private void Send(PeerHoldings peer, MessageKind kind, uint request)
    {
        var message = new RecordWriter(1 + sizeof(uint));
        message.WriteByte((byte)kind);
        message.WriteUInt32(request);
        outbox.Enqueue(new Outgoing(peer.Node, Lane.Prompt, message.ToArray()));
    }
}
