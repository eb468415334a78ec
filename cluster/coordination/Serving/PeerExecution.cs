using Marekvs.Abstractions;
using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Messaging;
using Marekvs.Abstractions.Resp;
using Marekvs.Abstractions.Storage;
using Marekvs.Storage.Engine;
using Microsoft.Extensions.Logging;

namespace Marekvs.Cluster.Coordination;

/// <summary>Runs one call of a peer's client, and is its session. The call runs here or is refused; it is never forwarded again.</summary>
internal sealed class PeerExecution : IExecution, IRoutedSession, IThreadPoolWorkItem
{
    private const int NotStopped = -1;

    private readonly RoutingContext _context;
    private readonly PeerCall _call;
    private readonly IExecutionListener _listener;
    private readonly RespWriter _writer = new(capacity: 256);
    private CallPartitions _readSet;
    private volatile int _stop = NotStopped;
    private Task? _heldUntil;
    private volatile Task? _replyTurn;
    private bool _hasBlocked;

    public PeerExecution(RoutingContext context, PeerCall call, IExecutionListener listener)
    {
        (_context, _call, _listener, _readSet) = (context, call, listener, call.Partitions);
        _writer.ProtocolVersion = call.Request.ProtocolVersion;
        _writer.Reserving = ReserveReply;
        Ticket = new CallTicket
        {
            // At a replica this makes cached remote keys include the client's writes.
            IsRouted = call.Destination is { } to && (to.Role != Role.Replica || call.Partitions.IsSeveral),
            CanForward = call.Request.RaisesFence && context.Rules.TakesLock(call.Call),
            MustNotBlock = call.IsFast,
            JournalPosition = call.Request.LastWrite,
            LastPartition = call.Request.LastPartition,
            WaitedMilliseconds = call.Request.WaitedMilliseconds,
        };
        Guard = new CallGuard(Ticket);
    }

    public CallTicket Ticket { get; }

    public CallGuard Guard { get; }

    public IAccessRules? AccessRules => _call.AccessRules;

    /// <summary>Null if the call needs no role.</summary>
    public Coordinators? Coordinators { get; init; }

    /// <summary>Whether the listener syncs the journal, once for several calls.</summary>
    public bool LeavesSync { get; set; }

    public bool IsFast => _call.IsFast;

    public bool IsLongRunning => Ticket.IsLongRunning || _replyTurn is not null;

    /// <summary>No connection has this ID.</summary>
    long ISession.Id => 0;

    bool ISession.InTransaction => _call.Request.IsTransaction;

    int ISession.Database => _call.Database;

    bool ISession.MayReadEveryKey => AccessRules?.ReadsEveryKey != false;

    Subscriptions IPushTarget.Subscriptions => field ??= new();

    int IPushTarget.ProtocolVersion => _writer.ProtocolVersion;

    private Keyspace Keyspace => _context.Keyspace;

    private string Name => _call.Request.IsTransaction ? "EXEC" : _call.Call.Command.Name;

    private bool HasWritten => Ticket.JournalPosition > _call.Request.LastWrite;

    public void Stop(CallStop how)
    {
        _stop = (int)how;
        Ticket.RunAgain();
    }

    public void Execute() => _ = RunAsync();

    void ISession.HoldReply(Task done) => _heldUntil = Work.Both(_heldUntil, done);

    bool IPushTarget.Push(ReadOnlySpan<byte> bytes) => false;

    void IPushTarget.OnSubscriptionsChanged()
    {
    }

    private async Task RunAsync()
    {
        byte[]? reply;
        long id = Coordinators?.Add(Guard) ?? 0;
        try
        {
            reply = await TryReplyAsync() ? _writer.Written.ToArray() : null;
        }
        catch (StorageException failure)
        {
            _context.Logger.LogError(failure, "{Command} forwarded by another node failed: the storage provider failed", Name);
            reply = RoutingErrors.AsReply(RespErrors.StorageFailed);
        }
        catch (IOException) when (Keyspace.HasJournalFailed)
        {
            reply = RoutingErrors.AsReply(RespErrors.SyncFailed);
        }
        catch (OutOfMemoryException)
        {
            reply = RoutingErrors.AsReply(RespErrors.OutOfMemory);
        }
#pragma warning disable CA1031 // Whatever a handler throws, the peer's client needs a reply.
        catch (Exception failure)
        {
            _context.Logger.LogError(failure, "Internal error in {Command} forwarded by another node", Name);
            reply = RoutingErrors.AsReply("ERR the command failed at the node that ran it; see its log"u8);
        }
#pragma warning restore CA1031

        Ticket.EndStream();
        Guard.Leave();
        Coordinators?.Remove(id);
        _listener.Ended(reply, HasWritten ? Ticket.JournalPosition : 0);
    }

    /// <summary>Runs the call, and again whenever its reply has had to wait for memory.</summary>
    private async ValueTask<bool> TryReplyAsync()
    {
        while (true)
        {
            try
            {
                return await TryRunAsync() && await TryCompleteReplyAsync();
            }
            catch (InsufficientMemoryException) when (_replyTurn is { } turn)
            {
                Ticket.EndStream();
                Guard.Leave();
                _writer.Reset(0);
                await turn;
                (_replyTurn, Ticket.WaitedMilliseconds) = (null, _call.Request.WaitedMilliseconds);
            }
        }
    }

    private void ReserveReply(long bytes)
    {
        if (CanRunAgain(_call.Call) && (_replyTurn = _listener.Reserve(bytes)) is not null)
        {
            throw new InsufficientMemoryException("Other replies to the peer leave no room for this one.");
        }
    }

    /// <summary>A call that was blocked would lose its state, such as the ID behind XREAD's <c>$</c>.</summary>
    private bool CanRunAgain(in Call call)
    {
        bool can = !_hasBlocked && !HasWritten;
        for (int i = 0; can && i < call.Count; i++)
        {
            can = call[i].Command.CanRunAgain;
        }

        return can;
    }

    /// <returns>False if the call is refused, and has had no effect.</returns>
    private async ValueTask<bool> TryRunAsync()
    {
        await ((_call.Destination?.Role == Role.CrossRegionCoordinator ? PeerScope.AcrossRegions(Prepare) : Prepare()) ?? Task.CompletedTask);
        while (true)
        {
            HandoffResult admission = Coordinators is null || (Guard.IsEntered && !Ticket.IsBlocked)
                ? HandoffResult.Done
                : await AdmitAsync(Coordinators);
            if (admission == HandoffResult.Unavailable || (_stop == (int)CallStop.Abandon && !Ticket.IsBuilding))
            {
                Ticket.Abandon();
                return false;
            }

            if (FindError(admission) is { IsEmpty: false } error)
            {
                Ticket.Abandon();
                _writer.Error(error);
                return true;
            }

            ExecuteOutcome outcome = Run(_call.Call);
            if (outcome == ExecuteOutcome.Parked)
            {
                if (Ticket.IsBlocked)
                {
                    Block(isFirst: !_hasBlocked);
                    _hasBlocked = true;
                }

                await Ticket.WhenReady();
                if (Ticket.TakesLong)
                {
                    // This may be the protocol thread, or the reader that has loaded the call's key.
                    await Task.Yield();
                    Ticket.MustNotBlock = false;
                }
            }
            else if (Guard.HasEscaped)
            {
                _readSet.HasUnknown = true;
                _writer.Clear();
                Guard.Leave();
            }
            else
            {
                return outcome != ExecuteOutcome.Forward;
            }
        }
    }

    /// <summary>Waits for the call's role and for locks on its keys, and enters the guard.</summary>
    private async ValueTask<HandoffResult> AdmitAsync(Coordinators coordinators)
    {
        Destination addressed = _call.Destination!.Value;
        bool isRegional = addressed.Role == Role.PartitionCoordinator;
        while (true)
        {
            if (coordinators.IsChangingPrefixes && await coordinators.WhenPrefixesAgree() == HandoffResult.TimedOut)
            {
                return HandoffResult.TimedOut;
            }

            // It was routed by other global prefixes. The sender routes it again once both nodes have the same.
            if (!coordinators.AreInEffect(_readSet.Prefixes) || isRegional != (_readSet.OfGlobalKey is null) || _readSet.HasSeveralHomes)
            {
                return HandoffResult.Unavailable;
            }

            if (isRegional && _call.NeedsGlobal)
            {
                coordinators.KeepGlobal();
            }

            Destination role = isRegional && coordinators.IsGlobal ? Destination.Global : addressed;
            bool isForPartition = role.Role == Role.PartitionCoordinator;
            if (isForPartition && _readSet.SpansCoordinators)
            {
                HandoffResult switched = await coordinators.WhenGlobal();
                if (switched == HandoffResult.Done && addressed.Partition == Destination.Global.Partition)
                {
                    continue;
                }

                // Without a global coordinator, a script with undeclared keys stays at the coordinator of its declared ones.
                if (switched != HandoffResult.Unavailable || !_call.Call.IsScript || !_readSet.Contains(addressed.Partition))
                {
                    return switched == HandoffResult.TimedOut ? switched : HandoffResult.Unavailable;
                }
            }
            else if (addressed.Partition != (isForPartition ? _readSet[0] : role.Partition))
            {
                // One of the two nodes has missed a switch of the global coordinator. If it is this one, it learns from the sender's next request.
                return await coordinators.WhenAnnounced() == HandoffResult.TimedOut ? HandoffResult.TimedOut : HandoffResult.Unavailable;
            }

            if (coordinators.TryEnter(Guard, role, _readSet, out Destination missing))
            {
                if (coordinators.Admit(Guard, _call.Call) is { } unlocked)
                {
                    await unlocked;
                    continue;
                }

                Guard.Confinement = coordinators.ConfinementOf(_call.Call, role, _readSet);
                return HandoffResult.Done;
            }

            if (!coordinators.Supports(missing.Role) || coordinators.CoordinatorOf(missing) != coordinators.Self)
            {
                return HandoffResult.Unavailable;
            }

            if (await coordinators.WhenHeld(missing) == HandoffResult.TimedOut)
            {
                return HandoffResult.TimedOut;
            }
        }
    }

    private Task? Prepare() => _call.Call.Prepare();

    private ReadOnlySpan<byte> FindError(HandoffResult admission) =>
        admission == HandoffResult.TimedOut ? RoutingErrors.HandoffTimedOut
        : Ticket.IsBlocked ? (_stop == (int)CallStop.Unblock ? RoutingErrors.Unblocked : default)
        : Ticket.IsBuilding || _call.Call[0].Command.Has(CommandFlags.AllowBusy) ? default
        : _context.Host.BusyError;

    private ExecuteOutcome Run(in Call call) => call.Transaction is { } transaction
        ? Keyspace.Execute(transaction, this, _writer, Ticket)
        : Keyspace.Execute(call.Command, call.Args, this, _writer, Ticket);

    private void Block(bool isFirst)
    {
        Guard.Park();
        if (isFirst && !_call.Request.NeverWaits)
        {
            _listener.Waits();
        }

        if (_call.Request.NeverWaits || _stop == (int)CallStop.TimeOut)
        {
            Ticket.TimeOutNow();
        }
    }

    /// <returns>False for a read whose reply is too large to buffer: the sender fetches the key and streams the reply itself.</returns>
    private async ValueTask<bool> TryCompleteReplyAsync()
    {
        do
        {
            if (_writer.Length > Limits.ForwardedReadBytesMax && _call.Destination?.Role == Role.Replica && _call.Call.IsReadOnly)
            {
                return false;
            }
        }
        while (await Ticket.WritePartAsync(_writer));

        await (_heldUntil ?? Task.CompletedTask);
        if (((Keyspace.SyncBeforeReply && !LeavesSync) || Ticket.RequiresSync) && HasWritten)
        {
            await Keyspace.WhenSynced(Ticket.JournalPosition);
        }

        return true;
    }
}
