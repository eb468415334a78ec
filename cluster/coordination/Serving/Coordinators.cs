using System.Collections.Concurrent;
using Marekvs.Abstractions.Cluster;

namespace Marekvs.Cluster.Coordination;

/// <summary>Tells calls who their coordinator is and when this node may act as one. It drives the <see cref="HandoffProtocol"/> with a
/// lock, a timer and the provider's transport.</summary>
internal sealed class Coordinators : IHandoffNode, IDisposable
{
    /// <summary>How often the use of the global coordinator is checked within its idle time.</summary>
    private const int IdleChecks = 20;

    private static readonly TimeSpan TickInterval = TimeSpan.FromMilliseconds(2);

    private readonly RoutingContext _context;
    private readonly RoutingSettings _settings;
    private readonly HandoffProtocol _protocol;
    private readonly ConcurrentDictionary<long, CallGuard> _peerCalls = new();
    private readonly Lock _lock = new();
    private readonly ITimer _timer;
    private readonly ITimer _idleTimer;
    private readonly long _started;
    private long _lastPeerCall;
    private bool _isTimerSet;
    private bool _isDisposed;
    private volatile bool _wasGlobalNeeded;
    private int _idleChecks;

    /// <param name="context">The node.</param>
    /// <param name="router">Placement and transport.</param>
    /// <param name="region">This node's region.</param>
    public Coordinators(RoutingContext context, ICommandRouter router, string region)
    {
        (_context, _settings, Router) = (context, context.Rules.Settings, router);
        (Self, _started) = (context.Keyspace.Origin.Node, context.Time.GetTimestamp());
        IsInNamedRegion = region.Length > 0;
        _protocol = new HandoffProtocol(this, context.Logger);
        Locks = new LockTable(
            context.Time, node => node == Self || router.Peers.Contains(node), () => DrainCalls(PartitionSet.All));
        _timer = context.Time.CreateTimer(_ => Run(Tick), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        TimeSpan interval = _settings.GlobalCoordinatorIdleTime / IdleChecks;
        _idleTimer = context.Time.CreateTimer(_ => Run(EndGlobalIfIdle), null, interval, interval);
    }

    public ushort Self { get; }

    public ICommandRouter Router { get; }

    public LockTable Locks { get; }

    public bool IsInNamedRegion { get; }

    public bool CanUseGlobal => Supports(Role.GlobalCoordinator) && !_context.Keyspace.UsesFences;

    /// <inheritdoc cref="HandoffProtocol.IsGlobal"/>
    public bool IsGlobal => _protocol.IsGlobal;

    /// <inheritdoc cref="HandoffProtocol.Epoch"/>
    public int Epoch => _protocol.Epoch;

    /// <summary>The region's global coordinator; 0 while it has none.</summary>
    public ushort GlobalCoordinator => IsGlobal ? CoordinatorOf(Destination.Global) : (ushort)0;

    /// <inheritdoc cref="HandoffProtocol.IsChangingPrefixes"/>
    public bool IsChangingPrefixes => _protocol.IsChangingPrefixes;

    GlobalPrefixes IHandoffNode.Prefixes { get => _context.Rules.Prefixes; set => _context.Rules.Prefixes = value; }

    private IEnumerable<CallGuard> Guards => _context.Host.Clients.Select(static client => client.Guard).Concat(_peerCalls.Values);

    /// <inheritdoc cref="HandoffProtocol.Follow"/>
    public void Follow() => Run(_protocol.Follow);

    /// <inheritdoc cref="HandoffProtocol.ChangePrefixes"/>
    public void ChangePrefixes(GlobalPrefixes prefixes) => Run(now => _protocol.ChangePrefixes(prefixes, now));

    /// <summary>Whether a call that was routed by some prefixes may start. It must have entered its guard.</summary>
    public bool AreInEffect(GlobalPrefixes? prefixes) => !IsChangingPrefixes && (prefixes is null || prefixes == _context.Rules.Prefixes);

    /// <summary>Keeps the global coordinator, if this node is it, for another idle time.</summary>
    public void KeepGlobal()
    {
        if (!_wasGlobalNeeded)
        {
            _wasGlobalNeeded = true;
        }
    }

    public bool Supports(Role role) => role switch
    {
        Role.GlobalCoordinator => _settings.RoutesDestructive && _settings.AllowsGlobalCoordinator,
        Role.CrossRegionCoordinator => _settings.RoutesDestructive,
        _ => true,
    };

    /// <summary>The role that serializes a call with this read set.</summary>
    public Destination DestinationOf(in CallPartitions readSet) =>
        readSet.OfGlobalKey is { } partition ? new(Role.CrossRegionCoordinator, partition, readSet.Home)
        : IsGlobal ? Destination.Global
        : new(Role.PartitionCoordinator, readSet[0]);

    public ushort CoordinatorOf(Destination destination) => CoordinatorOf(destination, except: 0);

    /// <summary>The coordinator if one node is left out.</summary>
    public ushort CoordinatorOf(Destination destination, ushort except) => destination.Role switch
    {
        Role.CrossRegionCoordinator => Router.CrossRegionCoordinatorOf(destination.Partition, except, destination.Home),
        Role.GlobalCoordinator => Router.SoftOwnerOf(Destination.Global.Partition, except),
        _ => Router.SoftOwnerOf(destination.Partition, except),
    };

    /// <summary>Admits a call to run here as its coordinator.</summary>
    /// <param name="guard">The call's guard, which is entered on success.</param>
    /// <param name="destination">Its role.</param>
    /// <param name="readSet">Its read set.</param>
    /// <param name="missing">On failure, a role that this node does not hold, unless the global prefixes have changed.</param>
    public bool TryEnter(CallGuard guard, Destination destination, in CallPartitions readSet, out Destination missing)
    {
        // At the global coordinator a script may use any key, so every handoff has to wait for it.
        guard.Enter(readSet with { HasUnknown = readSet.HasUnknown || destination.Role == Role.GlobalCoordinator });
        missing = destination;
        for (int i = 1; AreInEffect(readSet.Prefixes) && _protocol.Holds(missing); i++)
        {
            if (!readSet.IsDivisible || i >= readSet.Count)
            {
                return true;
            }

            missing = destination with { Partition = readSet[i] };
        }

        guard.Leave();
        return false;
    }

    /// <summary>Admits a call that has entered its guard, unless its keys are locked.</summary>
    /// <inheritdoc cref="LockTable.Admit"/>
    public Task? Admit(CallGuard guard, in Call call)
    {
        guard.Use(call);
        return Locks.Admit(guard);
    }

    /// <summary>A script outside the global coordinator must keep to its declared partition, if it could be sent there instead.</summary>
    public CallPartitions? ConfinementOf(in Call call, Destination destination, in CallPartitions readSet) =>
        call.IsScript && destination.Role == Role.PartitionCoordinator && !readSet.IsSeveral && CanUseGlobal ? readSet : null;

    /// <summary>Includes a peer's call in handoffs.</summary>
    /// <returns>The ID for <see cref="Remove"/>.</returns>
    public long Add(CallGuard guard)
    {
        long id = Interlocked.Increment(ref _lastPeerCall);
        _peerCalls[id] = guard;
        return id;
    }

    public void Remove(long id) => _peerCalls.TryRemove(id, out _);

    /// <inheritdoc cref="HandoffProtocol.AwaitRole"/>
    public Task<HandoffResult> WhenHeld(Destination role) => Await<HandoffResult>((done, now) => _protocol.AwaitRole(role, done, now));

    /// <inheritdoc cref="HandoffProtocol.AwaitGlobal"/>
    public Task<HandoffResult> WhenGlobal() => Await<HandoffResult>(_protocol.AwaitGlobal);

    /// <inheritdoc cref="HandoffProtocol.AwaitAnnouncement"/>
    public Task<HandoffResult> WhenAnnounced() => Await<HandoffResult>(_protocol.AwaitAnnouncement);

    /// <inheritdoc cref="HandoffProtocol.AwaitPrefixes"/>
    public Task<HandoffResult> WhenPrefixesAgree() => Await<HandoffResult>(_protocol.AwaitPrefixes);

    /// <summary>Waits until a peer that refused a call names the same coordinators for it as this node.</summary>
    /// <returns>False if the call has to do without that peer.</returns>
    public async Task<bool> AgreeAsync(ushort peer, Destination destination, CallPartitions readSet)
    {
        await WhenPrefixesAgree();
        bool isDivided = readSet.IsDivisible && destination.Role != Role.GlobalCoordinator;
        for (int i = 0; i < (isDivided ? readSet.Count : 1); i++)
        {
            Destination role = isDivided ? destination with { Partition = readSet[i] } : destination;
            if (await Await<HandoffResult>((done, now) => _protocol.AwaitAgreement(peer, role, done, now)) != HandoffResult.Done)
            {
                return false;
            }
        }

        return true;
    }

    public Task<HandoffReply> AnswerAsync(HandoffRequest request) => Await<HandoffReply>((reply, now) => _protocol.Receive(request, reply, now));

    /// <summary>Grants or releases a peer's lock. A shared one needs no role: it can only delay calls.</summary>
    public async Task<HandoffResult> AnswerAsync(LockRequest request)
    {
        if (request.Role is { } role)
        {
            return await LockExclusivelyAsync(request.Id, role);
        }

        if (request.Stripes is not null)
        {
            return await Locks.Acquire(request.Id, request.Stripes);
        }

        Locks.Release(request.Id);
        return HandoffResult.Done;
    }

    public IReadOnlyList<ushort> PeersOf(Role role) => role == Role.CrossRegionCoordinator ? Router.Peers : Router.RegionPeers;

    public void Dispose()
    {
        Locks.Dispose();
        lock (_lock)
        {
            _isDisposed = true;
            _timer.Dispose();
            _idleTimer.Dispose();
        }
    }

    void IHandoffNode.Send(ushort peer, HandoffRequest request, ReplyHandler replied)
    {
        RoutedCommand command = HandoffMessages.Write(request with { Generation = _protocol.Generation });
        _context.Host.Queue(new Work(async () =>
        {
            RoutedReply reply = await Router.Send(peer, command).Reply;
            Run(now => replied(HandoffMessages.Read(reply, Router.Peers.Contains(peer)), now));
        }));
    }

    Func<bool> IHandoffNode.Drain(PartitionSet partitions)
    {
        Func<bool> haveEnded = DrainCalls(partitions);
        Func<bool> isUnlocked = Locks.WatchExclusive();
        return () => haveEnded() && isUnlocked();
    }

    void IHandoffNode.Reroute()
    {
        foreach (CallGuard guard in Guards)
        {
            guard.Wake();
        }
    }

    private Func<bool> DrainCalls(PartitionSet partitions)
    {
        Interlocked.MemoryBarrierProcessWide();
        List<Func<bool>> calls = [.. Guards.Select(guard => guard.Watch(partitions)).OfType<Func<bool>>()];
        return () => calls.TrueForAll(static hasEnded => hasEnded());
    }

    private async Task<HandoffResult> LockExclusivelyAsync(LockId id, Destination role)
    {
        // If the requester has missed a switch of the global coordinator, it knows of it before it is refused.
        bool isOutdated = role.Role == (IsGlobal ? Role.PartitionCoordinator : Role.GlobalCoordinator);
        if (await (isOutdated ? WhenAnnounced() : WhenHeld(role)) == HandoffResult.TimedOut)
        {
            return HandoffResult.TimedOut;
        }

        // As for a call, the lock is visible to a handoff before the role is checked.
        HandoffResult result =
            _protocol.Holds(role) ? await Locks.Acquire(id, stripes: null) : HandoffResult.Unavailable;
        if (result == HandoffResult.Done && !_protocol.Holds(role))
        {
            Locks.Release(id);
            return HandoffResult.Unavailable;
        }

        return result;
    }

    private Task<T> Await<T>(Action<Action<T>, long> begin)
    {
        var done = new TaskCompletionSource<T>(TaskCreationOptions.RunContinuationsAsynchronously);
        Run(now => begin(done.SetResult, now));
        return done.Task;
    }

    private void Run(Action<long> step)
    {
        lock (_lock)
        {
            step((long)_context.Time.GetElapsedTime(_started).TotalMilliseconds);
            if (!_isTimerSet && !_isDisposed && _protocol.IsBusy)
            {
                _isTimerSet = _timer.Change(TickInterval, Timeout.InfiniteTimeSpan);
            }
        }
    }

    private void Tick(long now)
    {
        _isTimerSet = false;
        _protocol.Tick(now);
    }

    private void EndGlobalIfIdle(long now)
    {
        _idleChecks = _wasGlobalNeeded || !_protocol.Holds(Destination.Global) ? 0 : _idleChecks + 1;
        _wasGlobalNeeded = false;
        if (_idleChecks >= IdleChecks)
        {
            _protocol.EndGlobal(now);
        }
    }
}
