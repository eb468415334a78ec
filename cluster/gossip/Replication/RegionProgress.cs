using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Crdt;

namespace Marekvs.Cluster.Gossip.Replication;

/// <summary>
/// Tracks the closed timestamps of the connected nodes in other regions, for stream readers. While entries are held back, it polls those
/// nodes several times per round trip. Their answers then arrive continuously, and an entry is held for little more than half a round trip.
/// </summary>
/// <remarks>A node that is late with an answer is not awaited until it answers in time again. Nor is any node awaited for the time
/// before it connected or recovered, which would hide entries that readers have seen.</remarks>
/// <param name="replica">This node.</param>
/// <param name="streams">The peers' replication streams.</param>
/// <param name="request">Asks a peer to close a timestamp.</param>
/// <param name="wake">Requests a turn of the protocols.</param>
internal sealed class RegionProgress(IReplica replica, IStreamProgress streams, Action<ushort, Stamp> request, Action wake) : IRegionProgress
{
    /// <summary>The time for an answer, beyond the round trip.</summary>
    public const long TimeoutMilliseconds = 1000;

    /// <summary>How long polling continues after the last held entry.</summary>
    public const long PollingMilliseconds = 5000;

    private const long IntervalMillisecondsMin = 10;
    private const long RequestsPerRoundTrip = 4;

    private volatile Peer[] _peers = [];
    private volatile Dictionary<ushort, string> _regions = [];
    private volatile bool _hasHeld;
    private IReadOnlyList<Origin> _writers = [];
    private bool _isWanted;
    private long _heldUntil;
    private long _pollUntil;
    private long _now;

    public bool HasPeers => _peers.Length > 0;

    /// <summary>Whether a reader at this node has recently held an entry back.</summary>
    public bool HoldsEntries => _hasHeld || Volatile.Read(ref _isWanted);

    public bool IsPolling => HoldsEntries || _now < _pollUntil;

    private Stamp Clock => replica.History.Clock.Last;

    public IReadOnlyList<Dot> Read() =>
    [
        .. _peers.Select(peer => new Dot(Stamp.Max(peer.AwaitedAfter, replica.History.AppliedOf(peer.Origin)), peer.Origin))
            .Where(static progress => progress.Stamp != Stamp.Latest),
    ];

    public bool AreInOneRegion(ushort one, ushort other) =>
        _regions is var regions && regions.TryGetValue(one, out string? region) && region == regions.GetValueOrDefault(other);

    public void Poll()
    {
        if (!Interlocked.Exchange(ref _isWanted, true) && !_hasHeld)
        {
            wake();
        }
    }

    /// <summary>Polls for a reader at another node of the region, which caches a stream from here.</summary>
    public void PollForPeer(long now) => _pollUntil = now + PollingMilliseconds;

    public void Follow(ClusterView view) => _regions = view.Members.ToDictionary(static member => member.Origin.Node, static member => member.Region);

    public void Tick(long now)
    {
        if (!ReferenceEquals(_writers, streams.WritersInOtherRegions))
        {
            _writers = streams.WritersInOtherRegions;
            _peers = [.. _writers.Select(writer => Array.Find(_peers, peer => peer.Origin == writer) ?? new Peer(writer) { AwaitedAfter = Clock })];
        }

        _heldUntil = Interlocked.Exchange(ref _isWanted, false) ? now + PollingMilliseconds : _heldUntil;
        (_hasHeld, _now) = (now < _heldUntil, now);
        foreach (Peer peer in _peers)
        {
            Advance(peer, now);
        }
    }

    private void Advance(Peer peer, long now)
    {
        if (!IsPolling && peer.Requests.Count == 0 && peer.AwaitedAfter != Stamp.Latest)
        {
            return;
        }

        long roundTrip = streams.RoundTripTo(peer.Origin.Node);
        while (peer.Requests.TryPeek(out (Stamp Stamp, long At) oldest) && now - oldest.At >= roundTrip + TimeoutMilliseconds)
        {
            peer.Due = peer.Requests.Dequeue().Stamp;
        }

        bool isLate = replica.History.AppliedOf(peer.Origin) < peer.Due;
        peer.AwaitedAfter = isLate ? Stamp.Latest : Stamp.Min(peer.AwaitedAfter, Clock);

        // Without further requests, a node that is far behind would seem to recover, and stall readers again.
        if ((IsPolling || isLate) && now >= peer.RequestAt)
        {
            Stamp stamp = streams.Barrier.NextStamp(now);
            peer.RequestAt = now + Math.Max(IntervalMillisecondsMin, roundTrip / RequestsPerRoundTrip);
            peer.Requests.Enqueue((stamp, now));
            request(peer.Origin.Node, stamp);
        }
    }

    private sealed class Peer(Origin origin)
    {
        private ulong _awaitedAfter;

        public Origin Origin => origin;

        /// <summary>Its writes up to here are not awaited; <see cref="Stamp.Latest"/> while it is late.</summary>
        public Stamp AwaitedAfter
        {
            get => new(Volatile.Read(ref _awaitedAfter));
            set => Volatile.Write(ref _awaitedAfter, value.Value);
        }

        /// <summary>The requests whose time is not up yet.</summary>
        public Queue<(Stamp Stamp, long At)> Requests { get; } = new();

        /// <summary>The timestamp that it should have closed by now.</summary>
        public Stamp Due { get; set; }

        public long RequestAt { get; set; }
    }
}
