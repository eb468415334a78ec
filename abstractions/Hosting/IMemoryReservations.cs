namespace Marekvs.Abstractions.Hosting;

/// <summary>A service that counts the memory of modules against the node's budget, so that fewer keys are cached instead. Any thread
/// may call it, from <see cref="INodeLifecycle.StartAsync"/> on.</summary>
public interface IMemoryReservations
{
    /// <summary>Reserves memory before it is allocated.</summary>
    /// <param name="bytes">How much.</param>
    /// <returns>False if all modules together would hold more than <see cref="Limits.ModuleMemoryPercent"/> of the memory for keys.</returns>
    bool TryReserve(long bytes);

    /// <summary>Returns memory that was reserved.</summary>
    /// <param name="bytes">How much.</param>
    void Release(long bytes);
}

/// <summary>Holds reserved memory that it can give up, such as a cache.</summary>
public interface IMemoryConsumer
{
    /// <summary>Called repeatedly while the reservations exceed their limit, because the budget was lowered or the process is short of
    /// memory. It must not block.</summary>
    /// <param name="excessBytes">How much should be freed and passed to <see cref="IMemoryReservations.Release"/>.</param>
    void OnMemoryPressure(long excessBytes);
}
