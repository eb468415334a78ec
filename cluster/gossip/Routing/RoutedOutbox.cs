using Marekvs.Cluster.Gossip.Wire;

namespace Marekvs.Cluster.Gossip.Routing;

/// <summary>
/// What routing has to say to each peer, in order. It waits here while much waits for the network: a connection that is
/// given more than it holds breaks, and its calls are in doubt. Each client has one call at a time, which bounds it.
/// </summary>
/// <param name="bytesMax">So many bytes may wait for the network before a message is held back.</param>
internal sealed class RoutedOutbox(long bytesMax)
{
    private readonly Dictionary<ushort, Queue<Outgoing>> _peers = [];

    /// <summary>Bytes that wait for a peer already.</summary>
    public Func<ushort, long> Backlog { get; set; } = static _ => 0;

    public void Connect(ushort node) => _peers[node] = new Queue<Outgoing>();

    public void Disconnect(ushort node) => _peers.Remove(node);

    public void Add(Outgoing message) => _peers.GetValueOrDefault(message.Node)?.Enqueue(message);

    /// <summary>Passes on what there is room for.</summary>
    public void MoveTo(Queue<Outgoing> outbox)
    {
        foreach ((ushort node, Queue<Outgoing> messages) in _peers)
        {
            long room = messages.Count == 0 ? 0 : bytesMax - Backlog(node);
            while (room > 0 && messages.TryDequeue(out Outgoing message))
            {
                room -= message.Bytes.Length;
                outbox.Enqueue(message);
            }
        }
    }
}
