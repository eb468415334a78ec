using Marekvs.Abstractions;

namespace Marekvs.Host.Connections;

/// <summary>The running total of the buffers of all clients, and the backpressure that follows from it. Each client reports to it
/// through a <see cref="BufferAccount"/>; <see cref="ClientMemory"/> evicts where backpressure is not enough.</summary>
/// <remarks>Backpressure starts well below <see cref="Limit"/>, so that clients that keep reading are slowed down instead of evicted.
/// The lock is a leaf lock.</remarks>
internal sealed class BufferBudget
{
    private readonly Lock _lock = new();
    private readonly LinkedList<(BufferAccount Account, TaskCompletionSource Turn)> _waiting = new();
    private BufferAccount? _admitted;
    private bool _admitsOldest;
    private volatile int _waitingCount;
    private long _inputBytes;
    private long _spilledInputBytes;
    private long _outputBytes;
    private long _idleBytes;
    private long _transactionBytes;

    // The total with each buffer capped at one share. Small buffers go by it, so that one large buffer does not hold them up.
    private long _cappedBytes;

    public BufferBudget() => LargeRequests = new LargeRequestQueue(() => SoftLimit / 16);

    /// <summary>The heap.</summary>
    public HeapRoom Room { get; set; } = HeapRoom.OfProcess;

    /// <summary>The heap's share of the memory budget. With <c>memory.max</c> alone it is less than the heap's limit.</summary>
    public Func<long> HeapShareBytes { get; set; } = static () => long.MaxValue;

    public LargeRequestQueue LargeRequests { get; }

    public BufferSpill Spill { get; } = new();

    /// <summary>What clients that do not read may hold together.</summary>
    public long Limit => Room.Capacity / 100 * Limits.UnreadOutputPercent;

    /// <summary>The output of other clients above which a read with a large reply waits, and stalled ones are evicted for it.</summary>
    public long OutputBytesMax => Limit / 2;

    /// <summary>The reply buffers that connections keep for reuse. They are not part of the total.</summary>
    public long IdleBytesMax => SoftLimit / 4;

    /// <summary>The part of the output that cannot be evicted. Nobody waits for it, since it may never be read.</summary>
    public long ExemptBytes { get; set; }

    /// <summary>Whether the heap was nearly full at the last check.</summary>
    public bool IsHeapShort { get; set; }

    /// <summary>Whether the heap has had no room for a reply while other clients held buffers. Large reads wait until the next sweep
    /// has evicted the stalled ones.</summary>
    public bool IsReclaimDue { get; set; }

    /// <summary>The most that a client that keeps reading counts towards <see cref="Limit"/>, so that a few large replies evict nobody.
    /// </summary>
    public long Share => Math.Max(1, Limit / 16);

    /// <summary>The input and output buffers of all clients, including spilled ones.</summary>
    public long Bytes => Volatile.Read(ref _inputBytes) + Volatile.Read(ref _outputBytes);

    /// <summary>Whether a client's commands have to wait as soon as its socket is full.</summary>
    public bool IsBacklogFull => IsHeapShort || Bytes > Math.Min(Limits.ReplyBytesAheadOfAllMax, SoftLimit / 4);

    /// <summary>Whether a client may collect a request of more than a few kilobytes.</summary>
    public bool HasRoomForRequest => Volatile.Read(ref _cappedBytes) <= RefusalBytes;

    /// <summary>The commands that wait for memory for their reply.</summary>
    public int WaitingCount => _waitingCount;

    /// <summary>The counterpart of <see cref="Limit"/> that only slows clients down and spills their buffers.</summary>
    private long SoftLimit => Math.Min(Limit, HeapShareBytes() / 100 * Limits.UnreadOutputPercent);

    /// <summary>Above this, what cannot wait is refused.</summary>
    private long RefusalBytes => Limit + (Limit / 2);

    private long ResidentInputBytes => Volatile.Read(ref _inputBytes) - Volatile.Read(ref _spilledInputBytes);

    /// <summary>Whether a client's large request has to join <see cref="LargeRequests"/>.</summary>
    public bool IsInputFullFor(BufferAccount account) => ResidentInputBytes - account.ResidentInputBytes > SoftLimit / 4;

    /// <summary>Whether a client's unfinished request has to wait on disk, because stalled senders have passed <see cref="LargeRequests"/>.
    /// </summary>
    public bool MustSpillRequest(BufferAccount account) => SoftLimit < Limit && ResidentInputBytes - account.ResidentInputBytes > SoftLimit / 2;

    /// <summary>Whether a client's commands that cannot run yet have to wait on disk.</summary>
    public bool MustSpillPipeline(long bytes) => bytes >= LargeRequestQueue.BytesMin && SoftLimit < Limit && ResidentInputBytes > SoftLimit / 8;

    /// <summary>Whether a client's further commands have to wait for its EXEC on disk.</summary>
    /// <param name="ownBytes">Its part of what <see cref="CountTransactions"/> has counted.</param>
    public bool MustSpillTransaction(long ownBytes) => Volatile.Read(ref _transactionBytes) - ownBytes > SoftLimit / 4;

    public SpilledCommands SpillCommands() => new(Spill, Room);

    /// <summary>Whether more output for a client has to wait on disk. The reply that it has just produced is left out.</summary>
    public bool MustSpill(BufferAccount account) =>
        SoftLimit < Limit && Volatile.Read(ref _outputBytes) - Spill.OutputBytes - (account.OutputBytes - account.QueuedBytes) > SoftLimit / 2;

    public void CountCapped(long change) => Interlocked.Add(ref _cappedBytes, change);

    public void CountInput(long change) => Interlocked.Add(ref _inputBytes, change);

    public void CountSpilledInput(long change) => Interlocked.Add(ref _spilledInputBytes, change);

    /// <summary>Counts the queued commands that are in memory. They are not part of <see cref="Bytes"/>.</summary>
    public void CountTransactions(long change) => Interlocked.Add(ref _transactionBytes, change);

    public void CountOutput(long change)
    {
        Interlocked.Add(ref _outputBytes, change);
        if (change < 0)
        {
            AdmitNext();
        }
    }

    /// <returns>Whether the idle buffers are within their share.</returns>
    public bool CountIdle(long change) => Interlocked.Add(ref _idleBytes, change) <= IdleBytesMax;

    /// <summary>Counts a reply before it is allocated. The client's own buffers are left out, so one reply may use all the room that
    /// the heap has.</summary>
    /// <param name="account">Its client.</param>
    /// <param name="bytes">Its size so far.</param>
    /// <param name="canWait">Whether its command can be run again later.</param>
    /// <returns>False if it is refused. What it had reserved is released, so that of two growing replies one completes.</returns>
    public bool TryReserve(BufferAccount account, long bytes, bool canWait)
    {
        bool isLarge = bytes >= HeapRoom.AskFrom;
        long others = Bytes - account.Bytes;
        bool reclaims = isLarge && !account.HasReclaimed && others > Share && !Room.Has(bytes);
        lock (_lock)
        {
            if (reclaims)
            {
                (IsReclaimDue, account.HasReclaimed, _admitsOldest) = (true, true, false);
            }

            bool isGranted = canWait
                ? !reclaims && (_admitted == account || HasRoomFor(account) || (!isLarge && Volatile.Read(ref _cappedBytes) <= OutputBytesMax))
                : !isLarge || (IsReclaimDue ? others <= Limit / 4 : bytes <= Share || others <= RefusalBytes);
            account.SetReply(isGranted ? bytes : 0);
            return isGranted;
        }
    }

    /// <summary>Completes when a client's command may run again. Its reply is then granted, until <see cref="EndTurn"/>.</summary>
    public Task WaitForTurn(BufferAccount account)
    {
        var turn = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        lock (_lock)
        {
            _waiting.AddLast((account, turn));
            _waitingCount = _waiting.Count;
            AdmitNext();
        }

        return turn.Task;
    }

    /// <summary>Lets the next waiting command run, if this client had the turn.</summary>
    public void EndTurn(BufferAccount account)
    {
        if (_admitted == account)
        {
            lock (_lock)
            {
                _admitted = null;
                AdmitNext();
            }
        }
    }

    /// <summary>Ends the wait of a client that is being closed, from any thread.</summary>
    public void CancelWait(BufferAccount account)
    {
        LargeRequests.Leave(account);
        lock (_lock)
        {
            for (var node = _waiting.First; node is not null; node = node.Next)
            {
                if (node.Value.Account == account)
                {
                    EndWait(node);
                    return;
                }
            }
        }
    }

    /// <summary>Gives a waiting command the turn if there is room. The oldest goes every other time, so that none starves. In between
    /// goes the client that is most likely to read, so that it need not wait until thousands that do not have been evicted.</summary>
    public void AdmitNext()
    {
        if (_waitingCount == 0)
        {
            return;
        }

        lock (_lock)
        {
            if (_admitted is null && (_admitsOldest ? _waiting.First : FindLikeliestReader()) is { } next && HasRoomFor(next.Value.Account))
            {
                (_admitted, _admitsOldest) = (next.Value.Account, !_admitsOldest);
                EndWait(next);
            }
        }
    }

    private bool HasRoomFor(BufferAccount account) =>
        !IsReclaimDue && Volatile.Read(ref _outputBytes) - account.OutputBytes - ExemptBytes <= OutputBytesMax;

    /// <summary>The newest among those with the most round trips.</summary>
    private LinkedListNode<(BufferAccount Account, TaskCompletionSource Turn)>? FindLikeliestReader()
    {
        var best = _waiting.Last;
        for (var node = best; node is not null; node = node.Previous)
        {
            best = node.Value.Account.RoundTrips > best!.Value.Account.RoundTrips ? node : best;
        }

        return best;
    }

    private void EndWait(LinkedListNode<(BufferAccount Account, TaskCompletionSource Turn)> node)
    {
        _waiting.Remove(node);
        _waitingCount = _waiting.Count;
        node.Value.Turn.SetResult();
    }
}
