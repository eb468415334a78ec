namespace Marekvs.Storage.Engine.Tests;

/// <summary>A gigabyte of garbage, which collections decommit at the runtime's rate.</summary>
internal sealed class RegionHeap(TimeProvider time, long occupiedBytes) : IProcessMemory
{
    private long _collectedAt = time.GetTimestamp();

    public int Compactions { get; private set; }

    public int YoungCollections { get; private set; }

    public long LargestDecommit { get; private set; }

    public long ResidentBytes => CommittedBytes;

    public long HeapBytes => LastFullCollection == 0 ? CommittedBytes : 10 << 20;

    public long CommittedBytes { get; private set; } = 1 << 30;

    public long LastFullCollection { get; private set; }

    public void CollectYoung(long budgetBytes)
    {
        YoungCollections++;
        long free = LastFullCollection == 0 ? 0 : CommittedBytes - occupiedBytes;
        long bytes = Math.Min(free, (long)time.GetElapsedTime(_collectedAt).TotalMilliseconds * 160 * 1024);
        (CommittedBytes, LargestDecommit, _collectedAt) = (CommittedBytes - bytes, Math.Max(LargestDecommit, bytes), time.GetTimestamp());
    }

    public void Compact() =>
        (CommittedBytes, LargestDecommit, Compactions) = (HeapBytes, Math.Max(LargestDecommit, CommittedBytes - HeapBytes), Compactions + 1);

    public void Defragment() => (occupiedBytes, Compactions) = (40 << 20, Compactions + 1);

    public void TrimInBackground()
    {
        // The model has no native memory.
    }

    public void CollectInBackground() => (LastFullCollection, _collectedAt) = (LastFullCollection + 1, time.GetTimestamp());
}
