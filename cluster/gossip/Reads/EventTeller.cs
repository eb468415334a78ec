using System.Collections.Concurrent;
using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Crdt;
using Marekvs.Cluster.Gossip.Wire;

namespace Marekvs.Cluster.Gossip.Reads;

/// <summary>Tells each <see cref="EventListener"/> what happens to keys held here, but for its own writes. A slow one loses
/// events, as it loses published messages, and not its connection.</summary>
internal sealed class EventTeller(IKeyCopies copies, ReadOptions options, Queue<Outgoing> outbox, Action wake)
{
    private const int EventBytes = 32;
    private const int MessageBytes = 64 * 1024;

    private readonly SortedList<ushort, EventInterest> _listeners = [];
    private readonly ConcurrentQueue<(KeyEvent Event, ushort Writer)> _events = new();
    private readonly List<(KeyEvent Event, ushort Writer)> _gathered = [];
    private readonly RecordWriter _message = new();
    private long _bytes;
    private long _dropped;

    /// <summary>Bytes that wait for a peer already.</summary>
    public Func<ushort, long> Backlog { get; set; } = static _ => 0;

    /// <summary>Events that were not told because too much waited.</summary>
    public long Dropped => Interlocked.Read(ref _dropped);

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
        for (int left = _events.Count; left > 0 && _events.TryDequeue(out (KeyEvent Event, ushort Writer) next); left--)
        {
            Interlocked.Add(ref _bytes, -CostOf(next.Event));
            _gathered.Add(next);
        }
    }

    public void Tell()
    {
        if (_gathered.Count == 0)
        {
            return;
        }

        foreach ((ushort node, EventInterest interest) in _listeners)
        {
            Tell(node, _gathered.Where(one => one.Writer != node && interest.Covers(one.Event)).Select(one => one.Event));
        }

        _gathered.Clear();
    }

    private static int CostOf(in KeyEvent happened) => EventBytes + happened.Key.Name.Length;

    /// <summary>Called by any thread, while others wait. A write wakes the protocols by its journal entry, and expiry has
    /// none.</summary>
    private void Add(KeyEvent happened, ushort writer)
    {
        if (Interlocked.Read(ref _bytes) > options.EventBytesMax)
        {
            Interlocked.Increment(ref _dropped);
            return;
        }

        Interlocked.Add(ref _bytes, CostOf(happened));
        _events.Enqueue((happened, writer));
        if ((happened.Kind & KeyEventKinds.Expiries) != 0)
        {
            wake();
        }
    }

    private void Tell(ushort node, IEnumerable<KeyEvent> events)
    {
        if (Backlog(node) > options.EventBytesMax)
        {
            Interlocked.Add(ref _dropped, events.Count());
            return;
        }

        foreach (KeyEvent happened in events)
        {
            EventsMessage.Add(_message, happened);
            if (_message.Length >= MessageBytes)
            {
                Send(node);
            }
        }

        if (_message.Length > 0)
        {
            Send(node);
        }
    }

    private void Send(ushort node)
    {
        outbox.Enqueue(new Outgoing(node, Lane.Prompt, _message.ToArray()));
        _message.Clear();
    }
}
