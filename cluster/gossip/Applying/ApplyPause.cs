using Marekvs.Abstractions.Cluster;

namespace Marekvs.Cluster.Gossip.Applying;

/// <summary>A scope in which no peer's write is applied, so that a check of vectors or digests still holds when it is acted on.</summary>
internal readonly ref struct ApplyPause
{
    private readonly IReplica? _paused;

    public ApplyPause(IReplica replica) => _paused = replica.TryPauseApplies() ? replica : null;

    /// <summary>False if pausing would have waited for the disk: try again in a later turn.</summary>
    public bool IsHeld => _paused is not null;

    public void Dispose() => _paused?.ResumeApplies();
}
