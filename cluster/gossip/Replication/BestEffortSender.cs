using Marekvs.Abstractions.Crdt;
using Marekvs.Cluster.Gossip.Wire;

namespace Marekvs.Cluster.Gossip.Replication;

/// <summary>
/// Sends notifications to peers in batches, in order and at most once: pub/sub messages, key events and usage reports. A slow peer loses
/// them, and not its connection, which also carries replication.
/// <code>kind u8 | item ...</code>
/// </summary>
internal sealed class BestEffortSender(MessageKind kind, Queue<Outgoing> outbox)
{
    private readonly SortedList<ushort, Batch> _batches = [];

    /// <summary>The bytes that may still be queued for a peer.</summary>
    public Func<ushort, long> Room { get; set; } = static _ => long.MaxValue;

    /// <summary>A batch of this size is sent without waiting for <see cref="Flush()"/>.</summary>
    public int BatchBytes { get; init; } = 64 * 1024;

    public long Sent { get; private set; }

    public long Dropped { get; private set; }

    public void Add(ushort node, ReadOnlySpan<byte> item)
    {
        if (!_batches.TryGetValue(node, out Batch? batch))
        {
            _batches.Add(node, batch = new Batch(node));
        }

        batch.Room ??= Room(node);
        if (batch.Room < 0)
        {
            Dropped++;
            return;
        }

        if (batch.Message.Length == 0)
        {
            batch.Message.WriteByte((byte)kind);
        }

        batch.Message.WriteBytes(item);
        batch.Room -= item.Length;
        Sent++;
        if (batch.Message.Length >= BatchBytes)
        {
            Send(batch);
        }
    }

    /// <summary>Ends a turn.</summary>
    public void Flush()
    {
        for (int i = 0; i < _batches.Count; i++)
        {
            Batch batch = _batches.GetValueAtIndex(i);
            Send(batch);
            batch.Room = null;
        }
    }

    private void Send(Batch batch)
    {
        if (batch.Message.Length > 0)
        {
            outbox.Enqueue(new Outgoing(batch.Node, Lane.Prompt, batch.Message.ToArray()));
            batch.Message.Clear();
        }
    }

    private sealed class Batch(ushort node)
    {
        public ushort Node => node;

        public RecordWriter Message { get; } = new();

        /// <summary>Read once per turn, and lowered by what the turn adds.</summary>
        public long? Room { get; set; }
    }
}
