using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Messaging;
using Marekvs.Cluster.Gossip.Replication;
using Marekvs.Cluster.Gossip.Wire;

namespace Marekvs.Cluster.Gossip.Publishing;

/// <summary>
/// Brings what clients publish to the nodes whose clients listen to it: at most once, and in order for one publisher and
/// channel, since it waits in one queue, takes one lane, and is delivered by one thread.
/// <code>
/// node A                                        node B
///   what its clients listen to  ---- Interest --->  whom to send what
///   its clients                 &lt;--- Published ---  what clients publish
/// </code>
/// Interest takes the lane of the messages and not gossip: it arrives in order and within a moment, is as long as it has
/// to be, and a connection that breaks takes with it what was said on it, so it needs no versions. A node that has said
/// nothing yet is sent everything.
/// </summary>
/// <param name="hub">Who listens on this node.</param>
/// <param name="outbox">Receives what to send.</param>
/// <param name="budget">Limits the queue of published messages.</param>
/// <param name="room">The bytes that may still be queued for a peer.</param>
/// <param name="hasWork">Called by any thread when <see cref="Tick"/> has something to do.</param>
internal sealed class Publication(
    MessageHub hub, Queue<Outgoing> outbox, PeerBudget budget, Func<ushort, long> room, Action hasWork) : IPeerProtocol, IMessageRelay
{
    private const long BytesPerTurn = 4 * 1024 * 1024;

    private readonly OwnInterest _own = new(new AnnouncementRounds(outbox, hasWork));
    private readonly Outbound _outbound = new(budget, hasWork);
    private readonly BestEffortSender _sender = new(MessageKind.Published, outbox) { Room = room };
    private readonly SortedDictionary<ushort, PeerInterest> _peers = [];
    private InterestFilter _wanted = InterestFilter.For(0);
    private PeerInterest[] _told = [];
    private bool _mustTellAll;
    private long _received;

    public AnnouncementRounds Rounds => _own.Rounds;

    /// <summary>Whether other nodes send this one key events, as they do in a sharded region. Any thread may call it.</summary>
    public Func<bool> ReceivesKeyEvents { get; init; } = static () => false;

    /// <summary>What INFO and the metrics show.</summary>
    public IEnumerable<ClusterFigure> Figures =>
    [
        new("publish_interest", "Channels and patterns that this node subscribes to on other nodes.", _own.Count),
        new("publish_sent_total", "Pub/sub messages forwarded, counted once per destination node.", _sender.Sent),
        new("publish_received_total", "Pub/sub messages received from other nodes.", _received),
        new("publish_dropped_total", "Pub/sub messages for other nodes dropped because the queue was full.",
            _sender.Dropped + _outbound.Dropped),
    ];

    public void Listen(SubscriptionKind kind, byte[] name, bool isListening)
    {
        _own.Change(kind, name, isListening);
        hasWork();
    }

    public Task WhenAnnounced(SubscriptionKind kind, byte[] name) => _own.WhenAnnounced(kind, name);

    public Task WhenKeyEventsAnnounced()
    {
        if (!ReceivesKeyEvents())
        {
            return Task.CompletedTask;
        }

        Task announced = Rounds.Join();
        hasWork();
        return announced;
    }

    public void Publish(SubscriptionKind kind, ReadOnlySpan<byte> channel, ReadOnlySpan<byte> message) =>
        _outbound.Add(kind, channel, message);

    public int NodesListening(SubscriptionKind kind, ReadOnlySpan<byte> channel)
    {
        PeerInterest[] told = Volatile.Read(ref _told);
        ulong hash = told.Length == 0 ? 0 : ChannelHash.Of(kind, channel);
        int nodes = 0;
        foreach (PeerInterest interest in told)
        {
            nodes += interest.Names(hash) ? 1 : 0;
        }

        return nodes;
    }

    public bool Takes(MessageKind kind) => kind is >= MessageKind.Interest and <= MessageKind.AnnouncedAck;

    public void Follow(ClusterView view, long now) => Rounds.Follow(view);

    public void Connect(ushort node, long now)
    {
        _peers[node] = new PeerInterest();
        _mustTellAll = true;
        Rounds.Connect(node);
        SumUp();
    }

    public void Disconnect(ushort node)
    {
        _peers.Remove(node);
        Rounds.Disconnect(node);
        SumUp();
    }

    public void Receive(ushort node, ReadOnlySpan<byte> message, long now)
    {
        switch ((MessageKind)message[0])
        {
            case MessageKind.Interest:
                _peers[node] = new PeerInterest(InterestMessage.Decode(message));
                SumUp();
                break;
            case MessageKind.MoreInterest:
                Add(_peers[node], InterestMessage.Decode(message));
                break;
            case MessageKind.Announced or MessageKind.AnnouncedAck:
                Rounds.Receive(node, message);
                break;
            default:
                Deliver(message);
                break;
        }
    }

    public void Tick(long now)
    {
        if (_peers.Count > 0 && _own.Next(_mustTellAll, now) is { } interest)
        {
            _mustTellAll = false;
            foreach (ushort node in _peers.Keys)
            {
                outbox.Enqueue(new Outgoing(node, Lane.Prompt, interest));
            }
        }

        Rounds.Tick(now);
        SendPublished();
    }

    private void Add(PeerInterest interest, InterestMessage more)
    {
        if (!interest.IsTold)
        {
            // Said before the peer noticed that the connection is a new one: it says everything next.
            return;
        }

        interest.Add(more);
        if (more.Prefixes.Count > 0)
        {
            SumUp();
            return;
        }

        foreach (ulong hash in more.Hashes)
        {
            _wanted.Add(hash);
        }
    }

    /// <summary>Sums up what any of the peers may want, for those who publish.</summary>
    private void SumUp()
    {
        var filter = InterestFilter.For(0);
        List<byte[]> prefixes = [];
        foreach (PeerInterest interest in _peers.Values)
        {
            interest.AddTo(filter, prefixes);
        }

        _wanted = filter;
        Volatile.Write(ref _told, [.. _peers.Values]);
        _outbound.Want(filter, prefixes);
    }

    private void Deliver(ReadOnlySpan<byte> message)
    {
        var reader = new RecordReader(message[1..]);
        while (reader.Remaining > 0)
        {
            ReadOnlySpan<byte> published = PublishedMessages.Read(
                ref reader, out SubscriptionKind kind, out ReadOnlySpan<byte> channel);
            hub.Deliver(kind, channel, published);
            _received++;
        }
    }

    private void SendPublished()
    {
        long bytes = 0;
        while (bytes < BytesPerTurn && _outbound.TryTake(out PublishedItem item))
        {
            bytes += item.Bytes.Length;
            foreach ((ushort node, PeerInterest interest) in _peers)
            {
                if (interest.MayWant(item.Kind, item.Hash, item.Channel))
                {
                    _sender.Add(node, item.Bytes);
                }
            }
        }

        _sender.Flush();
        if (bytes >= BytesPerTurn)
        {
            hasWork();
        }
    }
}
