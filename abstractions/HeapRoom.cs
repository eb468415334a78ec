namespace Marekvs.Abstractions;

/// <summary>
/// The room that is left on the heap of .NET. Where none is left, it is not only who asks for much that fails: threads
/// of the runtime do, and the process with them. So whoever is about to take much asks here first, and is refused while
/// the others still have what they need.
/// </summary>
public sealed class HeapRoom
{
    /// <summary>Who takes less at once need not ask.</summary>
    public const int AskFrom = Limits.ScratchBytesKept;

    private const long KeptMax = 256L * 1024 * 1024;

    /// <summary>A collection stops everybody, so the next one waits for something to collect, or this long.</summary>
    private static readonly TimeSpan Rest = TimeSpan.FromSeconds(1);

    private static long _outside;

    private readonly Lock _lock = new();
    private readonly Func<long> _used;
    private readonly Action _collect;
    private readonly TimeProvider _time;
    private long _bytes;
    private long _kept;
    private long _unpaced;
    private long _usedThen;
    private long _collectedAt;

    /// <summary>Watches a heap.</summary>
    /// <param name="bytes">What it may take.</param>
    /// <param name="used">What it takes, garbage included.</param>
    /// <param name="collect">Collects all garbage.</param>
    /// <param name="time">The clock.</param>
    public HeapRoom(long bytes, Func<long> used, Action collect, TimeProvider time)
    {
        ArgumentNullException.ThrowIfNull(time);
        Capacity = bytes;
        _used = used;
        _collect = collect;
        _time = time;
        _collectedAt = time.GetTimestamp();
    }

    /// <summary>The heap of this process.</summary>
    public static HeapRoom OfProcess { get; } = new(
        GC.GetGCMemoryInfo().TotalAvailableMemoryBytes,
        static () => GC.GetTotalMemory(forceFullCollection: false) + Volatile.Read(ref _outside),
        static () => GC.Collect(GC.MaxGeneration, GCCollectionMode.Aggressive, blocking: true, compacting: true),
        TimeProvider.System);

    /// <summary>The size that the heap may reach.</summary>
    public long Capacity
    {
        get => _bytes;
        set => (_bytes, _kept) = (value, Math.Min(value / 8, KeptMax));
    }

    /// <summary>Called by <see cref="Pace"/> with the size of the allocation. It may collect garbage, and must take no lock that its
    /// callers hold.</summary>
    public Action<long>? Pacer { get; set; }

    /// <summary>Called with the missing bytes before a refusal. It may free cached data, and returns whether it has. Its callers hold
    /// any locks, so it must not wait for one without a timeout.</summary>
    public Func<long, bool>? Reclaimer { get; set; }

    /// <summary>Starts a full collection that does not stop other threads.</summary>
    public Action CollectInBackground { get; init; } = static () => GC.Collect(GC.MaxGeneration, GCCollectionMode.Forced, blocking: false);

    /// <summary>What is in use, garbage and <see cref="NoteOutside"/> included.</summary>
    public long Used => _used();

    /// <summary>Whether there is room for what small commands take. They go on where a large one is refused.</summary>
    public bool HasSome => Has(0, _kept / 2);

    /// <summary>To be called before much is taken.</summary>
    /// <param name="bytes">How much.</param>
    /// <exception cref="InsufficientMemoryException">So much would leave too little for others.</exception>
    public void Take(long bytes)
    {
        if (!Has(bytes, _kept))
        {
            throw new InsufficientMemoryException("The heap has no room for what a command needs.");
        }
    }

    /// <summary>Whether there is room for much.</summary>
    /// <param name="bytes">How much.</param>
    public bool Has(long bytes) => Has(bytes, _kept);

    /// <summary>Allocates much at once; its content is undefined.</summary>
    /// <param name="bytes">How much.</param>
    /// <exception cref="InsufficientMemoryException">So much would leave too little for others.</exception>
    /// <exception cref="OutOfMemoryException">There is no room in one piece.</exception>
    public byte[] Allocate(int bytes)
    {
        Take(bytes);
        return Retry(() => GC.AllocateUninitializedArray<byte>(bytes));
    }

    /// <summary>Does something that takes large pieces of the heap, once more if it finds none: .NET may keep what is
    /// free for small objects.</summary>
    /// <typeparam name="T">What it gives.</typeparam>
    /// <param name="action">What to do; nothing comes of it when it fails.</param>
    /// <exception cref="OutOfMemoryException">There is no room.</exception>
    public T Retry<T>(Func<T> action)
    {
        ArgumentNullException.ThrowIfNull(action);
        try
        {
            return action();
        }
        catch (OutOfMemoryException e) when (e is not InsufficientMemoryException)
        {
            _collect();
            return action();
        }
    }

    /// <summary>Data lies outside the heap as well: it takes the same memory.</summary>
    /// <param name="change">By how many bytes it has grown.</param>
    public static void NoteOutside(long change) => Interlocked.Add(ref _outside, change);

    /// <summary>Collects all garbage and gives its memory back to the system, while everybody waits.</summary>
    public void GiveBack() => _collect();

    /// <summary>Much has become garbage: a collection is worth its while.</summary>
    public void NoteGarbage() => Volatile.Write(ref _usedThen, 0);

    /// <summary>Reports an allocation. Every <see cref="AskFrom"/> bytes the caller runs the <see cref="Pacer"/>, so that garbage
    /// cannot pile up faster than it is noticed.</summary>
    /// <param name="bytes">Its approximate size.</param>
    public void Pace(long bytes)
    {
        if (bytes > 0 && Pacer is { } pacer && Interlocked.Add(ref _unpaced, bytes) >= AskFrom)
        {
            Volatile.Write(ref _unpaced, 0);
            pacer(bytes);
        }
    }

    private bool Has(long bytes, long kept)
    {
        Pace(bytes < _bytes ? bytes : 0);
        long most = _bytes - kept - bytes;
        if (_used() <= most)
        {
            return true;
        }

        lock (_lock)
        {
            long used = _used();
            if (used <= most)
            {
                // Whoever was here before has collected.
                return true;
            }

            if (most < 0)
            {
                return false;
            }

            if (used - Volatile.Read(ref _usedThen) >= _kept / 2 || _time.GetElapsedTime(_collectedAt) >= Rest)
            {
                used = Collect();
            }

            // With less to spare the next collection would be due at once.
            most -= kept / 4;
            return used <= most || (Reclaimer?.Invoke(used - most) == true && Collect() <= most);
        }
    }

    /// <returns>What is in use afterwards.</returns>
    private long Collect()
    {
        _collect();
        long used = _used();
        Volatile.Write(ref _usedThen, used);
        _collectedAt = _time.GetTimestamp();
        return used;
    }
}
