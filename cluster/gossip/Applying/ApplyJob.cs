using Marekvs.Abstractions.Cluster;

namespace Marekvs.Cluster.Gossip.Applying;

/// <summary>The part of handling a message that the protocol thread may not be able to do at once.</summary>
/// <param name="Complete">Runs on the protocol thread, with the time, unless the work has failed or the connection has ended.</param>
internal sealed record ApplyJob(Action<long> Complete)
{
    /// <summary>Does as much of the work as needs no waiting, and returns whether that was all.</summary>
    public Func<bool>? Inline { get; init; }

    /// <summary>Is called on an apply thread until it returns true. It must not touch the state of a protocol.</summary>
    public Func<bool>? Step { get; init; }

    /// <summary>Whether <see cref="Complete"/> runs inside an <see cref="ApplyPause"/>.</summary>
    public bool NeedsPause { get; init; }

    /// <summary>Whether that pause also locks all partitions.</summary>
    public bool LocksAll { get; init; }

    /// <summary>A further condition for completing it, checked on the protocol thread in every turn.</summary>
    public Func<bool>? IsReady { get; init; }

    /// <summary>Runs last on the protocol thread, in every case.</summary>
    public Action? Release { get; init; }

    /// <summary>The job that applies a batch of journal entries, and then reports the outcome and the time.</summary>
    public static ApplyJob Of(IPendingBatch batch, Action<ApplyOutcome, long> conclude) =>
        new(now => conclude(batch.Complete(), now)) { Inline = batch.TryApplyInline, Step = batch.ApplySome, Release = batch.Dispose };
}
