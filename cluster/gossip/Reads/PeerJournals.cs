using Marekvs.Cluster.Gossip.Replication;
using Marekvs.Cluster.Gossip.Wire;

namespace Marekvs.Cluster.Gossip.Reads;

/// <summary>Waits for writes of peers. A stream that has nothing for this node says only now and then how far it is, so
/// its sender is told that somebody waits.</summary>
internal sealed class PeerJournals(IStreamProgress streams, Queue<Outgoing> outbox, Action wake)
{
    /// <summary>The connected peers, and up to where each was told to hurry.</summary>
    private readonly Dictionary<ushort, long> _hurried = [];

    public void Connect(ushort node) => _hurried[node] = 0;

    public void Disconnect(ushort node) => _hurried.Remove(node);

    /// <summary>Whether a node's journal is taken in up to a position, or cannot be: as in a cut, nobody waits then.
    /// </summary>
    public bool Has(ushort node, long position) =>
        !_hurried.ContainsKey(node) || streams.TakenIn(node) >= position || streams.IsHeldUp(node);

    /// <summary>Whether that holds for all of some writes; those that are missing are asked for.</summary>
    public bool Await(IReadOnlyList<(ushort Node, long Position)> writes)
    {
        bool hasAll = true;
        foreach ((ushort node, long position) in writes)
        {
            if (Has(node, position))
            {
                continue;
            }

            hasAll = false;
            if (_hurried[node] < position)
            {
                _hurried[node] = position;
                outbox.Enqueue(new Outgoing(node, Lane.Prompt, [(byte)MessageKind.Hurry]));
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
