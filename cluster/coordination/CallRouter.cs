using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Commands;
using Marekvs.Storage.Engine;

namespace Marekvs.Cluster.Coordination;

/// <summary>The dispatcher's hook: decides whether a client's call runs here, is forwarded, or waits for a handoff.</summary>
internal sealed class CallRouter : IDisposable
{
    /// <summary>An ordered pipeline takes a round trip per change of coordinator. After this many, one coordinator is cheaper.</summary>
    private const int CoordinatorChangesMax = 8;

    private readonly RoutingContext _context;
    private readonly RoutingRules _rules;
    private readonly PeerExecutor _executor;
    private readonly Coordinators _coordinators;
    private readonly Forwarder _forwarder;
    private readonly Locker _locker;

    /// <summary>Starts routing.</summary>
    /// <param name="executor">Serves the peers.</param>
    /// <param name="coordinators">The roles.</param>
    /// <param name="peersChanged">Called when the connected peers may have changed.</param>
    public CallRouter(PeerExecutor executor, Coordinators coordinators, Action? peersChanged = null)
    {
        (_context, _rules, _executor, _coordinators) = (executor.Context, executor.Context.Rules, executor, coordinators);
        _forwarder = new Forwarder(_context, coordinators);
        _locker = new Locker(_context, coordinators, _forwarder);
        Action follow = coordinators.Follow + peersChanged + (() => HasGap = coordinators.Router.HasGap);
        coordinators.Router.OnOwnersChange(follow);
        follow();
        executor.Open(coordinators);
    }

    public RoutingRules Rules => _rules;

    /// <summary>Whether reads need routing too (<see cref="GapReads"/>). It is a copy, because every command checks it.</summary>
    public bool HasGap { get; private set; }

    /// <summary>Routes a call that has just arrived, or that was blocked here and has been woken.</summary>
    /// <param name="client">The client.</param>
    /// <param name="call">A call for which <see cref="RoutingRules.MayRoute"/> holds, or any while <see cref="HasGap"/> does.</param>
    /// <param name="input">The client's input after the call.</param>
    public Route Begin(ClientRouting client, in Call call, ReadOnlySpan<byte> input = default)
    {
        if (RoutingRules.CountsAcknowledgements(call.Command))
        {
            return CountAcknowledgements(client, call);
        }

        if (RoutingRules.RunsOnEveryNode(call.Command))
        {
            return Broadcast(client, call);
        }

        if (!TryEnterExclusively(client) && Order(client, call, input) == Route.Wait)
        {
            return Route.Wait;
        }

        if (HasGap && GapReads.FindReplica(_coordinators, _rules, client, call) is var (replica, role))
        {
            client.Begin(_context.Time);
            return _forwarder.Send(client, call, replica, role, input);
        }

        if (client.IsPrepared || call.Prepare() is not { } prepared)
        {
            return Route.RunHere;
        }

        client.Begin(_context.Time);
        client.IsPrepared = true;
        return client.Await(PendingCall.After(prepared));
    }

    /// <summary>Routes a call that was rolled back here: it met a large remote collection, or
    /// <see cref="CallGuard.HasEscaped"/>.</summary>
    public Route Redirect(ClientRouting client, in Call call, ReadOnlySpan<byte> input)
    {
        client.Begin(_context.Time);
        if (client.Guard.HasEscaped)
        {
            client.Guard.Leave();
            client.UsesUndeclaredKeys = true;
            return Begin(client, call);
        }

        ushort partition = client.Session.Ticket.ForwardPartition;
        if (client.Refusals?.AreExhausted != true && RoutingRules.CanRunAtReplica(call) && _rules.PartitionsOf(call).Contains(partition) &&
            (!client.Guard.IsEntered || TakesLock(call)) && _forwarder.ReplicaOf(client, partition) is > 0 and var replica)
        {
            return _forwarder.Send(client, call, replica, new Destination(Role.Replica, partition), input);
        }

        client.Pin();
        return Route.RunHere;
    }

    /// <summary>Continues a call whose pending step has completed.</summary>
    /// <param name="client">The client.</param>
    /// <param name="call">The call.</param>
    /// <param name="reply">For <see cref="Route.Replied"/>, the reply of the commands that were forwarded.</param>
    public Route Resume(ClientRouting client, in Call call, out byte[] reply)
    {
        IRoutedCall step = client.TakePending();
        RoutedReply outcome = step.Reply.GetAwaiter().GetResult();
        CallTicket ticket = client.Session.Ticket;
        ticket.ForgetGlances();
        reply = outcome.Bytes;
        if (client.Acknowledgements is { } count)
        {
            count.Take(outcome);
        }
        else if (outcome.End == RoutedEnd.Answered)
        {
            _forwarder.Observe(client, call, step.Node, outcome);
            return Route.Replied;
        }
        else if (outcome.End == RoutedEnd.InDoubt && !call.IsReadOnly)
        {
            reply = RoutingErrors.AsReply(RoutingErrors.InDoubt);
            return Route.Replied;
        }
        else if (client.Destination is { } destination)
        {
            client.Begin(_context.Time);

            // A coordinator may have refused only because one of the two views is behind.
            Task<bool> agreement = destination.Role == Role.Replica || TakesLock(call)
                ? Task.FromResult(destination.Role != Role.Replica)
                : _coordinators.AgreeAsync(step.Node, destination, _rules.ReadSetOf(call));
            return client.Await(PendingCall.After(CountRefusalAsync(client, step.Node, agreement)));
        }

        Route route = Begin(client, call);
        ticket.WaitedMilliseconds = route == Route.RunHere ? _forwarder.MillisecondsWaited(client) : 0;
        return route;
    }

    public void Dispose() => _coordinators.Dispose();

    /// <summary>Whether the call has an exclusive lock, and no change of the global prefixes has moved its keys since.</summary>
    private bool TryEnterExclusively(ClientRouting client)
    {
        if (client.Lock is not { IsExclusive: true } held)
        {
            return false;
        }

        client.Guard.Enter(new CallPartitions { HasUnknown = true });
        if (_coordinators.AreInEffect(held.Prefixes))
        {
            return true;
        }

        client.Guard.Leave();
        client.Unlock();
        return false;
    }

    private Route Order(ClientRouting client, in Call call, ReadOnlySpan<byte> input)
    {
        if (call.Transaction is null)
        {
            return _rules.IsCoordinated(call) ? Coordinate(client, call, _rules.ReadSetOf(call), input)
                : _rules.IsPlainDelete(call) ? _locker.OrderDeletes(client, call, input)
                : Route.RunHere;
        }

        return !_rules.Settings.RoutesDestructive ? Route.RunHere
            : _rules.ReadSetOf(call) is { IsEmpty: false } readSet ? Coordinate(client, call, readSet, input)
            : _locker.OrderDeletes(client, call, input);
    }

    private Route Coordinate(ClientRouting client, in Call call, CallPartitions readSet, ReadOnlySpan<byte> input)
    {
        client.Begin(_context.Time);
        if (_coordinators.IsChangingPrefixes)
        {
            return client.Await(PendingCall.AfterHandoff(_coordinators.WhenPrefixesAgree()));
        }

        if (readSet is { HasSeveralHomes: true, IsDivisible: false })
        {
            return client.Await(PendingCall.Fail(RoutingErrors.SeveralHomes));
        }

        Destination destination = _coordinators.DestinationOf(readSet);
        if (destination.Role == Role.GlobalCoordinator && (readSet.SpansCoordinators || client.UsesUndeclaredKeys))
        {
            _coordinators.KeepGlobal();
        }

        readSet.HasUnknown |= client.UsesUndeclaredKeys || (call.IsScript && destination.Role == Role.GlobalCoordinator);
        client.Guard.Confinement = _coordinators.ConfinementOf(call, destination, readSet);
        if (destination.Role == Role.PartitionCoordinator && readSet.SpansCoordinators)
        {
            // When sharded, the engine takes a distributed lock instead.
            return _coordinators.CanUseGlobal && !client.LacksGlobal ? client.Await(PendingCall.AfterHandoff(SwitchAsync(client))) : Route.RunHere;
        }

        // Clusters without region names keep the placement that they had before regions existed.
        if (client.CoordinatorChanges >= CoordinatorChangesMax && _coordinators is { IsInNamedRegion: true, CanUseGlobal: true, IsGlobal: false })
        {
            client.CoordinatorChanges = 0;
            return client.Await(PendingCall.AfterHandoff(SwitchAsync(client)));
        }

        // A coordinator refuses a call such as LMOVE if it would have to fetch a large collection for it.
        return readSet.IsEmpty || (client.Refusals is not null && TakesLock(call))
            ? Route.RunHere
            : RunAtCoordinator(client, call, destination, readSet, input);
    }

    private bool TakesLock(in Call call) => _context.Keyspace.UsesFences && _rules.TakesLock(call);

    private Route RunAtCoordinator(ClientRouting client, in Call call, Destination destination, in CallPartitions readSet, ReadOnlySpan<byte> input)
    {
        Refusals? refusals = client.Refusals;
        refusals?.Follow(_coordinators.Epoch);
        if (refusals?.AreExhausted != true)
        {
            if (readSet.IsDivisible && (readSet.IsSeveral || readSet.OfGlobalKey is not null) && TryDivide(client, call, readSet) is { } pop)
            {
                return client.Await(pop);
            }

            ushort node = _coordinators.CoordinatorOf(destination);
            if (node == _coordinators.Self)
            {
                return RunAsCoordinator(client, call, destination, readSet);
            }

            node = node == refusals?.Excluded ? _coordinators.CoordinatorOf(destination, except: node) : node;
            if (node != 0 && node != _coordinators.Self)
            {
                return !CanForward(client, call, readSet) ? RunForCoordinator(client, call, node, destination, readSet)
                    : MustLockFirst(client, call, node) ? Route.Wait
                    : _forwarder.Send(client, call, node, destination, input);
            }
        }

        // No coordinator accepts the call, and availability comes first.
        if (!client.Session.Ticket.IsBlocked)
        {
            _coordinators.Router.CountLocal();
        }

        client.Guard.Enter(readSet);
        return Route.RunHere;
    }

    private Route RunAsCoordinator(ClientRouting client, in Call call, Destination role, in CallPartitions readSet) =>
        MustLockFirst(client, call, _coordinators.Self) ? Route.Wait
        : !_coordinators.TryEnter(client.Guard, role, readSet, out Destination missing)
            ? client.Await(PendingCall.AfterHandoff(_coordinators.WhenHeld(missing)))
        : _coordinators.Admit(client.Guard, call) is { } unlocked ? client.Await(PendingCall.After(unlocked))
        : Route.RunHere;

    /// <summary>Starts to lock the keys of other coordinators that a coordinated transaction deletes.</summary>
    private bool MustLockFirst(ClientRouting client, in Call call, ushort runsAt) =>
        call.Transaction is not null && !TakesLock(call) &&
        _locker.LockDeletedKeys(client, call, runsAt, input: default, out _) == Route.Wait;

    private bool CanForward(ClientRouting client, in Call call, in CallPartitions readSet) =>
        call.Transaction is { } transaction
            ? !client.IsPinned && TransactionParts.MayGo(transaction, UsesDistributedLock(readSet))
            : !call.Command.Has(CommandFlags.UsesSessionState);

    private bool UsesDistributedLock(in CallPartitions readSet) =>
        _context.Keyspace.UsesFences && readSet.OfGlobalKey is null;

    /// <summary>Runs a call here that depends on its connection or this node. When sharded, the engine takes a
    /// distributed lock for such a transaction.</summary>
    private Route RunForCoordinator(
        ClientRouting client, in Call call, ushort node, Destination role, in CallPartitions readSet) =>
        call.Transaction is not null && UsesDistributedLock(readSet)
            ? Route.RunHere
            : client.Await(PendingCall.AfterHandoff(LockAsync(client, node, role, readSet, _rules.PartitionsOf(call))));

    private async Task<HandoffResult> LockAsync(
        ClientRouting client, ushort node, Destination role, CallPartitions readSet, CallPartitions partitions)
    {
        HandoffResult result = await _locker.AcquireExclusiveAsync(client, node, role, partitions);
        client.Lock?.Prefixes = readSet.Prefixes;
        if (result == HandoffResult.Unavailable)
        {
            await CountRefusalAsync(client, node, _coordinators.AgreeAsync(node, role, readSet));
        }

        return result;
    }

    private DividedPop? TryDivide(ClientRouting client, in Call call, in CallPartitions readSet)
    {
        List<int> keys = RoutingRules.KeysOf(call);
        var first = PopPart.ReceiverOf(call.Args[keys[0]], _coordinators, _rules);
        foreach (int key in keys)
        {
            if (PopPart.ReceiverOf(call.Args[key], _coordinators, _rules) != first)
            {
                var command = new ManyKeysCommand(call.Command, call.Args, keys, client.Session.Database);
                return new DividedPop(_coordinators, _executor, command, _forwarder.Header(client, readSet, isOrdered: true));
            }
        }

        return null;
    }

    private async Task<HandoffResult> SwitchAsync(ClientRouting client)
    {
        HandoffResult result = await _coordinators.WhenGlobal();
        client.LacksGlobal = result == HandoffResult.Unavailable;
        return result;
    }

    private async Task CountRefusalAsync(ClientRouting client, ushort node, Task<bool> agreement)
    {
        bool agrees = await agreement;
        (client.Refusals ??= new Refusals()).Add(agrees ? (ushort)0 : node, _coordinators.Epoch);
    }

    private Route Broadcast(ClientRouting client, in Call call)
    {
        if (_coordinators.Router.RegionPeers.Count == 0 || client.IsPinned)
        {
            return Route.RunHere;
        }

        client.Begin(_context.Time);
        client.Pin();
        var request = new RoutedCommand(RoutedArguments.Write(call.Args)) { ProtocolVersion = client.Session.ProtocolVersion };
        return client.Await(new EveryNodeCall(_coordinators.Router, _executor, request));
    }

    /// <summary>WAIT and WAITAOF ask each node at which the client has written, and then run here.</summary>
    private Route CountAcknowledgements(ClientRouting client, in Call call)
    {
        if (client.Writes is not { } writes)
        {
            return Route.RunHere;
        }

        client.Begin(_context.Time);
        client.Acknowledgements ??= new AcknowledgementCount(writes) { WaitsHere = call.Command.Name == "WAIT" && _context.Host.HasRedisReplicas };
        return client.Acknowledgements.Next() is not var (node, write)
            ? Route.RunHere
            : client.Await(_coordinators.Router.Send(node, new RoutedCommand(client.Acknowledgements.QuestionFor(call.Args))
            {
                LastWrite = write.Position,
                LastPartition = write.Partition,
                WaitedMilliseconds = _forwarder.MillisecondsWaited(client),
            }));
    }
}
