using Marekvs.Abstractions.Crdt;
using Marekvs.Cluster.Gossip.Wire;

namespace Marekvs.Cluster.Gossip.Replication;

/// <summary>
/// Nodes that a peer has just met, and this one has not yet. The links of a cut come back one after the other, and a client of that
/// peer may have written at such a node and go on here.
/// <code>
/// Met: kind u8 | n u16 x node u16      to a new peer all others, and to all others the new one
/// </code>
/// </summary>
/// <remarks>A node that does not come in time counts as cut off, and is not expected again before it has come.</remarks>
/// <param name="patience">Milliseconds for which a node is expected.</param>
/// <param name="outbox">Receives messages.</param>
internal sealed class ExpectedPeers(long patience, Queue<Outgoing> outbox)
{
    private readonly SortedSet<ushort> _connected = [];
    private readonly Dictionary<ushort, long> _expectedUntil = [];
    private long _now;

    public static byte[] Write(IReadOnlyCollection<ushort> nodes)
    {
        var writer = new RecordWriter(16);
        writer.WriteByte((byte)MessageKind.Met);
        writer.WriteUInt16((ushort)nodes.Count);
        foreach (ushort node in nodes)
        {
            writer.WriteUInt16(node);
        }

        return writer.ToArray();
    }

    public bool Contains(ushort node) => _expectedUntil.TryGetValue(node, out long until) && _now < until;

    public void Connect(ushort node)
    {
        _expectedUntil.Remove(node);
        _connected.Remove(node);
        foreach (ushort other in _connected)
        {
            outbox.Enqueue(new Outgoing(other, Lane.Prompt, Write([node])));
        }

        if (_connected.Count > 0)
        {
            outbox.Enqueue(new Outgoing(node, Lane.Prompt, Write(_connected)));
        }

        _connected.Add(node);
    }

    public void Disconnect(ushort node) => _connected.Remove(node);

    /// <summary>A peer tells whom it has met.</summary>
    public void Take(ref RecordReader reader, long now)
    {
        for (int n = reader.ReadUInt16(); n > 0; n--)
        {
            if (reader.ReadUInt16() is var node && !_connected.Contains(node))
            {
                _expectedUntil.TryAdd(node, now + patience);
            }
        }
    }

    public void Tick(long now) => _now = now;
}
