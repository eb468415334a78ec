using Marekvs.Abstractions.Storage;

namespace Marekvs.Host.Settings;

/// <summary>
/// Divides the memory of the process.
/// <code>
/// target = runtime + store threads + block cache + write buffers + heap
/// heap   = keys (with their filter) + checkpoint batches + client and peer buffers + garbage
/// </code>
/// The filter and the batches are fractions of <see cref="KeyBytes"/>, and the buffers of <see cref="HeapShareBytes"/>.
/// </summary>
/// <param name="MachineBytes">The memory of the machine or container.</param>
/// <param name="LimitBytes"><c>memory.limit</c> or the container's limit; 0 for none.</param>
/// <param name="GivenKeyBytes"><c>memory.max</c>; 0 if it is not set.</param>
internal sealed record MemoryBudget(long MachineBytes, long LimitBytes, long GivenKeyBytes)
{
    /// <summary>Code, the runtime's own data, thread stacks and mapped journal pages.</summary>
    public const long RuntimeBytes = 96 * Megabyte;

    /// <summary>What the process may use beyond <c>memory.max</c> when it has no limit: just under 200 million bytes.</summary>
    private const long OverheadBytes = 190 * Megabyte;

    private const long Megabyte = 1024 * 1024;
    private const long LimitBytesMin = 192 * Megabyte;
    private const long HeapBytesMin = 64 * Megabyte;
    private const long WriteBufferBytesMax = 64 * Megabyte;
    private const long UnbudgetedCacheBytes = 64 * Megabyte;

    /// <summary>What the store has made of <see cref="StoreOffer"/>, once it is open.</summary>
    public StoreMemory? StoreTaken { get; init; }

    /// <summary>What the store gets. Settings that would leave too little for the heap are ignored.</summary>
    public StoreMemory Store => !IsStoreTooLarge ? StoreWanted
        : new(Math.Min(StoreWanted.CacheBytes, StoreOffer.CacheBytes), Math.Min(StoreWanted.WriteBufferBytes, StoreOffer.WriteBufferBytes))
        {
            ThreadBytes = StoreWanted.ThreadBytes,
        };

    /// <summary>The offer again, with the limits that follow from <see cref="StoreTaken"/>.</summary>
    public StoreMemory StoreGrant => StoreOffer with { ThreadBytesMax = ThreadBytes, IsLimit = IsStoreTooLarge };

    public StoreMemory StoreOffer => PlannedBytes == 0
        ? new(UnbudgetedCacheBytes, WriteBufferBytesMax)
        : new(Share(8), Math.Min(Share(7), WriteBufferBytesMax));

    /// <summary>The resident set size to stay under; 0 for none. Without a limit, larger store settings add to it.</summary>
    public long TargetBytes => LimitBytes > 0 || PlannedBytes == 0 ? PlannedBytes
        : PlannedBytes + ThreadBytes + Math.Max(0, Store.Bytes - StoreOffer.Bytes);

    /// <summary>The share of the store's additional threads. Under a limit it comes from the heap, which keeps what the data needs,
    /// and three quarters at least.</summary>
    public long ThreadBytes => LimitBytes == 0 ? Store.ThreadBytes
        : Math.Clamp(Math.Min(LeftForHeap / 4, LeftForHeap - Math.Max(HeapBytesMin, KeyBytes)), 0, Store.ThreadBytes);

    /// <summary>The hard limit for the managed heap and packed keys together; 0 for none.</summary>
    public long HeapBytes => LimitBytes == 0 ? 0 : HeapShareBytes;

    /// <summary>The heap's share of the target, whether or not it is a hard limit.</summary>
    public long HeapShareBytes => PlannedBytes == 0 ? MachineBytes : Math.Max(LeftForHeap - (LimitBytes > 0 ? ThreadBytes : 0), PlannedBytes / 3);

    /// <summary>The allocation between two collections of the youngest generation.</summary>
    public long YoungBytes => Share(16);

    /// <summary>The limit for keys in memory.</summary>
    public long KeyBytes => GivenKeyBytes > 0 ? GivenKeyBytes
        : LimitBytes > 0 ? Math.Min(Math.Min(LimitBytes, MachineBytes) / 4, Share(3))
        : MachineBytes / 4;

    /// <summary>What keys may keep however short of memory the process is.</summary>
    public long KeyBytesMin => (LimitBytes > 0 ? Math.Min(KeyBytes, HeapBytes / 2) : KeyBytes) / 3;

    /// <summary>The limit for keys that are not packed. A checkpoint may need a copy of them all, if they are one collection.</summary>
    public long HeapKeyBytesMax => LimitBytes > 0 ? HeapBytes / 3 : long.MaxValue;

    /// <summary>Why the settings do not fit into the limit, or null.</summary>
    public string? Conflict =>
        LimitBytes == 0 ? null
        : LimitBytes < LimitBytesMin
            ? $"memory.limit is {LimitBytes / Megabyte}mb, but a node needs at least {LimitBytesMin / Megabyte}mb"
        : Math.Max(HeapBytesMin, KeyBytes) > PlannedBytes - RuntimeBytes - StoreWanted.Bytes
            ? $"memory.limit is {LimitBytes / Megabyte}mb, too little for the runtime ({RuntimeBytes / Megabyte}mb), the store's cache and " +
                $"write buffers ({StoreWanted.Bytes / Megabyte}mb) and the data in memory ({Math.Max(HeapBytesMin, KeyBytes) / Megabyte}mb); " +
                "raise it, or lower memory.max or the store's settings"
        : null;

    /// <summary>Why the store runs fewer threads than its settings say, or null.</summary>
    public string? Shortfall => ThreadBytes == Store.ThreadBytes ? null
        : $"memory.limit leaves {ThreadBytes / Megabyte}mb for the store's additional threads, which need {Store.ThreadBytes / Megabyte}mb; " +
            "raise it, or lower storage.settings.compactionThreads";

    private long PlannedBytes => LimitBytes > 0 ? Math.Max(LimitBytes, LimitBytesMin)
        : GivenKeyBytes > 0 ? Math.Min(GivenKeyBytes, MachineBytes) + OverheadBytes
        : 0;

    private StoreMemory StoreWanted => StoreTaken ?? StoreOffer;

    private bool IsStoreTooLarge => LimitBytes > 0 && PlannedBytes - RuntimeBytes - StoreWanted.Bytes < HeapBytesMin;

    private long LeftForHeap => PlannedBytes - RuntimeBytes - Store.Bytes;

    /// <summary>A fraction of what the runtime leaves, in whole megabytes.</summary>
    private long Share(int divisor) => Math.Max(0, PlannedBytes - RuntimeBytes) / divisor / Megabyte * Megabyte;
}
