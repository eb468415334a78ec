using Marekvs.Abstractions.Cluster;

namespace Marekvs.Storage.Engine.Execution;

/// <summary>A transaction or script whose changes did not fit in memory. It was rolled back, and is about to run in slices.</summary>
/// <param name="LockedPartitions">What it has to lock first; none where calls take no distributed locks. They are locked whole,
/// because a script may go on to use more of their keys.</param>
internal sealed record CallOverflow(ushort[] LockedPartitions)
{
    public bool TakesLock => LockedPartitions.Length > 0;

    public bool IsCoveredBy(Fence? held) =>
        held is { Kind: FenceKind.Exclusive, IsDecided: true, Keys: null } && !LockedPartitions.Except(held.Partitions).Any();
}
