using Marekvs.Cluster.Gossip.Wire;

namespace Marekvs.Testing;

/// <summary>Carries the nodes' messages with seeded delays, in order on each link.</summary>
internal sealed class SimulatedNetwork(IReadOnlyList<SimulatedNode> nodes, Random random)
{
    private const int DelayMillisecondsMax = 30;

    /// <summary>One queue for each direction of each connection.</summary>
    private readonly SortedDictionary<(ushort From, ushort To), Queue<(long At, byte[] Message)>> _links = [];

    /// <summary>Connects exactly the pairs that the predicate accepts. Messages on a link that goes down are lost.</summary>
    public void Link(Func<SimulatedNode, SimulatedNode, bool> areConnected, long now)
    {
        foreach ((SimulatedNode from, SimulatedNode to) in nodes.SelectMany(from => nodes.Where(to => to != from), static (from, to) => (from, to)))
        {
            if (!areConnected(from, to) && _links.Remove((from.Number, to.Number)))
            {
                from.Protocols.Disconnect(to.Number);
            }
            else if (areConnected(from, to) && _links.TryAdd((from.Number, to.Number), []))
            {
                from.Protocols.Connect(to.Number, now);
            }
        }
    }

    /// <exception cref="ConvergenceException">A node has refused a message.</exception>
    public void Deliver(long now)
    {
        foreach (SimulatedNode node in nodes)
        {
            node.Tick(now);
            while (node.Protocols.Outbox.TryDequeue(out Outgoing sent))
            {
                _links.GetValueOrDefault((node.Number, sent.Node))?.Enqueue((now + random.Next(DelayMillisecondsMax), sent.Bytes));
            }
        }

        foreach (((ushort from, ushort to), Queue<(long At, byte[] Message)> link) in _links)
        {
            while (link.TryPeek(out (long At, byte[] Message) next) && next.At <= now)
            {
                nodes[to - 1].Receive(from, link.Dequeue().Message, now);
            }
        }
    }
}
