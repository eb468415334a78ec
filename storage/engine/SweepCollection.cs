namespace Marekvs.Storage.Engine;

/// <summary>Collects the young generations for a range sweep. Survivors would otherwise pile up there, and be promoted in one long pause.
/// But each collection stops all clients for a millisecond or more, so they become rare while little survives.</summary>
/// <param name="allocatedBytes">What the sweep's thread has allocated.</param>
/// <param name="collectYoung">Collects generations 0 and 1, and returns the bytes that survived.</param>
internal sealed class SweepCollection(Func<long> allocatedBytes, Func<long> collectYoung)
{
    private const long IntervalBytesMin = 384 * 1024;
    private const long IntervalBytesMax = 16 * IntervalBytesMin;

    private long _intervalBytes = IntervalBytesMin;
    private long _allocated;

    public SweepCollection()
        : this(GC.GetAllocatedBytesForCurrentThread, static () =>
        {
            GC.Collect(1, GCCollectionMode.Forced);
            return GC.GetGCMemoryInfo(GCKind.Ephemeral).PromotedBytes;
        })
    {
    }

    /// <summary>Other work follows, of which more may survive.</summary>
    public void Restart() => _intervalBytes = IntervalBytesMin;

    /// <summary>Called when a checkpoint has freed the removals so far.</summary>
    public void EndBatch()
    {
        _allocated = allocatedBytes();
        collectYoung();
    }

    /// <summary>Called between two slices.</summary>
    /// <param name="isInBatch">Whether removals await a checkpoint. Two collections would make them old garbage, which a node with a
    /// memory budget can only free in a long pause.</param>
    public void Look(bool isInBatch = false)
    {
        // A new thread counts from zero. Collecting at once would add to the wait of clients behind the trim command.
        long allocated = allocatedBytes();
        _allocated = Math.Min(_allocated, allocated);
        if (allocated - _allocated >= (isInBatch ? IntervalBytesMax : _intervalBytes))
        {
            // Aims at as many survivors as the shortest interval can have, but only doubles at a time.
            long fitting = _intervalBytes * IntervalBytesMin / Math.Max(IntervalBytesMin / 2, collectYoung());
            (_intervalBytes, _allocated) = (Math.Clamp(fitting, IntervalBytesMin, IntervalBytesMax), allocated);
        }
    }
}
