using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Crdt;
using Marekvs.Cluster.Gossip.AntiEntropy;
using Marekvs.Cluster.Gossip.Ownership;
using Marekvs.Cluster.Gossip.Wire;

namespace Marekvs.Cluster.Gossip.Replication;

/// <summary>
/// Fills a node that joins with an empty disk, where the journals of its peers do not tell all. Each partition comes whole from one
/// holder and goes straight into the store. Meanwhile the streams wait where they began, and nothing is compared.
/// <code>
/// possible --a stream begins behind a hole--> preparing --all have begun--> loading --> catching up --at the ends of the journals--> over
/// </code>
/// It is a head start and no more: comparisons follow as ever, find most partitions the same, and bring what is missing. So whatever
/// goes wrong only ends it early.
/// </summary>
/// <remarks>What streams wrote all over the partitions would lie between the loaded rows, and the store would merge those again and
/// again. Nor could it take them unseen by memory.</remarks>
internal sealed class BulkLoad(
    IReplica replica, PartitionKeeper keeper, ReplicationOptions options, BackgroundReader background, Random random)
{
    /// <summary>Comparisons count their rounds from 0.</summary>
    private const uint FirstRoundMin = 1u << 31;

    private readonly SortedDictionary<ushort, PartitionDownload> _downloads = [];
    private readonly List<byte[]> _flushes = [];
    private Phase _phase = replica is { Start: ReplicaStart.New, Loader: not null } && options.LoadLagBytes > 0 ? Phase.Possible : Phase.Over;
    private ClusterView? _view;
    private ArrivedPieces? _arrived;
    private Batch? _batch;
    private long _begunAt;
    private long? _until;

    private enum Phase
    {
        Possible,
        Preparing,
        Loading,
        CatchingUp,
        Over,
    }

    /// <summary>Whether what streams bring is not taken in now.</summary>
    public bool PausesStreams => _phase is Phase.Preparing or Phase.Loading;

    /// <summary>Whether no comparison may begin now.</summary>
    public bool PausesComparisons => PausesStreams || _phase == Phase.CatchingUp;

    /// <summary>Partitions that it has brought whole.</summary>
    public int Loaded { get; private set; }

    private int? Frontier => _downloads.Values.Min(static download => (int?)download.Next);

    public void Follow(ClusterView view) => _view = view;

    /// <summary>A stream has begun.</summary>
    /// <returns>Whether streams and comparisons pause from now on.</returns>
    public bool Notice(BeginMessage begin, long now)
    {
        if (_phase != Phase.Possible || begin.Floor == Stamp.Zero || !IsWanted())
        {
            return false;
        }

        (_phase, _begunAt) = (Phase.Preparing, now);
        return true;
    }

    /// <summary>What is being asked of a peer, if anything is.</summary>
    public PartitionDownload? DownloadFrom(ushort node) => _downloads.GetValueOrDefault(node);

    public void Take(ushort node, VerdictMessage verdict, long now) => _flushes.AddRange(DownloadFrom(node)?.Take(verdict, now) ?? []);

    /// <summary>The next message for a peer.</summary>
    public byte[]? Say(ushort node, long now) => DownloadFrom(node) is { Next: not null } download ? download.Say(now, Frontier!.Value) : null;

    public void Tick(IReadOnlyList<PeerSession> sessions, long now)
    {
        switch (_phase)
        {
            case Phase.Preparing:
                Prepare(sessions, now);
                break;
            case Phase.Loading:
                Load(sessions, now);
                break;
            case Phase.CatchingUp when now >= _until || sessions.All(session => LagOf(session) <= 0 || session.Receiver.Obstacle is not null):
                _phase = Phase.Over;
                break;
        }

        keeper.IsLoading = _phase == Phase.Loading;
    }

    /// <summary>Clients of a node that serves need the streams, and a node that leaves waits for them.</summary>
    private bool IsWanted() => _view is { Self.State: MemberState.Joining } && !_view.RegionMembers.Any(m => m.State == MemberState.Leaving);

    /// <summary>Peers keep only so much of their journals, and without them everything would be compared once more.</summary>
    private bool MayGoOn(IReadOnlyList<PeerSession> sessions) =>
        IsWanted() && sessions.All(session => LagOf(session) < options.LoadLagBytes);

    private long LagOf(PeerSession session) => session is { IsConnected: true, HasReported: true, Status.End: var end } &&
        replica.Streams.CursorOf(session.Node) is var cursor && cursor.Journal == end.Journal
            ? end.Position - cursor.Position
            : 0;

    /// <summary>A stream that began later than a partition was read would leave a hole there.</summary>
    private void Prepare(IReadOnlyList<PeerSession> sessions, long now)
    {
        if (!MayGoOn(sessions))
        {
            ResumeStreams(sessions, now);
            return;
        }

        // A partition that is found empty has to stay so.
        if (keeper.Lacking is not { } lacking ||
            !sessions.All(static session => session.Receiver.Applies.IsIdle && session.Comparison.Applies.IsIdle))
        {
            return;
        }

        _until ??= now + options.CompareTimeoutMilliseconds;
        ushort[] serving = [.. _view!.Members.Where(m => m is { IsSelf: false, State: MemberState.Active }).Select(m => m.Origin.Node)];
        PeerHoldings[] donors = [.. keeper.Peers.Where(peer => serving.Contains(peer.Node) && peer.Holding is not null &&
            sessions.Any(session => session is { IsConnected: true, Receiver.HasBegun: true } && session.Node == peer.Node))];
        if (donors.Length < serving.Length && now < _until)
        {
            return;
        }

        _arrived = new ArrivedPieces(Math.Min(options.LoadBytesMax, replica.Loader!.BatchBytes));
        foreach (IGrouping<ushort, ushort> share in Share(lacking, donors))
        {
            _downloads[share.Key] = new PartitionDownload(replica, share, _arrived, options, FirstRoundMin + (uint)random.Next(int.MaxValue / 2));
        }

        _phase = Phase.Loading;
    }

    /// <summary>Gives each partition to the holder that has been given the fewest, in this region if possible.</summary>
    private static ILookup<ushort, ushort> Share(PartitionSet partitions, PeerHoldings[] donors)
    {
        Dictionary<ushort, int> given = donors.ToDictionary(static peer => peer.Node, static _ => 0);
        return partitions.Members.Where(partition => donors.Any(peer => peer.Holds(partition))).ToLookup(partition =>
        {
            ushort donor = donors.Where(peer => peer.Holds(partition)).MinBy(peer => (peer.IsInOtherRegion, given[peer.Node]))!.Node;
            given[donor]++;
            return donor;
        });
    }

    private void Load(IReadOnlyList<PeerSession> sessions, long now)
    {
        if (!MayGoOn(sessions))
        {
            _downloads.Clear();
        }

        if (_batch is { Work.IsCompleted: false })
        {
            return;
        }

        if (_batch is { } done)
        {
            _batch = null;
            _arrived!.Release(done.Partitions);
            if (!done.IsJoined)
            {
                // Later pieces of its partitions must not pass for all of them.
                ResumeStreams(sessions, now);
                return;
            }

            Loaded += done.Partitions.Count(static partition => partition.IsComplete);
        }

        if (replica.AwaitsStore)
        {
            // Large keys are joined in memory, and wait there for a checkpoint.
            return;
        }

        if (_arrived!.Take(Frontier) is [_, ..] partitions)
        {
            Batch batch = _batch = new Batch(partitions, [.. _flushes]);
            _flushes.Clear();
            batch.Work = background(() => batch.IsJoined = TryJoin(batch));
        }
        else if (Frontier is null)
        {
            ResumeStreams(sessions, now);
        }
    }

    /// <summary>On another thread.</summary>
    private bool TryJoin(Batch batch) =>
        batch.Flushes.All(flush => replica.Partitions.JoinFlush(flush) == ApplyOutcome.Applied) &&
        replica.Loader!.Load(batch.Partitions.ConvertAll(static partition => partition.ToChunks())) == ApplyOutcome.Applied &&
        batch.Partitions.TrueForAll(one => !one.IsComplete || replica.Partitions.Adopt([one.Partition], one.Theirs));

    /// <summary>Comparisons wait for the streams, or they would list keys for what is on its way; but no longer than the load has taken.
    /// </summary>
    private void ResumeStreams(IReadOnlyList<PeerSession> sessions, long now)
    {
        if (_phase == Phase.Loading)
        {
            _ = background(replica.Loader!.End);
        }

        _downloads.Clear();
        (_phase, _arrived, _until) = (Phase.CatchingUp, null, now + (now - _begunAt));
        foreach (PeerSession session in sessions)
        {
            session.Receiver.Start(now);
        }
    }

    private sealed record Batch(List<ArrivedPieces.Arrived> Partitions, byte[][] Flushes)
    {
        public Task Work { get; set; } = Task.CompletedTask;

        public bool IsJoined { get; set; }
    }
}
