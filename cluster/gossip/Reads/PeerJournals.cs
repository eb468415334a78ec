using Marekvs.Cluster.Gossip.Replication;

namespace Marekvs.Cluster.Gossip.Reads;

/// <summary>Waits for writes of peers.</summary>
internal sealed class PeerJournals(IStreamProgress streams, Action wake)
{
    private readonly HashSet<ushort> _connected = [];

    public void Connect(ushort node) => _connected.Add(node);

    public void Disconnect(ushort node) => _connected.Remove(node);

    /// <summary>Whether a node's journal is taken in up to a position, or cannot be: as in a cut, nobody waits then.
    /// </summary>
    public bool Has(ushort node, long position) =>
        !(_connected.Contains(node) || streams.IsExpected(node)) || streams.TakenIn(node) >= position || streams.IsHeldUp(node);

    /// <summary>Whether that holds for all of some writes; those that are missing are asked for.</summary>
    public bool Await(IReadOnlyList<(ushort Node, long Position)> writes)
    {
        bool hasAll = true;
        foreach ((ushort node, long position) in writes)
        {
            if (!Has(node, position))
            {
                hasAll = false;
                streams.AskFor(node, position);
            }
        }

        return hasAll;
    }

    /// <summary>Whether a connected peer has taken in this node's journal up to a position.</summary>
    public bool IsWith(ushort node, long position) => streams.AcknowledgedBy(node) >= position;

    /// <summary>A peer waits for this node's journal.</summary>
    public void HurryTo(ushort node)
    {
        streams.Hurry(node);
        wake();
    }
}
