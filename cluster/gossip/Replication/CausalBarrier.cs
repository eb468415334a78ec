using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Crdt;
using Marekvs.Cluster.Gossip.Wire;

namespace Marekvs.Cluster.Gossip.Replication;

/// <summary>
/// The one way to wait until this node has applied a peer's writes, up to a journal position or a timestamp. It does not wait for a
/// peer whose writes cannot be applied, nor for one that is neither connected nor <i>expected</i>.
/// <code>
/// Hurry: kind u8 | optional timestamp u64     the receiver advances its clock to it, and flushes its replication stream
/// Met:   kind u8 | n u16 x node u16           to a new peer all others, and to all others the new one
/// </code>
/// </summary>
/// <remarks>The links of a network partition return one after the other, and a peer's client may have written at a node that this one
/// has yet to meet. Such a node is expected for a limited time, and not again before it has connected.</remarks>
internal sealed class CausalBarrier(IReplica replica, IStreamProgress streams, long expectedMilliseconds, Queue<Outgoing> outbox, Action wake)
    : IPeerProtocol
{
    private const long StalledMilliseconds = 5;

    /// <summary>For each connected peer, the last position and timestamp requested.</summary>
    private readonly SortedList<ushort, (long Position, Stamp Through)> _connected = [];
    private readonly Dictionary<ushort, long> _expectedUntil = [];
    private Action? _requested;
    private (Stamp Through, Action Done)? _round;
    private (long Millisecond, long Since) _clock;
    private long _now;

    /// <summary>The counterpart for other regions, which no command waits for.</summary>
    public RegionProgress Regions => field ??= new RegionProgress(replica, streams, RequestClosed, wake);

    public static byte[] WriteMet(ICollection<ushort> nodes)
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

    public bool Takes(MessageKind kind) => kind is MessageKind.Hurry or MessageKind.Met;

    public void Follow(ClusterView view, long now) => Regions.Follow(view);

    public void Connect(ushort node, long now)
    {
        _expectedUntil.Remove(node);
        _connected.Remove(node);
        foreach (ushort other in _connected.Keys)
        {
            Send(other, WriteMet([node]));
        }

        if (_connected.Count > 0)
        {
            Send(node, WriteMet(_connected.Keys));
        }

        _connected.Add(node, default);
    }

    public void Disconnect(ushort node) => _connected.Remove(node);

    public void Receive(ushort node, ReadOnlySpan<byte> message, long now)
    {
        var reader = new RecordReader(message);
        if ((MessageKind)reader.ReadByte() == MessageKind.Met)
        {
            Expect(ref reader, now);
            return;
        }

        if (reader.Remaining > 0)
        {
            Observe(new Stamp(reader.ReadUInt64()));
        }

        HurryTo(node);
    }

    public void Tick(long now)
    {
        _now = now;
        Regions.Tick(now);
        if (_round is var (through, done) && AwaitAll(through))
        {
            _round = null;
            done();
        }

        if (_round is null && Interlocked.Exchange(ref _requested, null) is { } next)
        {
            _round = (NextStamp(now), next);
            AwaitAll(_round.Value.Through);
        }
    }

    /// <summary>Whether a node is not connected, but about to be.</summary>
    public bool IsExpected(ushort node) => _expectedUntil.TryGetValue(node, out long until) && _now < until;

    /// <summary>Whether writes of a connected or expected peer are not applied here.</summary>
    public bool Lacks(ushort node, long position) => (_connected.ContainsKey(node) || IsExpected(node)) && streams.TakenIn(node) < position;

    /// <summary>Whether there is nothing to wait for.</summary>
    public bool Has(ushort node, long position) => !Lacks(node, position) || streams.IsHeldUp(node);

    /// <summary>The same for several peers. Missing writes are requested, since a filtered stream reports its position only in heartbeats.
    /// </summary>
    public bool Await(IEnumerable<(ushort Node, long Position)> writes)
    {
        bool hasAll = true;
        foreach ((ushort node, long position) in writes.Where(write => !Has(write.Node, write.Position)))
        {
            hasAll = false;
            if (_connected.TryGetValue(node, out (long Position, Stamp Through) asked) && asked.Position < position)
            {
                _connected[node] = (position, asked.Through);
                Send(node, [(byte)MessageKind.Hurry]);
            }
        }

        return hasAll;
    }

    /// <summary>The same for the writes that a vector covers.</summary>
    public bool Await(VersionVector cut) => cut.Entries.Aggregate(true, (hasAll, write) => Await(write.Key, write.Value) && hasAll);

    /// <summary>Asks a connected peer of any region, once, to stream its writes up to a timestamp.</summary>
    public void Request(ushort node, Stamp through)
    {
        if (_connected.TryGetValue(node, out (long Position, Stamp Through) asked) && asked.Through < through)
        {
            _connected[node] = (asked.Position, through);
            RequestClosed(node, through);
        }
    }

    /// <summary>Runs an action once all peers' writes up to now are applied. Any thread may call it; concurrent calls share a round.
    /// </summary>
    public void AfterAllWriters(Action done)
    {
        Volatile.Write(ref _requested, done);
        wake();
    }

    /// <summary>A timestamp for peers to close. Stream entries are safe to read only once their millisecond is over, and the hybrid
    /// clock stands still while a peer's is ahead. It is then advanced, more slowly than real time.</summary>
    public Stamp NextStamp(long now)
    {
        Stamp stamp = replica.History.Clock.Tick();
        if (stamp.UnixMilliseconds == _clock.Millisecond && now - _clock.Since >= StalledMilliseconds)
        {
            stamp = replica.History.Clock.Tick(_clock.Millisecond + 1);
        }

        _clock = stamp.UnixMilliseconds == _clock.Millisecond ? _clock : (stamp.UnixMilliseconds, now);
        return stamp;
    }

    /// <summary>Makes this node's next writes later than a peer's timestamp, unless that peer's clock is wrong.</summary>
    public void Observe(Stamp stamp)
    {
        if (stamp > replica.History.Clock.Last && stamp <= replica.LatestAcceptable)
        {
            replica.History.Clock.Observe(stamp);
        }
    }

    /// <summary>Whether a connected peer has applied this node's journal up to a position.</summary>
    public bool IsWith(ushort node, long position) => streams.AcknowledgedBy(node) >= position;

    /// <summary>A peer waits for this node's journal.</summary>
    public void HurryTo(ushort node)
    {
        streams.Hurry(node);
        wake();
    }

    private bool AwaitAll(Stamp through) => streams.ConnectedWriters.Aggregate(true, (hasAll, writer) => Await(writer, through) && hasAll);

    private bool Await(Origin writer, Stamp through)
    {
        if (replica.History.AppliedOf(writer) >= through)
        {
            return true;
        }

        if (!streams.ConnectedWriters.Contains(writer) || streams.IsHeldUp(writer.Node))
        {
            // An own write with an earlier timestamp may still be running.
            return writer != replica.Origin || through > replica.History.Clock.Last;
        }

        Request(writer.Node, through);
        return false;
    }

    private void RequestClosed(ushort node, Stamp through)
    {
        var hurry = new RecordWriter(16);
        hurry.WriteByte((byte)MessageKind.Hurry);
        hurry.WriteUInt64(through.Value);
        Send(node, hurry.ToArray());
    }

    private void Expect(ref RecordReader met, long now)
    {
        for (int n = met.ReadUInt16(); n > 0; n--)
        {
            if (met.ReadUInt16() is var node && !_connected.ContainsKey(node))
            {
                _expectedUntil.TryAdd(node, now + expectedMilliseconds);
            }
        }
    }

    private void Send(ushort node, byte[] message) => outbox.Enqueue(new Outgoing(node, Lane.Prompt, message));
}
