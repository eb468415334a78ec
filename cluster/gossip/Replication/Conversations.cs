using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Crdt;
using Marekvs.Cluster.Gossip.Applying;
using Marekvs.Cluster.Gossip.Wire;

namespace Marekvs.Cluster.Gossip.Replication;

/// <summary>Everything this node has to say to its peers: hands each message to the protocol it belongs to.</summary>
/// <param name="outbox">Where the protocols put what they send.</param>
/// <param name="protocols">They.</param>
internal sealed class Conversations(Queue<Outgoing> outbox, params IPeerProtocol[] protocols)
{
    private readonly HashSet<ushort> _connected = [];
    private readonly IPeerProtocol?[] _byKind = new IPeerProtocol?[byte.MaxValue + 1];
    private OrderedInbox? _inbox;

    /// <summary>Messages to send, oldest first.</summary>
    public Queue<Outgoing> Outbox => outbox;

    /// <summary>Messages that did not decode, or said what cannot be.</summary>
    public long Refused { get; private set; }

    /// <summary>Orders messages behind unfinished jobs, for protocols whose jobs run on other threads.</summary>
    /// <param name="applies">Those jobs.</param>
    /// <param name="refuse">Closes the connection of a peer whose message has turned out invalid after it was received.</param>
    public OrderedInbox DeferApplies(ApplyQueues applies, Action<ushort, string> refuse) =>
        _inbox = new OrderedInbox(applies, Deliver, (node, reason) =>
        {
            Refused++;
            refuse(node, reason);
        });

    /// <summary>The members changed.</summary>
    public void Follow(ClusterView view, long now)
    {
        foreach (IPeerProtocol protocol in protocols)
        {
            protocol.Follow(view, now);
        }
    }

    /// <summary>A connection to a peer was made.</summary>
    public void Connect(ushort node, long now)
    {
        _connected.Add(node);
        foreach (IPeerProtocol protocol in protocols)
        {
            protocol.Connect(node, now);
        }
    }

    /// <summary>The connection to a peer is gone.</summary>
    public void Disconnect(ushort node)
    {
        _connected.Remove(node);
        _inbox?.Disconnect(node);
        foreach (IPeerProtocol protocol in protocols)
        {
            protocol.Disconnect(node);
        }
    }

    /// <summary>A message came.</summary>
    /// <returns>Null, or what is wrong with it: the connection is to be closed.</returns>
    public string? Receive(ushort node, ReadOnlySpan<byte> message, long now) => Receive(node, message.ToArray(), now);

    /// <summary>The same for a message that may be kept.</summary>
    public string? Receive(ushort node, byte[] message, long now)
    {
        if (!_connected.Contains(node))
        {
            return null;
        }

        try
        {
            if (_inbox is null)
            {
                Deliver(node, message, now);
            }
            else
            {
                _inbox.Receive(node, message, now);
            }

            return null;
        }
        catch (RecordFormatException e)
        {
            Refused++;
            return e.Message;
        }
    }

    /// <summary>A long message is under way.</summary>
    public void Expect(ushort node, long now)
    {
        foreach (IPeerProtocol protocol in _connected.Contains(node) ? protocols : [])
        {
            protocol.Expect(node, now);
        }
    }

    /// <summary>Time goes on: what is due is put into the outbox.</summary>
    public void Tick(long now)
    {
        foreach (IPeerProtocol protocol in protocols)
        {
            protocol.Tick(now);
        }
    }

    private void Deliver(ushort node, byte[] message, long now)
    {
        var kind = (MessageKind)new RecordReader(message).ReadByte();
        IPeerProtocol protocol = _byKind[(byte)kind] ??= ProtocolOf(kind);
        protocol.Receive(node, message, now);
    }

    private IPeerProtocol ProtocolOf(MessageKind kind) =>
        Array.Find(protocols, protocol => protocol.Takes(kind)) ?? throw new RecordFormatException("a message of an unknown kind");
}
