using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Crdt;
using Marekvs.Cluster.Gossip.Replication;
using Marekvs.Cluster.Gossip.Wire;

namespace Marekvs.Cluster.Gossip.Reads;

/// <summary>Tells each <see cref="EventListener"/> what happens to keys held here, but for its own writes.</summary>
internal sealed class EventTeller(IKeyCopies copies, ReadOptions options, Queue<Outgoing> outbox, Action wake)
{
    private const int EventBytes = 32;

    private readonly SortedList<ushort, EventInterest> _listeners = [];
    private readonly BestEffortQueue<(KeyEvent Event, ushort Writer)> _events = new(() => options.EventBytesMax);
    private readonly List<(KeyEvent Event, ushort Writer)> _gathered = [];
    private readonly RecordWriter _item = new();

    public BestEffortSender Sender { get; } = new(MessageKind.Events, outbox);

    /// <summary>Events that were not told because too much waited.</summary>
    public long Dropped => _events.Dropped + Sender.Dropped;

    public void Take(ushort node, EventInterest interest)
    {
        _listeners.Remove(node);
        if (interest.Kinds != KeyEventKinds.None)
        {
            _listeners.Add(node, interest);
        }

        copies.ReportEvents(_listeners.Values.Aggregate(KeyEventKinds.None, (all, one) => all | one.Kinds), Add);
    }

    public void Disconnect(ushort node) => Take(node, EventInterest.None);

    /// <summary>Takes the events that are told next.</summary>
    public void Gather()
    {
        for (int left = _events.Count; left > 0 && _events.TryTake(out (KeyEvent Event, ushort Writer) next); left--)
        {
            _gathered.Add(next);
        }
    }

    public void Tell()
    {
        foreach ((KeyEvent happened, ushort writer) in _gathered)
        {
            _item.Clear();
            EventsMessage.WriteItem(_item, happened);
            foreach ((ushort node, EventInterest interest) in _listeners)
            {
                if (node != writer && interest.Covers(happened))
                {
                    Sender.Add(node, _item.Written);
                }
            }
        }

        _gathered.Clear();
        Sender.Flush();
    }

    /// <summary>Called by any thread, while others wait. A write wakes the protocols by its journal entry, and expiry has
    /// none.</summary>
    private void Add(KeyEvent happened, ushort writer)
    {
        int bytes = EventBytes + happened.Key.Name.Length;
        if (!_events.Admit(bytes))
        {
            return;
        }

        _events.Add((happened, writer), bytes);
        if ((happened.Kind & KeyEventKinds.Expiries) != 0)
        {
            wake();
        }
    }
}
