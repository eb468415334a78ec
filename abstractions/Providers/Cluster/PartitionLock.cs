namespace Marekvs.Abstractions.Cluster;

/// <summary>A scope around <see cref="IKeyCopies.TryLock"/>.</summary>
public readonly ref struct PartitionLock
{
    private readonly IKeyCopies? _locked;
    private readonly ushort? _partition;

    /// <summary>Tries to lock a partition.</summary>
    /// <param name="copies">This node.</param>
    /// <param name="partition">0 to 4095, or null for all.</param>
    public PartitionLock(IKeyCopies copies, ushort? partition)
    {
        ArgumentNullException.ThrowIfNull(copies);
        (_locked, _partition) = (copies.TryLock(partition) ? copies : null, partition);
    }

    /// <summary>False if the work has to be postponed.</summary>
    public bool IsHeld => _locked is not null;

    /// <summary>Releases the lock, if it is held.</summary>
    public void Dispose() => _locked?.Unlock(_partition);
}
