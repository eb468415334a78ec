using Marekvs.Abstractions;
using Marekvs.Abstractions.Cluster;
using Microsoft.Extensions.Logging;

namespace Marekvs.Cluster.Coordination;

/// <summary>
/// Ensures that at most one connected node acts as the coordinator of a key, and that it has its predecessor's writes. A state machine
/// without tasks, timers or a clock; DESIGN.md has the algorithm.
/// </summary>
/// <remarks>One thread at a time calls it. Any thread may use <see cref="Holds"/>, <see cref="IsGlobal"/> and <see cref="Epoch"/>.
/// </remarks>
internal sealed class HandoffProtocol
{
    private readonly IHandoffNode _node;
    private readonly ILogger _logger;
    private readonly RoleClaim[] _claims;
    private readonly RegionPoll _probe;
    private readonly RegionPoll _announcement;

    /// <summary>Each is polled with the time until it returns true.</summary>
    private readonly List<Func<long, bool>> _waits = [];
    private volatile bool _isAdopted;
    private volatile int _epoch;
    private int _disagreementEpoch = -1;
    private long _probeUntil;

    public HandoffProtocol(IHandoffNode node, ILogger logger)
    {
        (_node, _logger) = (node, logger);
        _claims = [.. Roles.Select(role => new RoleClaim(role, node, Tick, logger))];
        _probe = new RegionPoll(new ProbeRequest(), node, Tick);
        _announcement = new RegionPoll(new AdoptRequest(), node, Tick);
    }

    /// <summary>The exclusive roles.</summary>
    public static IReadOnlyList<Role> Roles { get; } = [Role.PartitionCoordinator, Role.GlobalCoordinator, Role.CrossRegionCoordinator];

    /// <summary>The placement policy: whether the global coordinator replaces the partition coordinators.</summary>
    public bool IsGlobal => _isAdopted && _node.CanUseGlobal;

    /// <summary>Counts changes of placement and policy.</summary>
    public int Epoch => _epoch;

    /// <summary>Whether <see cref="Tick"/> has work to do.</summary>
    public bool IsBusy => _waits.Count > 0 || Array.Exists(_claims, static claim => claim.IsPending) || (IsGlobal && !_announcement.IsComplete);

    public bool Holds(Destination role) => _claims[(int)role.Role].Held.Contains(role.Partition);

    /// <summary>Placement or the connected peers may have changed.</summary>
    public void Follow(long now)
    {
        _epoch++;
        Assign(now);
        _node.Reroute();
    }

    /// <summary>Switches this node to the global coordinator, permanently.</summary>
    public void Adopt(long now)
    {
        if (!_isAdopted)
        {
            _isAdopted = true;
            _logger.LogInformation(
                "A command used keys of several coordinators: all read-modify-write commands now run on one global coordinator");
            Follow(now);
        }
    }

    public void Tick(long now)
    {
        if (!_isAdopted && now < _probeUntil)
        {
            _probe.Tick(now);
            if (_probe is { IsComplete: true, IsUnsupported: false })
            {
                Adopt(now);
            }
        }

        if (IsGlobal)
        {
            _announcement.Tick(now);
        }
        else
        {
            _announcement.Reset();
        }

        // A claim makes peers return blocked calls to their senders, which must know of the global coordinator by then.
        foreach (Role role in Roles.Where(role => role != Role.GlobalCoordinator || !IsGlobal || _announcement.IsComplete))
        {
            _claims[(int)role].Tick(now);
        }

        _waits.RemoveAll(wait => wait(now));
        if (now >= _probeUntil || _probe.IsUnsupported)
        {
            _probeUntil = 0;
            _probe.Reset();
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

        if (request is AdoptRequest or ClaimRequest { Role: Role.GlobalCoordinator })
        {
            Adopt(now);
        }

        if (request is ClaimRequest claim)
        {
            Grant(claim, reply, now);
            return;
        }

        reply(new HandoffReply(
            HandoffAnswer.Yes, request is LocateRequest locate ? _node.CoordinatorOf(new(locate.Role, locate.Partition)) : null));
    }

    /// <summary>Waits until this node holds a role, or placement no longer assigns it here.</summary>
    public void AwaitRole(Destination role, Action<HandoffResult> done, long now)
    {
        RoleClaim claim = _claims[(int)role.Role];
        if (!claim.Assigned.Contains(role.Partition))
        {
            Assign(now);
        }

        Await(() => Holds(role) || !claim.Assigned.Contains(role.Partition) ? HandoffResult.Done : null, done, now);
    }

    /// <summary>Switches the region to the global coordinator, and waits until all its connected nodes route there.</summary>
    public void AwaitGlobal(Action<HandoffResult> done, long now)
    {
        _probeUntil = _node.CanUseGlobal ? now + Limits.HandoffMillisecondsMax : 0;
        Await(
            () => IsGlobal ? (_announcement.IsComplete ? HandoffResult.Done : null)
                : !_node.CanUseGlobal || _probe.IsUnsupported ? HandoffResult.Unavailable
                : null,
            done, now);
        Tick(now);
    }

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

            _node.Send(peer, new LocateRequest(role.Role, role.Partition), Compare);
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

    private void Assign(long now)
    {
        Role unused = IsGlobal ? Role.PartitionCoordinator : Role.GlobalCoordinator;
        foreach (Role role in Roles)
        {
            _claims[(int)role].Assign(role == unused || !_node.Supports(role) ? PartitionSet.None : AssignedHere(role), now);
        }

        Tick(now);
    }

    private PartitionSet AssignedHere(Role role) =>
        role != Role.GlobalCoordinator ? PartitionSet.Where(partition => _node.CoordinatorOf(new(role, partition)) == _node.Self)
        : _node.CoordinatorOf(Destination.Global) == _node.Self ? PartitionSet.All
        : PartitionSet.None;

    private void Grant(ClaimRequest claim, Action<HandoffReply> reply, long now)
    {
        if (claim.Partitions.Members.Any(partition => _node.CoordinatorOf(new(claim.Role, partition)) != claim.Claimant))
        {
            reply(new HandoffReply(HandoffAnswer.No, claim.Role == Role.GlobalCoordinator ? _node.CoordinatorOf(Destination.Global) : null));
            return;
        }

        // The provider may not have reported its new placement yet.
        Assign(now);

        // A node that has just joined must learn of the global coordinator before it could act as a partition coordinator.
        Func<bool> isDrained = _node.Drain(claim.Partitions);
        When(_ => isDrained() && (!IsGlobal || _announcement.HasAnswered(claim.Claimant)), () => reply(new HandoffReply(HandoffAnswer.Yes)), now);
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
