namespace Marekvs.Storage.Engine.Resident;

/// <summary>Removes flushed records from <see cref="UnsweptSlices"/>.</summary>
internal interface IFlushSweeper : ICallObstacle
{
    /// <summary>Sweeps a key if it is stale. It stays in memory, and no other key is unloaded.</summary>
    /// <exception cref="Abstractions.Storage.StorageException">The store failed.</exception>
    void Sweep(KeyEntry entry);

    /// <summary>Starts a pass over all unswept slices, or returns the running one. A later flush may need another.</summary>
    Task SweepAllAsync();
}
