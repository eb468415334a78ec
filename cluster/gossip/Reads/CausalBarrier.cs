using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Crdt;
using Marekvs.Cluster.Gossip.Replication;
using Marekvs.Cluster.Gossip.Wire;

namespace Marekvs.Cluster.Gossip.Reads;

/// <summary>
/// Waits until this node has applied a peer's writes up to a journal position or a timestamp. A peer that is disconnected, or whose
/// writes cannot be applied, is not waited for.
/// <code>
/// Hurry: kind u8 | optional timestamp u64       the receiver advances its clock to it, and flushes its replication stream
/// </code>
/// </summary>
internal sealed class CausalBarrier(IReplica replica, IStreamProgress streams, RegionPeers peers, Queue<Outgoing> outbox, Action wake)
{
    private const long StalledMilliseconds = 5;

    /// <summary>For each connected peer, the last timestamp requested.</summary>
    private readonly Dictionary<ushort, Stamp> _connected = [];
    private Action? _requested;
    private (Stamp Through, Action Done)? _round;
    private (long Millisecond, long Since) _clock;

    public void Connect(ushort node) => _connected[node] = Stamp.Zero;

    public void Disconnect(ushort node) => _connected.Remove(node);

    public bool Has(ushort node, long position) =>
        !(_connected.ContainsKey(node) || streams.IsExpected(node)) || !streams.IsPending(node, position);

    /// <summary>Whether some writes are applied. Missing ones are requested.</summary>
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

    /// <summary>The same for the writes that a vector covers.</summary>
    public bool Await(VersionVector cut) => cut.Entries.Aggregate(true, (hasAll, write) => Await(write.Key, write.Value) && hasAll);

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

    public void Tick(long now)
    {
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

    public void TakeHurry(ushort node, ref RecordReader reader)
    {
        Observe(reader.Remaining > 0 ? new Stamp(reader.ReadUInt64()) : Stamp.Zero);
        HurryTo(node);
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

    /// <summary>Whether all peers' writes up to a timestamp are applied. Missing ones are requested.</summary>
    public bool AwaitAll(Stamp through) => peers.Writers.Aggregate(true, (hasAll, writer) => Await(writer, through) && hasAll);

    private bool Await(Origin writer, Stamp through)
    {
        if (replica.History.AppliedOf(writer) >= through)
        {
            return true;
        }

        if (!peers.Writers.Contains(writer) || streams.IsHeldUp(writer.Node))
        {
            // An own write with an earlier timestamp may still be running.
            return writer != replica.Origin || through > replica.History.Clock.Last;
        }

        if (_connected[writer.Node] < through)
        {
            _connected[writer.Node] = through;
            var hurry = new RecordWriter(16);
            hurry.WriteByte((byte)MessageKind.Hurry);
            hurry.WriteUInt64(through.Value);
            outbox.Enqueue(new Outgoing(writer.Node, Lane.Prompt, hurry.ToArray()));
        }

        return false;
    }
}
