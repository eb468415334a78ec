using Marekvs.Abstractions;
using Marekvs.Abstractions.Storage;
using Marekvs.Host.Settings;
using Marekvs.Storage.Engine;

namespace Marekvs.Host.State;

/// <summary>Applies the <see cref="MemoryBudget"/> to the store and the garbage collector.</summary>
internal sealed class NodeMemory(NodeSettings settings, TimeProvider time)
{
    /// <summary>How far the runtime's hard limit lies above the heap's budget. The budget counts objects, but the hard limit counts
    /// committed regions, including free ones and those that a collection needs. At that limit any allocation can fail, and
    /// a failure in the runtime's own threads ends the process. The governor keeps the resident set down.</summary>
    private const long HardLimitSlackBytes = 32 * 1024 * 1024;

    private const int ShortCacheDivisor = 4;

    private readonly Lock _lock = new();
    private IStore? _store;
    private long _heapShareBytes = settings.Budget.HeapShareBytes;

    public MemoryBudget Budget { get; private set; } = settings.Budget;

    /// <summary>The heap size from which the limits of buffers are derived.</summary>
    public long HeapShareBytes => Math.Min(_heapShareBytes, HeapRoom.OfProcess.Capacity);

    public MemoryGovernor Governor { get; } = new(time);

    /// <summary>Whether the node has the process to itself, and may limit its heap.</summary>
    public bool OwnsProcess { get; set; }

    /// <summary>A conflict with a configured limit, or null. A conflict with the container's limit only causes a warning.</summary>
    public string? Error => settings.Get(SettingTable.MemoryLimit).Amount > 0 ? Budget.Conflict : null;

    /// <summary>Frees the memory of the node that owned the process, before the next one starts.</summary>
    public static void ReleaseStoppedNode()
    {
        (HeapRoom.OfProcess.Pacer, HeapRoom.OfProcess.Reclaimer) = (null, null);
        HeapRoom.OfProcess.GiveBack();

        // Packed keys are outside the heap.
        GC.WaitForPendingFinalizers();
    }

    /// <summary>Gives the store its share, and the rest to the heap.</summary>
    /// <exception cref="StorageException">The store's own settings do not fit.</exception>
    public void Attach(IStore store)
    {
        lock (_lock)
        {
            _store = store;
            Apply(Budget);
        }

        if (Error is { } error)
        {
            throw new StorageException(error);
        }

        if (OwnsProcess)
        {
            Governor.ShortageChanged -= ResizeCacheSoon;
            Governor.ShortageChanged += ResizeCacheSoon;
            HeapRoom.OfProcess.Pacer = Governor.Check;
            HeapRoom.OfProcess.Reclaimer = Governor.Reclaim;
            LimitHeap(Budget.HeapBytes);
        }
    }

    /// <summary>Follows <c>CONFIG SET maxmemory</c>; 0 returns to the settings.</summary>
    public void SetKeyBytes(long bytes)
    {
        lock (_lock)
        {
            Apply(Budget with { GivenKeyBytes = bytes > 0 ? bytes : settings.GivenMemoryMax });
        }
    }

    private static void LimitHeap(long bytes)
    {
        if (bytes > 0 && bytes < HeapRoom.OfProcess.Capacity)
        {
            AppContext.SetData("GCHeapHardLimit", (ulong)Math.Min(bytes + HardLimitSlackBytes, HeapRoom.OfProcess.Capacity));
            HeapRoom.OfProcess.Capacity = bytes;
            try
            {
                GC.RefreshMemoryLimit();
            }
            catch (InvalidOperationException e)
            {
                throw new StorageException($"the store needs more than the {bytes >> 20}mb of heap that memory.limit leaves; raise it", e);
            }
        }
    }

    private void ResizeCacheSoon(object? sender, EventArgs e) => _ = Task.Run(() =>
    {
        lock (_lock)
        {
            StoreMemory grant = Budget.StoreGrant;
            _store?.Resize(!Governor.IsShort ? grant
                : new StoreMemory(grant.CacheBytes / ShortCacheDivisor, grant.WriteBufferBytes) { ThreadBytesMax = grant.ThreadBytesMax, IsLimit = grant.IsLimit });
        }
    });

    private void Apply(MemoryBudget budget)
    {
        Budget = budget with { StoreTaken = _store?.Resize(budget.StoreOffer) };
        _store?.Resize(Budget.StoreGrant);
        _heapShareBytes = Budget.HeapShareBytes;
        Governor.SetTarget(Budget.TargetBytes, Budget.YoungBytes, Budget.KeyBytesMin, Budget.HeapKeyBytesMax);
    }
}
