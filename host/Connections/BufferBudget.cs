using Marekvs.Abstractions;

namespace Marekvs.Host.Connections;

/// <summary>The memory pool of all clients. Each reports what it holds to its <see cref="BufferAccount"/>, and a buffer
/// grows, waits in an <see cref="AdmissionQueue"/>, or is refused. <see cref="ClientMemory"/> evicts clients where that
/// is not enough.</summary>
/// <remarks>Backpressure starts well below <see cref="Limit"/>, so that clients that keep reading are slowed down
/// instead of evicted. Requests and replies wait apart: otherwise a stalled sender would delay reads, and a client that
/// does not read would delay writes.</remarks>
internal sealed class BufferBudget
{
    // Makes the check and the reservation of a reply atomic. Only the queues' locks are taken under it.
    private readonly Lock _lock = new();
    private long _inputBytes;
    private long _admittedBytes;
    private long _outputBytes;
    private long _idleBytes;
    private long _transactionBytes;

    // The total with each buffer capped at one share. Small buffers go by it, so that one large buffer does not hold them up.
    private long _cappedBytes;

    public BufferBudget()
    {
        Requests = new AdmissionQueue(_ => Volatile.Read(ref _admittedBytes) <= SoftLimit / 16, prefersReaders: false);
        Replies = new AdmissionQueue(HasRoomForReply, prefersReaders: true);
    }

    /// <summary>The heap.</summary>
    public HeapRoom Room { get; set; } = HeapRoom.OfProcess;

    /// <summary>The heap's share of the memory budget. With <c>memory.max</c> alone it is less than the heap's limit.</summary>
    public Func<long> HeapShareBytes { get; set; } = static () => long.MaxValue;

    /// <summary>Large requests and transactions, whose rest stays in the socket meanwhile.</summary>
    public AdmissionQueue Requests { get; }

    /// <summary>Reads whose reply <see cref="TryReserve"/> has refused.</summary>
    public AdmissionQueue Replies { get; }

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

    /// <summary>The input and output buffers of all clients.</summary>
    public long Bytes => Volatile.Read(ref _inputBytes) + Volatile.Read(ref _outputBytes);

    /// <summary>Whether a client's commands have to wait as soon as its socket is full.</summary>
    public bool IsBacklogFull => IsHeapShort || Bytes > Math.Min(Limits.ReplyBytesAheadOfAllMax, SoftLimit / 4);

    /// <summary>Whether a client may collect a request of more than a few kilobytes.</summary>
    public bool HasRoomForRequest => Volatile.Read(ref _cappedBytes) <= RefusalBytes;

    /// <summary>Whether a large transaction may queue another command. Each counts with at most one
    /// <see cref="Share"/>, so only the heap limits a few large ones.</summary>
    public bool HasRoomForTransaction => Volatile.Read(ref _transactionBytes) <= Limit;

    /// <summary>The counterpart of <see cref="Limit"/> that only slows clients down.</summary>
    private long SoftLimit => Math.Min(Limit, HeapShareBytes() / 100 * Limits.UnreadOutputPercent);

    /// <summary>Above this, what cannot wait is refused.</summary>
    private long RefusalBytes => Limit + (Limit / 2);

    /// <summary>Whether a client's large request or transaction has to wait in <see cref="Requests"/>.</summary>
    public bool IsInputFullFor(BufferAccount account) =>
        Volatile.Read(ref _inputBytes) - account.InputBytes +
        Volatile.Read(ref _transactionBytes) - account.TransactionBytes > SoftLimit / 4;

    public void CountCapped(long change) => Interlocked.Add(ref _cappedBytes, change);

    public void CountInput(long change) => Interlocked.Add(ref _inputBytes, change);

    /// <summary>Counts requests that have had their turn and whose commands have not ended.</summary>
    public void CountAdmitted(long change)
    {
        Interlocked.Add(ref _admittedBytes, change);
        if (change < 0)
        {
            Requests.AdmitNext();
        }
    }

    /// <summary>Counts queued commands. They are not part of <see cref="Bytes"/>, and evict nobody.</summary>
    public void CountTransactions(long change) => Interlocked.Add(ref _transactionBytes, change);

    public void CountOutput(long change)
    {
        Interlocked.Add(ref _outputBytes, change);
        if (change < 0)
        {
            Replies.AdmitNext();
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
                (IsReclaimDue, account.HasReclaimed) = (true, true);
            }

            bool fitsAsSmall = !isLarge && Volatile.Read(ref _cappedBytes) <= OutputBytesMax;
            bool isGranted = canWait
                ? !reclaims && (Replies.Holder == account || HasRoomForReply(account) || fitsAsSmall)
                : !isLarge || (IsReclaimDue ? others <= Limit / 4 : bytes <= Share || others <= RefusalBytes);
            account.SetReply(isGranted ? bytes : 0);
            return isGranted;
        }
    }

    private bool HasRoomForReply(BufferAccount account) =>
        !IsReclaimDue && Volatile.Read(ref _outputBytes) - account.OutputBytes - ExemptBytes <= OutputBytesMax;
}
