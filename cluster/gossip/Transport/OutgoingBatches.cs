using System.Collections.Concurrent;
using Marekvs.Cluster.Gossip.Transport.Mesh;
using Marekvs.Cluster.Gossip.Wire;

namespace Marekvs.Cluster.Gossip.Transport;

/// <summary>Gathers the messages of one turn by connection: to send a small one costs far more than to make it.</summary>
internal sealed class OutgoingBatches
{
    private readonly Dictionary<(ushort Node, Lane Lane), List<byte[]>> _batches = [];
    private readonly ConcurrentDictionary<ushort, MeshLink> _links = [];

    /// <summary>What is sent to a node from now on takes this link. Unsent messages were meant for the one before.</summary>
    public void Connect(MeshLink link)
    {
        _batches.Remove((link.Node, Lane.Prompt));
        _batches.Remove((link.Node, Lane.Bulk));
        _links[link.Node] = link;
    }

    public void Disconnect(ushort node) => _links.TryRemove(node, out _);

    /// <summary>Sends a message by itself, from any thread.</summary>
    public void SendAtOnce(Outgoing message) => _links.GetValueOrDefault(message.Node)?.Send((byte)message.Lane, message.Bytes);

    public void Add(in Outgoing message)
    {
        if (!_batches.TryGetValue((message.Node, message.Lane), out List<byte[]>? batch))
        {
            _batches.Add((message.Node, message.Lane), batch = []);
        }

        batch.Add(message.Bytes);
    }

    public void Send()
    {
        foreach (((ushort node, Lane lane), List<byte[]> batch) in _batches)
        {
            if (batch.Count > 0)
            {
                _links.GetValueOrDefault(node)?.Send((byte)lane, [.. batch]);
                batch.Clear();
            }
        }
    }
}
