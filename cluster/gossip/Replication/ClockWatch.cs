using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Crdt;
using Marekvs.Cluster.Gossip.Wire;

namespace Marekvs.Cluster.Gossip.Replication;

/// <summary>
/// Compares the clocks that stamps are made with. What a clock far ahead stamps wins over all that others write and is
/// not let in by them; what one far behind stamps is lost against it. Of two clocks nobody can tell which is wrong; but a
/// node that disagrees with more than half of all that are connected, itself among them, must not stamp anything.
/// <code>
/// clock = kind u8 | clock i64 | echo i64 | held i64     all in milliseconds, clocks since 1970
/// </code>
/// The echo is the receiver's clock as the sender last heard it, so long ago; 0 when it never did. What is missing since
/// then was spent on the way: so much is uncertain, and a busy link is not taken for a wrong clock.
/// </summary>
/// <remarks>A node whose clock disagrees with most others can be read but not written: what it has is true whatever
/// the time is, while its stamps would win or lose wrongly. Nobody can tell which of two clocks is wrong, so two nodes
/// never refuse. Readings carry an echo and count only beyond what they may have spent on the way, or a busy link
/// would fence healthy nodes.</remarks>
/// <param name="clock">Reads this node's clock, in milliseconds since 1970.</param>
/// <param name="outbox">Where it puts what it sends.</param>
/// <param name="elapsed">Tells what time it is for the protocols, at this moment; without it, time stands still while
/// they work.</param>
internal sealed class ClockWatch(Func<long> clock, Queue<Outgoing> outbox, Func<long>? elapsed = null) : IPeerProtocol
{
    /// <summary>Clocks that are farther apart disagree. Less harms nobody much, for keys do not expire by the clocks of
    /// others, and a whole cluster whose clocks are some seconds apart must go on writing.</summary>
    public const long SkewMaxMilliseconds = 10_000;

    private const long TellEvery = 2000;

    /// <summary>Covers rounding, and the drift between two readings.</summary>
    private const long ErrorMilliseconds = 2;

    /// <summary>After a standstill of this process, what others said before looks old for a moment.</summary>
    private const long PatienceMilliseconds = 5000;

    private readonly SortedDictionary<ushort, Reading> _peers = [];
    private string? _refusal;
    private bool _hasAgreed;
    private long _disagreesSince = -1;
    private long _tellAt;
    private long _behind;
    private long _tickedAt;
    private volatile (ushort Node, long Offset)[] _offsets = [];

    /// <summary>Receives the round-trip time of each echo.</summary>
    public RoundTripTimes RoundTrips { get; init; } = new();

    /// <summary>Why this node must not write, or null; any thread may read it.</summary>
    public string? Refusal => Volatile.Read(ref _refusal);

    /// <summary>How far the slowest clock of the connected peers is surely behind this node's, in milliseconds; any
    /// thread may read it.</summary>
    public long Behind => Volatile.Read(ref _behind);

    /// <summary>How far the clocks of the connected peers are proven to be ahead of this node's, in milliseconds.</summary>
    public IEnumerable<(ushort Node, long Ahead)> Skews =>
        [.. _peers.Where(peer => peer.Value.IsCertain).Select(peer => (peer.Key, peer.Value.ProvenAhead))];

    /// <summary>See <see cref="IBlindWrites.RaiseToClocks"/>; any thread may call it.</summary>
    public void RaiseToClocks(VersionVector horizon)
    {
        long now = elapsed?.Invoke() ?? _tickedAt;
        foreach ((ushort node, long offset) in _offsets)
        {
            horizon.Raise(new Origin(node, 0), Stamp.FromUnixMilliseconds(now + offset - ErrorMilliseconds));
        }
    }

    public bool Takes(MessageKind kind) => kind == MessageKind.Clock;

    public void Follow(ClusterView view, long now)
    {
        // Who is connected counts, whoever it is.
    }

    public void Connect(ushort node, long now)
    {
        _peers[node] = default;
        Tell(node, Look(now));
    }

    public void Disconnect(ushort node)
    {
        _peers.Remove(node);
        PublishOffsets();
        RoundTrips.Forget(node);
    }

    public void Receive(ushort node, ReadOnlySpan<byte> message, long now)
    {
        var reader = new RecordReader(message);
        reader.ReadByte();
        long theirs = ReadTime(ref reader);
        long echo = ReadTime(ref reader);
        long held = ReadTime(ref reader);
        if (theirs == 0 || reader.Remaining > 0)
        {
            throw new RecordFormatException("invalid clock reading");
        }

        Glance own = Look(now);
        bool isAnswer = echo > 0;
        _peers[node] = new Reading(theirs, own.At, own.Clock, isAnswer ? Math.Max(0, own.Clock - echo - held) : Reading.Unknown);
        PublishOffsets();
        if (isAnswer)
        {
            RoundTrips.Add(node, _peers[node].Uncertain);
        }
        else
        {
            Tell(node, own);
        }

        Judge(now);
    }

    public void Tick(long now)
    {
        _tickedAt = now;
        if (now < _tellAt)
        {
            return;
        }

        _tellAt = now + TellEvery;
        foreach (ushort node in _peers.Keys)
        {
            Tell(node, Look(now));
        }

        Judge(now);
    }

    private static long ReadTime(ref RecordReader reader) =>
        reader.ReadInt64() is >= 0 and var time && time <= Stamp.Latest.UnixMilliseconds
            ? time
            : throw new RecordFormatException("invalid clock reading");

    /// <summary>Reads this node's clock, and when that was. The process may stand still in between.</summary>
    private Glance Look(long now)
    {
        long before = elapsed?.Invoke() ?? now;
        long own = clock();
        long after = elapsed?.Invoke() ?? now;
        return new Glance(own, after, after - before);
    }

    private void Tell(ushort node, Glance own)
    {
        Reading heard = _peers.GetValueOrDefault(node);
        var message = new RecordWriter();
        message.WriteByte((byte)MessageKind.Clock);
        message.WriteInt64(own.Clock);
        message.WriteInt64(heard.Clock);
        message.WriteInt64(heard.Clock == 0 ? 0 : Math.Max(0, own.At - own.Took - heard.HeardAt));
        outbox.Enqueue(new Outgoing(node, Lane.Prompt, message.ToArray()));
    }

    /// <summary>Assumes that readings took no time to arrive, which gives a lower bound for each clock.</summary>
    private void PublishOffsets() =>
        _offsets = [.. _peers.Where(peer => peer.Value.Clock > 0).Select(peer => (peer.Key, peer.Value.Clock - peer.Value.HeardAt))];

    private void Judge(long now)
    {
        Glance own = Look(now);
        Reading[] readings = [.. _peers.Values.Where(reading => reading.IsCertain)];
        long[] wide =
        [
            .. readings.Where(reading => reading.Disagrees(own)).Select(reading => reading.At(own.At) - own.Clock)
                .Order(),
        ];
        Volatile.Write(ref _behind, readings.Select(reading => reading.Behind(own)).Append(0).Max());
        if (2 * wide.Length <= readings.Length + 1)
        {
            _hasAgreed |= wide.Length < readings.Length;
            _disagreesSince = -1;
            Volatile.Write(ref _refusal, null);
            return;
        }

        _disagreesSince = _disagreesSince < 0 ? now : _disagreesSince;
        if (_refusal is null && (!_hasAgreed || now - _disagreesSince >= PatienceMilliseconds))
        {
            long median = wide[wide.Length / 2];
            Volatile.Write(
                ref _refusal,
                $"the clock of this node is {Math.Abs(median) / 1000} s {(median > 0 ? "behind" : "ahead of")} those of most others");
        }
    }

    /// <param name="Clock">What the clock of a peer showed; 0 when it has not said so.</param>
    /// <param name="HeardAt">When that came.</param>
    /// <param name="OwnClock">This node's clock at that time.</param>
    /// <param name="Uncertain">How long it may have been on its way.</param>
    private readonly record struct Reading(long Clock, long HeardAt, long OwnClock, long Uncertain)
    {
        public const long Unknown = long.MaxValue;

        public bool IsCertain => Clock > 0 && Uncertain != Unknown;

        /// <summary>The part of the difference that no delay explains: the sample may have taken any share of the round trip.</summary>
        public long ProvenAhead => Math.Clamp(0, Clock - OwnClock, Clock - OwnClock + Uncertain);

        /// <summary>What it probably shows now: half of the way there and back lay behind it.</summary>
        public long At(long now) => Clock + (Uncertain / 2) + (now - HeardAt);

        /// <summary>Whether it is wide of another, however long it was on its way.</summary>
        public bool Disagrees(Glance own) =>
            Math.Abs(At(own.At) - own.Clock) - (Uncertain / 2) - own.Took > SkewMaxMilliseconds;

        /// <summary>How far it is behind another at least.</summary>
        public long Behind(Glance own) => own.Clock - At(own.At) - (Uncertain / 2) - own.Took;
    }

    /// <param name="Clock">What this node's clock showed.</param>
    /// <param name="At">When that was at the latest.</param>
    /// <param name="Took">How much earlier it may have been.</param>
    private readonly record struct Glance(long Clock, long At, long Took);
}
