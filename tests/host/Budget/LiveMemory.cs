using Marekvs.Abstractions;

namespace Marekvs.Host.Tests.Budget;

/// <summary>Measures how far the reachable memory of the process, packed keys included, grows beyond a bound.</summary>
/// <remarks>Samples are triggered by the work itself, not by a timer. A sample forces a collection only if the heap with its garbage
/// exceeds the bound, so most cost nothing.</remarks>
internal sealed class LiveMemory
{
    private const int BaselineErrorMax = 256 * 1024;

    private readonly Lock _lock = new();
    private long _allocatedAtBaseline = -BaselineErrorMax;
    private long _baseline;
    private long _threshold = long.MaxValue;
    private long _bound;
    private long _peak;

    public void Start(long bound)
    {
        lock (_lock)
        {
            if (GC.GetTotalAllocatedBytes() - _allocatedAtBaseline >= BaselineErrorMax)
            {
                (_baseline, _allocatedAtBaseline) = (Collect(), GC.GetTotalAllocatedBytes());
            }

            (_peak, _bound, _threshold) = (0, bound, bound);
        }
    }

    public void Sample()
    {
        lock (_lock)
        {
            if (MayExceed())
            {
                GC.Collect(1);
            }

            if (MayExceed())
            {
                // Beyond the bound, ever coarser steps are enough.
                _peak = Math.Max(_peak, Collect() - _baseline);
                _threshold = _peak > _threshold ? _peak + BaselineErrorMax + (2 * (_peak - _bound)) : _threshold;
            }
        }
    }

    /// <returns>The largest growth seen. It exceeds the bound if any sample did.</returns>
    public long ReadPeak()
    {
        lock (_lock)
        {
            Sample();
            return _peak;
        }
    }

    private bool MayExceed() => HeapRoom.OfProcess.Used - _baseline > _threshold;

    private static long Collect()
    {
        GC.Collect();
        long offHeap = HeapRoom.OfProcess.Used - GC.GetTotalMemory(forceFullCollection: false);
        return GC.GetGCMemoryInfo(GCKind.FullBlocking).PromotedBytes + offHeap;
    }
}
