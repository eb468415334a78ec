using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Messaging;
using Marekvs.Abstractions.Services;
using Marekvs.Cluster.Gossip.Identity;
using Marekvs.Cluster.Gossip.Membership;
using Marekvs.Cluster.Gossip.Transport;
using Microsoft.Extensions.Logging;

namespace Marekvs.Cluster.Gossip;

/// <summary>This node's part in the cluster: membership, placement and what is exchanged with the others.</summary>
internal sealed class GossipCluster : ICluster, IMessageRelay, ICommandRouter, IJournalWitnesses, IClusterMaintenance
{
    private static readonly TimeSpan FarewellWithin = TimeSpan.FromMilliseconds(200);

    private readonly ClusterContext _context;
    private readonly GossipSettings _settings;
    private readonly ClusterIdentity _identity;
    private readonly MembershipDriver _membership;
    private readonly ReplicationDriver _replication;
    private readonly Lock _advancing = new();
    private Action _changed = () => { };
    private int _isAnnounced;
    private int _isLeaving;
    private string? _refusal;
    private string? _writeRefusal;
    private Task? _hostCatchUp;
    private volatile bool _hasJoined;

    /// <exception cref="ClusterException">An address cannot be bound.</exception>
    public GossipCluster(ClusterContext context, GossipSettings settings)
    {
        (_context, _settings) = (context, settings);
        if (settings.Keeps == Keeping.All && !context.Replica.Holdings.Held.Union(context.Replica.Holdings.Discarded).IsAll)
        {
            throw new ClusterException(
                "This data directory has only some of the partitions, but full replication is configured: set MAREKVS_PARTIAL=true " +
                "or auto, or start with an empty directory.");
        }

        var secrets = new ClusterSecrets(settings, context.Time, context.Logger);
        if (settings.IsExposedWithoutSecret)
        {
            context.Logger.LogWarning(
                "Gossip is not authenticated: anyone who reaches {Gossip} can add and remove members. Set MAREKVS_CLUSTER_SECRET", settings.Gossip);
        }

        var file = new IdentityFile(context.Directory, new Complaints(context.Time, context.Logger));

        // A removed node that cannot reach its cluster must not found an empty one.
        IdentityOptions identity = File.Exists(Path.Combine(context.Directory, ClusterContext.ReturningFileName))
            ? settings.Identity with { Founder = settings.Identity.Founder ?? IdentityOptions.NoFounder }
            : settings.Identity;
        _identity = new ClusterIdentity(
            file.Load(settings.ClusterName, context.Replica.Start == ReplicaStart.New),
            identity, file.TrySave, context.Logger);
        _replication = new ReplicationDriver(context, settings, _identity, secrets.Mesh) { OnCaughtUp = Advance };
        _membership = new MembershipDriver(context, settings, _identity, secrets, () => _replication.Keeps) { OnRound = Advance };
        _membership.TellPorts(mesh: _replication.Port);
        _refusal = Reason();
        context.Logger.LogInformation(
            "Gossip on {Address}:{Port}, mesh on port {Mesh}, in cluster {Cluster}, seeds {Seeds}",
            settings.Gossip.Host, _membership.GossipPort, _replication.Port, settings.ClusterName,
            settings.Seeds.Count == 0 ? "none" : string.Join(", ", settings.Seeds));
        _replication.Start();
        _membership.Start();
    }

    public bool IsDistributed => true;

    public string? Id => _identity.Current is { IsDecided: true } own ? own.Id.ToString() : null;

    public ClusterView View => _membership.View;

    public string? Refusal => Volatile.Read(ref _refusal);

    public string? WriteRefusal => Volatile.Read(ref _writeRefusal);

    public IReadOnlyList<ClusterLink> Links => _replication.Links;

    public bool DecidesOnKinds => true;

    public bool Owns(ushort partition) => _context.Replica.Holdings.IsHeld(partition);

    public CopyCount? Copies => _replication.Copies;

    public Stamp StableThrough(ushort partition, Stamp now) => _replication.StableThrough(partition, now);

    public Stamp AbsentKnowThrough => _replication.AbsentKnowThrough;

    public long ClocksBehind => _replication.ClocksBehind;

    public IReadOnlyList<Origin> ConnectedWriters => _replication.ConnectedWriters;

    public IRegionProgress RegionProgress => _replication.RegionProgress;

    public bool IsActive(ushort partition, Origin origin) => _replication.IsActive(partition, origin);

    public void Listen(SubscriptionKind kind, byte[] name, bool isListening) =>
        _replication.Relay.Listen(kind, name, isListening);

    public Task WhenAnnounced(SubscriptionKind kind, byte[] name) => _replication.Relay.WhenAnnounced(kind, name);

    public Task WhenKeyEventsAnnounced() => _replication.Relay.WhenKeyEventsAnnounced();

    public void Publish(SubscriptionKind kind, ReadOnlySpan<byte> channel, ReadOnlySpan<byte> message) =>
        _replication.Relay.Publish(kind, channel, message);

    public int NodesListening(SubscriptionKind kind, ReadOnlySpan<byte> channel) =>
        _replication.Relay.NodesListening(kind, channel);

    public ushort SoftOwnerOf(ushort partition, ushort except = 0) =>
        _replication.Router.SoftOwnerOf(partition, except);

    public ushort CrossRegionCoordinatorOf(ushort partition, ushort except, string? home) =>
        _replication.Router.CrossRegionCoordinatorOf(partition, except, home);

    public IReadOnlyList<ushort> Peers => _replication.Router.Peers;

    public IReadOnlyList<ushort> RegionPeers => _replication.Router.RegionPeers;

    public IRoutedCall Send(ushort node, RoutedCommand command) => _replication.Router.Send(node, command);

    public bool HasGap => _replication.Router.HasGap;

    public ushort CompleteReplicaOf(ushort partition) => _replication.Router.CompleteReplicaOf(partition);

    public void OnOwnersChange(Action changed) => _replication.Router.OnOwnersChange(changed);

    public void CountLocal() => _replication.Router.CountLocal();

    public (int Having, int Synced) Count(long position, ushort? partition) =>
        _replication.Acknowledgements.Count(position, partition);

    public Task WhenGrown() => _replication.Acknowledgements.WhenGrown();

    public IKeyLeases? Leases => _replication.Keeps == Keeping.Part ? _replication.Leases : null;

    public void Announce(int respPort, int httpPort)
    {
        _membership.TellPorts(resp: respPort, http: httpPort);
        Volatile.Write(ref _isAnnounced, 1);
        Advance();
    }

    public void OnChange(Action changed) => _changed = changed;

    public async Task LeaveAsync(CancellationToken cancellation)
    {
        if (Interlocked.Exchange(ref _isLeaving, 1) == 0 && View.Self.State == MemberState.Active)
        {
            _context.Logger.LogInformation("Leaving the cluster: waiting for peers to catch up with this node");
            _membership.Enter(MemberState.Leaving);
        }

        try
        {
            await _replication.DrainAsync(cancellation);
        }
        catch (OperationCanceledException)
        {
            _context.Logger.LogWarning("Not all peers have caught up with this node; its writes remain in the journal");
        }
    }

    public bool IsHandedOver => _replication.IsHandedOver;

    public async Task<string?> RemoveAsync(string node, bool force, CancellationToken cancellation)
    {
        if (Refusal is string refusal)
        {
            return refusal;
        }

        int atRisk = force ? 0 : await _replication.CountPartitionsAtRiskAsync().WaitAsync(cancellation);
        return (force ? null : RegionRemoval.FindObstacle(View, node, _context.Replica.Applied, atRisk)) ??
            _membership.Remove(node, atRisk, _replication.Absent.Keys);
    }

    public async Task<string?> StartRepairAsync(CancellationToken cancellation)
    {
        string? refusal = Refusal;
        await (refusal is null ? _replication.StartRepairAsync().WaitAsync(cancellation) : Task.CompletedTask);
        return refusal;
    }

    public IReadOnlyList<ClusterFigure> ReadFigures()
    {
        ClusterView view = View;
        long now = _context.Time.GetUtcNow().ToUnixTimeMilliseconds();
        KeyValuePair<ushort, Stamp>[] absent =
            [.. _replication.Absent.Where(member => !view.Removed.Contains(member.Key)).OrderBy(member => member.Key)];
        VersionVector applied = _context.Replica.Applied;
        return
        [
            new("bootstrap_percent", "Progress of joining the cluster; 100 once this node serves.", _hasJoined ? 100 : _replication.Join.Percent),
            new("retained_tombstones", "Tombstones and expired keys that are retained for absent members.",
                absent.Length == 0 ? 0 : _context.Replica.TombstoneCount),
            .. absent.Select(member => new ClusterFigure(
                "peer_absent_seconds", "Time since any node was connected to an absent member.",
                Math.Max(0, now - member.Value.UnixMilliseconds) / 1000.0)
            {
                Peer = member.Key,
            }),
            .. absent.Select(member => new ClusterFigure(
                "peer_replicated_timestamp_seconds", "The time up to which this node has the writes of an absent member.",
                RegionRemoval.ReplicatedThrough(applied, member.Key) / 1000.0)
            {
                Peer = member.Key,
            }),
            new("links_unencrypted", "Connections to other nodes without TLS.", Links.Count(link => !link.IsEncrypted)),
            .. Enum.GetValues<MemberState>().Select(state => new ClusterFigure(
                $"members_{state.ToString().ToLowerInvariant()}", $"Members seen as {state}.",
                view.Members.Count(m => m.State == state))),
            new("members_incompatible", "Members with incompatible record kinds; they own no partitions.",
                view.Members.Count(m => !m.IsCompatible)),
            new("record_kinds_held", "Record kinds that are not written yet because some members do not support them.",
                _context.Replica.Kinds.Known.Count(kind => !kind.IsInUse)),
            new("view_number", "Membership views since startup.", view.Number),
            .. view.Members.Where(m => !m.IsSelf && m.State != MemberState.Left).Select(m => new ClusterFigure(
                "peer_silence_seconds", "Time since a peer was last seen.",
                Math.Max(0, now - m.HeardAt) / 1000.0)
            {
                Peer = m.Origin.Node,
            }),
            .. _membership.ReadFigures(),
            .. _replication.Figures.Where(figure => figure.Peer is not { } peer || !view.Removed.Contains(peer)),
            .. _replication.ReadCatchUpFigures(isReady: view.Self.State == MemberState.Active && (Refusal ?? WriteRefusal) is null),
        ];
    }

    public async ValueTask DisposeAsync()
    {
        // Peers learn of the departure one by one, and each then closes its links. Meanwhile the others must get no answers from here.
        await _replication.StopAsync();
        if (_replication.IsDispensable)
        {
            // Told twice, since datagrams may be lost; who misses both sees this node go down.
            _membership.Enter(MemberState.Left);
            await Task.Delay(FarewellWithin, _context.Time);
        }

        await _membership.DisposeAsync();
        await _replication.DisposeAsync();
    }

    /// <summary>Moves on to the next part of this node's life when the time has come. Called by whoever knows that something
    /// has changed, one after the other, so that nobody tells what was true before.</summary>
    private void Advance()
    {
        lock (_advancing)
        {
            bool isSettled = _membership.IsSettled;
            bool isRefusing = !_membership.IsAdmitted || _membership.Refusal is not null;
            _replication.Follow(View, isSettled && !isRefusing, isRefusing);
            bool isCaughtUp = _replication.IsCaughtUp;
            if (isCaughtUp)
            {
                _membership.NoteCaughtUp(_replication.HasSeenAllPartitions);
            }

            bool isJoining = View.Self.State == MemberState.Joining;
            if (isJoining && isSettled && !isRefusing &&
                _replication.ClockError is null && Volatile.Read(ref _isAnnounced) != 0 && isCaughtUp &&
                HasHostCaughtUp())
            {
                _context.Logger.LogInformation("Joined the cluster with {Count} other members", View.Members.Count - 1);
                _membership.Enter(MemberState.Active);
            }

            LookAtClock();
            Volatile.Write(ref _refusal, Reason());
            _changed();
            _hasJoined = View.Self.State != MemberState.Joining;
        }
    }

    /// <summary>What is here may be read whatever the time is; what is written would be stamped with it.</summary>
    private void LookAtClock()
    {
        string? error = _replication.ClockError is string mistake ? "CLUSTERDOWN " + mistake : null;
        if (error is not null && WriteRefusal is null)
        {
            _context.Logger.LogError("Refusing client writes: {Reason}", error);
        }
        else if (error is null && WriteRefusal is not null)
        {
            _context.Logger.LogInformation("The clock agrees with the majority of nodes again: accepting writes");
        }

        Volatile.Write(ref _writeRefusal, error);
    }

    private bool HasHostCaughtUp()
    {
        if (_hostCatchUp is null)
        {
            _hostCatchUp = _context.CatchUp();
            _hostCatchUp.ContinueWith(_ => AdvanceIfJoining(), TaskScheduler.Default);
        }

        return _hostCatchUp.IsCompleted;
    }

    private void AdvanceIfJoining()
    {
        if (View.Self.State == MemberState.Joining)
        {
            Advance();
        }
    }

    private string? Reason() =>
        _membership.Refusal is string refusal ? "CLUSTERDOWN " + refusal
        : View.Self.State == MemberState.Joining && WriteRefusal is string wrong ? wrong
        : View.Self.State == MemberState.Joining ? $"LOADING this node is joining the cluster: {_replication.Join}"
        : null;
}
