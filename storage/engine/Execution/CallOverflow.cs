using Marekvs.Abstractions.Cluster;

namespace Marekvs.Storage.Engine.Execution;

/// <summary>A transaction or script whose changes did not fit in memory. It was rolled back, and is about to run in slices.</summary>
/// <param name="LockedPartitions">What it has to lock first; none where calls take no distributed locks. They are locked whole,
/// because a script may go on to use more of their keys.</param>
internal sealed record CallOverflow(ushort[] LockedPartitions)
{
    /// <summary>Whether it needs no lock, or has one that suffices. That lock then lasts until it is released.</summary>
    public bool TryKeep(Fence? held) => LockedPartitions is [] ||
        (held is { Kind: FenceKind.Exclusive, IsDecided: true, Keys: null } && !LockedPartitions.Except(held.Partitions).Any() && held.TryKeep());
}
