using Marekvs.Cluster.Gossip.Wire;

namespace Marekvs.Cluster.Gossip.Transport;

/// <summary>
/// Messages of comparisons that have come and let all others go first. They come by the hundred and each may read a
/// partition from disk, while clients wait for the others. They have a lane of their own, so no order between the two is
/// relied on. Peers take turns, for a comparison that makes no progress is begun anew.
/// </summary>
internal sealed class RepairInbox
{
    private readonly List<(ushort Node, Queue<byte[]> Messages)> _turns = [];

    public bool IsEmpty => _turns.Count == 0;

    /// <returns>False for a message that is not to wait.</returns>
    public bool TryAdd(ushort node, byte[] message)
    {
        if (message is not [>= (byte)MessageKind.Roots and <= (byte)MessageKind.Joined, ..])
        {
            return false;
        }

        if (MessagesOf(node) is not { } messages)
        {
            _turns.Add((node, messages = []));
        }

        messages.Enqueue(message);
        return true;
    }

    public (ushort Node, byte[] Message) Take()
    {
        (ushort node, Queue<byte[]> messages) = _turns[0];
        _turns.RemoveAt(0);
        if (messages.Count > 1)
        {
            _turns.Add((node, messages));
        }

        return (node, messages.Dequeue());
    }

    /// <summary>A connection has ended: what was said on it must not be heard on the next.</summary>
    /// <returns>The dropped messages.</returns>
    public List<byte[]> Drop(ushort node)
    {
        List<byte[]> dropped = [.. MessagesOf(node) ?? []];
        _turns.RemoveAll(turn => turn.Node == node);
        return dropped;
    }

    private Queue<byte[]>? MessagesOf(ushort node) => _turns.Find(turn => turn.Node == node).Messages;
}
