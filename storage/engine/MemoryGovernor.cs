namespace Marekvs.Storage.Engine;

/// <summary>
/// Keeps the resident set size (RSS) of the process under a target. Threads that allocate call <see cref="Check"/>. Near the target it
/// collects garbage; if that leaves too little room for new garbage, it lowers a ceiling on the keys in memory, which rises again
/// while there is headroom. It never refuses an allocation.
/// </summary>
public sealed class MemoryGovernor
{
    private const long Megabyte = 1024 * 1024;

    private const long MarginBytesMin = 24 * Megabyte;
    private const long MarginBytesMax = 48 * Megabyte;

    /// <summary>The room for garbage after a collection; at least half of the live heap, so that the cost per byte is constant.</summary>
    private const long GarbageBytesMin = 24 * Megabyte;

    /// <summary>A process that stays above its target is collected again after this much growth, or after <see cref="RetryAfter"/>.</summary>
    private const long GrowthBytesMin = 8 * Megabyte;

    /// <summary>A larger heap is collected in the background, and compacted only if that fails to keep the target.</summary>
    private const long SmallHeapBytesMax = 256 * Megabyte;

    /// <summary>A larger heap is never compacted here: that stops the node for up to a second per gigabyte.</summary>
    private const long CompactedBytesMax = 1024 * Megabyte;

    /// <summary>The ceiling gains one in this many bytes of the headroom per <see cref="RaiseEvery"/>.</summary>
    private const int RaiseShare = 16;

    /// <summary>About how long a large allocation takes to be filled and copied on busy cores.</summary>
    private const double InFlightSeconds = 0.06;

    /// <summary>With less headroom than this, native memory is trimmed.</summary>
    private const long TrimHeadroomBytes = 16 * Megabyte;

    private static readonly TimeSpan TrimEvery = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan RaiseEvery = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan ReclaimRetryAfter = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan RetryAfter = TimeSpan.FromSeconds(10);

    private readonly Lock _lock = new();
    private readonly IProcessMemory _process;
    private readonly TimeProvider _time;
    private Func<(long All, long OnHeap)> _keyBytes = static () => default;
    private Func<long> _reserveBytes = static () => 0;
    private Action<long>? _limitKeys;
    private Action? _unloadKeys;
    private long _targetBytes;
    private long _youngBytes;
    private long _keyBytesMin;
    private long _heapKeyBytesMax;
    private long _ceiling = long.MaxValue;
    private long _adjustedAt;

    // An exponential moving average.
    private double _largeBytesPerSecond;
    private long _checkedAt;

    // The lowest readings since the last collection, which approximate what is live.
    private long _residentLow;
    private long _heapLow;
    private long _collectedAt;
    private bool _mayRetry;

    private (long ResidentBytes, long At) _trimmed;
    private long? _reclaimFailedAt;

    /// <summary>Governs this process.</summary>
    /// <param name="time">The clock.</param>
    public MemoryGovernor(TimeProvider time)
        : this(new ProcessMemory(), time)
    {
    }

    internal MemoryGovernor(IProcessMemory process, TimeProvider time) => (_process, _time) = (process, time);

    /// <summary>Raised when <see cref="IsShort"/> changes. Handlers must take no lock.</summary>
    public event EventHandler? ShortageChanged;

    /// <summary>Whether the keys are at their lowest ceiling and there is still hardly any room, so that caches should shrink.</summary>
    public bool IsShort
    {
        get;
        private set
        {
            if (field != value)
            {
                field = value;
                ShortageChanged?.Invoke(this, EventArgs.Empty);
            }
        }
    }

    /// <summary>The full collections that it has forced.</summary>
    public long Collections { get; private set; }

    /// <summary>The bytes of keys that fit at present.</summary>
    public long KeyCeiling => Volatile.Read(ref _ceiling);

    /// <summary>Covers what is allocated between two checks, by the collection itself, and meanwhile by the threads of the store.
    /// Batches and filters grow with the target, and several threads can pass a check before their large allocations are resident.</summary>
    private long MarginBytes =>
        Math.Clamp(_targetBytes / 11, MarginBytesMin, MarginBytesMax) + (long)Math.Min(_largeBytesPerSecond * InFlightSeconds, MarginBytesMin);

    /// <summary>Sets the target.</summary>
    /// <param name="targetBytes">The RSS to stay under; 0 for none.</param>
    /// <param name="youngBytes">The allocation between two collections of the youngest generation.</param>
    /// <param name="keyBytesMin">The lowest ceiling.</param>
    /// <param name="heapKeyBytesMax">The limit for keys on the managed heap.</param>
    public void SetTarget(long targetBytes, long youngBytes, long keyBytesMin, long heapKeyBytesMax = long.MaxValue)
    {
        lock (_lock)
        {
            (_targetBytes, _youngBytes, _keyBytesMin, _residentLow) = (targetBytes, youngBytes, keyBytesMin, 0);
            _heapKeyBytesMax = heapKeyBytesMax;
            SetCeiling(long.MaxValue);
        }
    }

    /// <summary>Makes room if the process is near its target. The caller may hold any lock.</summary>
    /// <param name="comingBytes">What the caller is about to allocate.</param>
    public void Check(long comingBytes)
    {
        if (Volatile.Read(ref _targetBytes) == 0)
        {
            return;
        }

        lock (_lock)
        {
            if (_targetBytes == 0)
            {
                return;
            }

            _largeBytesPerSecond *= Math.Exp(-_time.GetElapsedTime(_checkedAt).TotalSeconds);
            _largeBytesPerSecond += comingBytes > Megabyte ? comingBytes : 0;
            _checkedAt = _time.GetTimestamp();
            _process.CollectYoung(_youngBytes);
            (long resident, long heap) = (_process.ResidentBytes, _process.HeapBytes);
            (_residentLow, _heapLow) = (Math.Min(_residentLow, resident), Math.Min(_heapLow, heap));
            long headroom = _targetBytes - MarginBytes - resident;
            if (headroom - comingBytes < TrimHeadroomBytes)
            {
                Trim(resident);
            }

            if (headroom <= comingBytes && heap <= CompactedBytesMax)
            {
                Compact(resident);
            }
            else if (heap > SmallHeapBytesMax)
            {
                GovernLargeHeap(resident, heap);
            }
            else
            {
                RaiseCeiling(Math.Max(0, headroom - _reserveBytes()));
            }

            if (_keyBytes() is var (all, onHeap) && onHeap > _heapKeyBytesMax)
            {
                SetCeiling(Math.Min(_ceiling, all - onHeap + _heapKeyBytesMax));
            }
        }
    }

    /// <summary>Unloads clean keys for an allocation that would be refused, down to the lowest ceiling. The caller may hold any lock.</summary>
    /// <param name="bytes">What is missing.</param>
    /// <returns>Whether that much was unloaded.</returns>
    public bool Reclaim(long bytes)
    {
        long keys;
        lock (_lock)
        {
            keys = _keyBytes().All;
            if (_targetBytes == 0 || keys - bytes < _keyBytesMin || (_reclaimFailedAt is { } at && _time.GetElapsedTime(at) < ReclaimRetryAfter))
            {
                return false;
            }

            // More than is missing: some shards may be locked, and a large allocation is usually followed by a copy.
            SetCeiling(Math.Min(_ceiling, Math.Max(_keyBytesMin, keys - (3 * bytes))));
        }

        _unloadKeys?.Invoke();
        lock (_lock)
        {
            if (keys - _keyBytes().All >= bytes)
            {
                return true;
            }

            // The command is refused before it has shown all that it needs, so its retry gets all there is.
            SetCeiling(_keyBytesMin);
            _reclaimFailedAt = _time.GetTimestamp();
            return false;
        }
    }

    /// <summary>Subjects a keyspace to the ceiling.</summary>
    /// <param name="keyspace">The keyspace.</param>
    public void Attach(Keyspace keyspace) => Attach(
        () => (keyspace.Data.Shards.Sum(static shard => shard.ResidentBytes + shard.StoredFilter.Bytes), keyspace.Data.EntryBytes),
        bytes => keyspace.Data.Memory.Ceiling = bytes,
        () => keyspace.Data.Memory.CheckpointReserve,
        new KeyUnloader(keyspace.Data).UnloadUnlocked);

    /// <summary>None of the functions may take a lock.</summary>
    internal void Attach(Func<(long All, long OnHeap)> keyBytes, Action<long> limitKeys, Func<long> reserveBytes, Action unloadKeys)
    {
        lock (_lock)
        {
            (_keyBytes, _limitKeys, _reserveBytes, _unloadKeys) = (keyBytes, limitKeys, reserveBytes, unloadKeys);
            SetCeiling(long.MaxValue);
        }
    }

    /// <summary>Frees what can go without stopping clients, which postpones the next compaction or makes it unnecessary.</summary>
    private void Trim(long resident)
    {
        if (Math.Abs(resident - _trimmed.ResidentBytes) >= Megabyte && _time.GetElapsedTime(_trimmed.At) >= TrimEvery)
        {
            _trimmed = (resident, _time.GetTimestamp());
            _process.TrimInBackground();
        }
    }

    private void Compact(long resident)
    {
        // Close to the target, the usual growth would leave no room for the collection itself.
        long room = _targetBytes - _residentLow;
        long growth = room > 0 ? Math.Clamp(room / 3, GrowthBytesMin / 2, GrowthBytesMin) : GrowthBytesMin - room;
        bool hasGrown = resident - _residentLow >= Math.Max(growth, _heapLow / 16);
        if (hasGrown || (_mayRetry && _time.GetElapsedTime(_collectedAt) >= RetryAfter))
        {
            _process.Compact();
            Collections++;
            (_residentLow, _heapLow, _collectedAt) = (_process.ResidentBytes, _process.HeapBytes, _time.GetTimestamp());
            _mayRetry = hasGrown;
            FitKeys(_residentLow - _heapLow, _heapLow);
            IsShort |= _ceiling == _keyBytesMin && _residentLow + GrowthBytesMin > _targetBytes - MarginBytes;
        }
    }

    private void GovernLargeHeap(long resident, long heap)
    {
        // Free space within the heap stays resident, but will be reused. The collection starts early, as allocation continues beside it.
        long beside = resident - Math.Max(heap, _process.CommittedBytes);
        long headroom = _targetBytes - MarginBytes - beside - heap - (heap / 5);
        if (headroom > 0)
        {
            RaiseCeiling(headroom);
        }
        else if (heap - _heapLow >= _heapLow / 16)
        {
            FitKeys(beside, _keyBytes().OnHeap);
            _process.CollectInBackground();
            Collections++;
            _heapLow = heap;
        }
    }

    /// <summary>Moves the ceiling by two thirds of the spare or missing room, since a byte on the heap needs half a byte for garbage.
    /// A checkpoint batch takes the place of garbage, and grows faster than keys can be unloaded.</summary>
    private void FitKeys(long besideHeap, long liveHeap)
    {
        long spare = _targetBytes - MarginBytes - besideHeap - liveHeap - Math.Max(_reserveBytes(), Math.Max(GarbageBytesMin, liveHeap / 2));
        SetCeiling(Math.Max(_keyBytesMin, _keyBytes().All + (spare / 3 * 2)));
    }

    private void RaiseCeiling(long headroom)
    {
        if (_ceiling < _targetBytes && _time.GetElapsedTime(_adjustedAt) >= RaiseEvery)
        {
            SetCeiling(_ceiling + (headroom / RaiseShare));
        }
    }

    private void SetCeiling(long bytes)
    {
        Volatile.Write(ref _ceiling, bytes);
        IsShort &= bytes < 2 * _keyBytesMin;
        _adjustedAt = _time.GetTimestamp();
        _limitKeys?.Invoke(bytes);
    }
}
