using Marekvs.Abstractions;
using Marekvs.Abstractions.Cluster;
using Microsoft.Extensions.Logging;

namespace Marekvs.Cluster.Coordination;

/// <summary>
/// Ensures that at most one connected node acts as the coordinator of a key, and that it has its predecessor's writes. A state machine
/// without tasks, timers or a clock; DESIGN.md has the algorithm.
/// </summary>
/// <remarks>One thread at a time calls it. Any thread may use <see cref="Holds"/>, <see cref="IsGlobal"/>, <see cref="IsChangingPrefixes"/>
/// and <see cref="Epoch"/>.</remarks>
internal sealed class HandoffProtocol
{
    private readonly IHandoffNode _node;
    private readonly ILogger _logger;
    private readonly PeerPoll _probe;
    private readonly PeerPoll _announcement;
    private readonly PrefixHandoff _prefixes;

    /// <summary>Each is polled with the time until it returns true.</summary>
    private readonly List<Func<long, bool>> _waits = [];

    /// <summary>One for each regional role, and one for each home of the global prefixes.</summary>
    private volatile RoleClaim[] _claims;
    private volatile uint _generation;
    private volatile int _epoch;
    private int _disagreementEpoch = -1;
    private long _probeUntil;

    public HandoffProtocol(IHandoffNode node, ILogger logger)
    {
        (_node, _logger) = (node, logger);
        _probe = new PeerPoll(new ProbeRequest(), node, Tick);
        _announcement = new PeerPoll(new AdoptRequest(), node, Tick);
        _prefixes = new PrefixHandoff(node, Tick, logger);
        _claims = [new(Role.PartitionCoordinator, home: null, node, Tick, logger), new(Role.GlobalCoordinator, home: null, node, Tick, logger)];
        FollowHomes();
    }

    /// <summary>The exclusive roles.</summary>
    public static IReadOnlyList<Role> Roles { get; } = [Role.PartitionCoordinator, Role.GlobalCoordinator, Role.CrossRegionCoordinator];

    /// <summary>Counts the region's switches to the global coordinator and back, so it is odd while there is one. The highest wins.</summary>
    public uint Generation => _generation;

    /// <summary>The placement policy: whether the global coordinator replaces the partition coordinators.</summary>
    public bool IsGlobal => uint.IsOddInteger(_generation) && _node.CanUseGlobal;

    /// <summary>Whether coordinated calls have to wait for <see cref="AwaitPrefixes"/>.</summary>
    public bool IsChangingPrefixes => _prefixes.IsPending;

    /// <summary>Counts changes of placement and policy.</summary>
    public int Epoch => _epoch;

    /// <summary>Whether <see cref="Tick"/> has work to do.</summary>
    public bool IsBusy => _waits.Count > 0 || Array.Exists(_claims, static claim => claim.IsPending) || !IsAnnounced || _prefixes.IsPending;

    private bool HasSwitched => _generation > 0 && _node.CanUseGlobal;

    /// <summary>Whether the region's connected nodes have this node's generation, or a later one.</summary>
    private bool IsAnnounced => !HasSwitched || _announcement.IsComplete;

    public bool Holds(Destination role) => ClaimOf(role)?.Held.Contains(role.Partition) == true;

    /// <summary>Placement or the connected peers may have changed.</summary>
    public void Follow(long now)
    {
        _epoch++;
        Assign(now);
        _node.Reroute();
    }

    /// <summary>Switches the region back to partition coordinators, if this node is its global coordinator.</summary>
    public void EndGlobal(long now)
    {
        if (IsGlobal && Holds(Destination.Global))
        {
            Adopt(_generation + 1, now);
        }
    }

    /// <summary>Routes by other global prefixes, once the connected nodes have them too.</summary>
    public void ChangePrefixes(GlobalPrefixes prefixes, long now)
    {
        if (prefixes.Text != _node.Prefixes.Text)
        {
            _prefixes.Begin(prefixes, now);
            FollowHomes();
            Follow(now);
        }
    }

    public void Tick(long now)
    {
        if (now < _probeUntil)
        {
            _probe.Tick(now);
            if (_probe is { IsComplete: true, IsUnsupported: false })
            {
                Adopt(_generation | 1, now);
            }
        }

        if (HasSwitched)
        {
            _announcement.Tick(now);
        }
        else
        {
            _announcement.Reset();
        }

        // A claim makes peers return blocked calls to their senders, which must know of the global coordinator by then.
        foreach (RoleClaim claim in _claims.Where(claim => claim.Role != Role.GlobalCoordinator || IsAnnounced))
        {
            claim.Tick(now);
        }

        _prefixes.Tick(now);
        _waits.RemoveAll(wait => wait(now));
        if (now >= _probeUntil || _probe.IsUnsupported)
        {
            EndProbe();
        }
    }

    /// <summary>Answers a peer, now or in a later call.</summary>
    public void Receive(HandoffRequest request, Action<HandoffReply> reply, long now)
    {
        if (!_node.Supports(request.Role))
        {
            reply(new HandoffReply(HandoffAnswer.Unsupported));
            return;
        }

        if (_node.Supports(Role.GlobalCoordinator))
        {
            Adopt(request.Generation, now);
        }

        switch (request)
        {
            case ClaimRequest claim:
                Grant(claim, reply, now);
                break;
            case PrefixRequest prefixes when _prefixes.Drain(prefixes) is { } isDrained:
                When(_ => isDrained(), () => reply(new HandoffReply(HandoffAnswer.Yes)), now);
                break;
            case LocateRequest locate:
                reply(new HandoffReply(HandoffAnswer.Yes, _node.CoordinatorOf(new(locate.Role, locate.Partition, locate.Home))));
                break;
            default:
                reply(new HandoffReply(request is PrefixRequest ? HandoffAnswer.No : HandoffAnswer.Yes));
                break;
        }
    }

    /// <summary>Waits until this node holds a role, or placement no longer assigns it here.</summary>
    public void AwaitRole(Destination role, Action<HandoffResult> done, long now)
    {
        if (!IsAssigned(role))
        {
            Assign(now);
        }

        Await(() => Holds(role) || !IsAssigned(role) ? HandoffResult.Done : null, done, now);
    }

    /// <summary>Switches the region to the global coordinator, and waits until all its connected nodes route there.</summary>
    public void AwaitGlobal(Action<HandoffResult> done, long now)
    {
        // A node that had missed a switch back learns of it meanwhile. Its call is then routed again, and asks again.
        uint wanted = _generation | 1;
        _probeUntil = _node.CanUseGlobal && !IsGlobal ? now + Limits.HandoffMillisecondsMax : 0;
        Await(
            () => !_node.CanUseGlobal || _probe.IsUnsupported ? HandoffResult.Unavailable
                : _generation >= wanted && IsAnnounced ? HandoffResult.Done
                : null,
            done, now);
        Tick(now);
    }

    /// <summary>Waits until the region's connected nodes know of the last switch that this node knows of.</summary>
    public void AwaitAnnouncement(Action<HandoffResult> done, long now) => Await(() => IsAnnounced ? HandoffResult.Done : null, done, now);

    /// <summary>Waits until the connected nodes route by this node's global prefixes.</summary>
    public void AwaitPrefixes(Action<HandoffResult> done, long now) => Await(() => _prefixes.IsPending ? null : HandoffResult.Done, done, now);

    /// <summary>Waits until a peer that refused a call names the same coordinator as this node.</summary>
    public void AwaitAgreement(ushort peer, Destination role, Action<HandoffResult> done, long now)
    {
        Ask();

        void Ask()
        {
            if (_disagreementEpoch == _epoch || !_node.PeersOf(role.Role).Contains(peer))
            {
                done(HandoffResult.Unavailable);
                return;
            }

            _node.Send(peer, new LocateRequest(role.Role, role.Partition) { Home = role.Home }, Compare);
        }

        void Compare(HandoffReply reply, long at)
        {
            if (reply.Answer == HandoffAnswer.Unsupported || reply.Coordinator == _node.CoordinatorOf(role))
            {
                done(reply.Answer == HandoffAnswer.Yes ? HandoffResult.Done : HandoffResult.Unavailable);
                return;
            }

            if (at - now >= Limits.CoordinatorDisagreementMillisecondsMax && _disagreementEpoch != _epoch)
            {
                _disagreementEpoch = _epoch;
                _logger.LogWarning("Assuming a network partition: node {Node} disagrees with this node about partition coordinators", peer);
            }

            When(later => later >= at + Limits.HandoffRetryMilliseconds, Ask, at);
        }
    }

    private void Adopt(uint generation, long now)
    {
        if (generation <= _generation)
        {
            return;
        }

        bool wasGlobal = IsGlobal;
        _generation = generation;
        if (IsGlobal && !wasGlobal)
        {
            _logger.LogInformation(
                "A command used keys of several coordinators: all read-modify-write commands now run on one global coordinator");
        }
        else if (wasGlobal && !IsGlobal)
        {
            _logger.LogInformation("The global coordinator was no longer needed: read-modify-write commands run on partition coordinators again");
        }

        EndProbe();
        _announcement.Reset();
        Follow(now);
    }

    private void EndProbe()
    {
        _probeUntil = 0;
        _probe.Reset();
    }

    private RoleClaim? ClaimOf(Destination role)
    {
        foreach (RoleClaim claim in _claims)
        {
            if (claim.Role == role.Role && claim.Home == role.Home)
            {
                return claim;
            }
        }

        return null;
    }

    private bool IsAssigned(Destination role) => ClaimOf(role)?.Assigned.Contains(role.Partition) == true;

    private void FollowHomes() => _claims =
    [
        .. _claims.Where(static claim => claim.Role != Role.CrossRegionCoordinator),
        .. _node.Prefixes.Homes.Select(home =>
            ClaimOf(new(Role.CrossRegionCoordinator, 0, home)) ?? new RoleClaim(Role.CrossRegionCoordinator, home, _node, Tick, _logger)),
    ];

    private void Assign(long now)
    {
        Role unused = IsGlobal ? Role.PartitionCoordinator : Role.GlobalCoordinator;
        foreach (RoleClaim claim in _claims)
        {
            claim.Assign(claim.Role == unused || !_node.Supports(claim.Role) ? PartitionSet.None : AssignedHere(claim.Role, claim.Home), now);
        }

        Tick(now);
    }

    private PartitionSet AssignedHere(Role role, string? home) =>
        role != Role.GlobalCoordinator ? PartitionSet.Where(partition => _node.CoordinatorOf(new(role, partition, home)) == _node.Self)
        : _node.CoordinatorOf(Destination.Global) == _node.Self ? PartitionSet.All
        : PartitionSet.None;

    private void Grant(ClaimRequest claim, Action<HandoffReply> reply, long now)
    {
        if (claim.Partitions.Members.Any(partition => _node.CoordinatorOf(new(claim.Role, partition, claim.Home)) != claim.Claimant))
        {
            reply(new HandoffReply(HandoffAnswer.No, claim.Role == Role.GlobalCoordinator ? _node.CoordinatorOf(Destination.Global) : null));
            return;
        }

        // The provider may not have reported its new placement yet.
        Assign(now);

        // A claimant that has missed a switch must learn of it first, and then discards the grant for a role that no longer exists.
        Func<bool> isDrained = _node.Drain(claim.Partitions);
        When(_ => isDrained() && (!HasSwitched || _announcement.HasAnswered(claim.Claimant)), () => reply(new HandoffReply(HandoffAnswer.Yes)), now);
    }

    private void Await(Func<HandoffResult?> poll, Action<HandoffResult> done, long now)
    {
        HandoffResult? result = null;
        When(at => (result = poll()) is not null || at - now >= Limits.HandoffMillisecondsMax, () => done(result ?? HandoffResult.TimedOut), now);
    }

    private void When(Func<long, bool> condition, Action action, long now)
    {
        if (!TryRun(now))
        {
            _waits.Add(TryRun);
        }

        bool TryRun(long at)
        {
            bool holds = condition(at);
            if (holds)
            {
                action();
            }

            return holds;
        }
    }
}
