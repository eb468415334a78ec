namespace Marekvs.Storage.Engine;

/// <summary>Promotes growing data to the old generation in small steps. The runtime sizes its young generations by allocation, so that
/// tens of megabytes of survivors would pile up there, and the next collection would stop all clients to copy them.</summary>
/// <param name="collectYoung">Collects generations 0 and 1.</param>
internal sealed class GrowthCollection(Action collectYoung)
{
    /// <summary>Promoting this much takes a few milliseconds.</summary>
    private const long GrowthBytes = 1024 * 1024;

    private long _promotedBytes;
    private bool _hasSurvivors;

    public GrowthCollection()
        : this(static () => GC.Collect(1, GCCollectionMode.Forced))
    {
    }

    /// <summary>Called at each tick.</summary>
    /// <param name="heapBytes">The data on the managed heap.</param>
    public void Look(long heapBytes)
    {
        _promotedBytes = Math.Min(_promotedBytes, heapBytes);
        bool hasGrown = heapBytes - _promotedBytes >= GrowthBytes;
        if (hasGrown || _hasSurvivors)
        {
            // An object takes two collections to become old.
            (_promotedBytes, _hasSurvivors) = (heapBytes, hasGrown);
            collectYoung();
        }
    }
}
