using Marekvs.Abstractions.Cluster;
using Marekvs.Storage.Engine;

namespace Marekvs.Cluster.Coordination;

/// <summary>The routing state of a client: its current call, and what it has done at other nodes.</summary>
internal sealed class ClientRouting(IRoutedSession session)
{
    private readonly CallGuard _guard = session.Guard;
    private readonly CallTicket _ticket = session.Ticket;
    private volatile IRoutedCall? _pending;
    private ForwardedBatch? _batch;
    private bool _hasBegun;

    public IRoutedSession Session => session;

    public CallGuard Guard => _guard;

    /// <summary>The step that the call waits for, or null. Any thread may read it.</summary>
    public IRoutedCall? Pending => _pending;

    /// <summary>The role to which that step was addressed, if any.</summary>
    public Destination? Destination { get; private set; }

    /// <summary>Whether the next command was forwarded with an earlier one.</summary>
    public bool IsInBatch => _batch is not null;

    /// <summary>The timestamp at which routing of the call began.</summary>
    public long Since { get; private set; }

    /// <summary>Null until the call is refused.</summary>
    public Refusals? Refusals { get; set; }

    /// <summary>Whether the call is a script that has used an undeclared key of another partition.</summary>
    public bool UsesUndeclaredKeys { get; set; }

    /// <summary>Whether the call has found that a peer does not support a global coordinator.</summary>
    public bool LacksGlobal { get; set; }

    /// <summary>How many batches in a row ended because the client's next command had another partition coordinator.</summary>
    public int CoordinatorChanges { get; set; }

    /// <summary>Whether <see cref="Call.Prepare"/> has been awaited.</summary>
    public bool IsPrepared { get; set; }

    /// <summary>Whether the call is to run on this node. A blocked command still follows its coordinator.</summary>
    public bool IsPinned { get; private set; }

    /// <summary>The value for <c>CallTicket.CanForward</c>. A blocked call would lose its state, such as the ID behind XREAD's <c>$</c>.
    /// </summary>
    public bool CanForward => !IsPinned && !_ticket.IsBlocked;

    /// <summary>What WAIT or WAITAOF has counted at other nodes; null if it asks none.</summary>
    public AcknowledgementCount? Acknowledgements { get; set; }

    /// <summary>The coordinator lock under which the call runs; null if there is none.</summary>
    public ClientLock? Lock { get; set; }

    /// <summary>The client's newest write at each other node; null if there is none.</summary>
    public Dictionary<ushort, RemoteWrite>? Writes { get; set; }

    /// <summary>The replica that serves the client's large collections in each partition. Keeping to it makes reads monotonic.</summary>
    public Dictionary<ushort, ushort> Replicas => field ??= [];

    public void Begin(TimeProvider time)
    {
        if (!_hasBegun)
        {
            (_hasBegun, Since) = (true, time.GetTimestamp());
        }
    }

    public void Pin() => IsPinned = _hasBegun = true;

    /// <summary>The call has its reply, or was given up.</summary>
    public void End()
    {
        if (_hasBegun)
        {
            _guard.Leave();
            (Refusals, Acknowledgements) = (null, null);
            _hasBegun = UsesUndeclaredKeys = LacksGlobal = IsPrepared = IsPinned = false;
        }

        if (Lock is not null && --Lock.Commands == 0)
        {
            Unlock();
        }
    }

    /// <summary>The engine has parked the call. A blocked one keeps no lock, and is routed again when woken.</summary>
    public void Park()
    {
        _guard.Park();
        if (_ticket.IsBlocked)
        {
            Unlock();
        }
    }

    /// <summary>Releases the lock, if any. Later deletes that it covered take another.</summary>
    public void Unlock()
    {
        Lock?.Release();
        Lock = null;
    }

    public Route Await(IRoutedCall step, Destination? destination = null)
    {
        _guard.Leave();
        (Destination, _batch, _pending) = (destination, step as ForwardedBatch ?? _batch, step);
        return Route.Wait;
    }

    /// <summary>Moves to the next command of the completed batch.</summary>
    /// <returns>False if that command has not run; otherwise its reply is <see cref="Pending"/>.</returns>
    public bool TryAdvanceBatch()
    {
        (_pending, Destination) = _batch!.Take();
        _batch = _batch.Count == 0 ? null : _batch;
        return _pending is not null;
    }

    public IRoutedCall TakePending()
    {
        IRoutedCall step = _pending!;
        (_pending, Destination) = (null, step is DividedPop pop ? pop.Destination : Destination);
        return step;
    }
}

/// <summary>What the dispatcher does next with a call.</summary>
internal enum Route
{
    RunHere,

    /// <summary>The call was forwarded or is held back: resume it when <see cref="ClientRouting.Pending"/> completes.</summary>
    Wait,

    /// <summary>The call has its reply.</summary>
    Replied,
}
