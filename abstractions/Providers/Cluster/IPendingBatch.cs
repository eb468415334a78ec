namespace Marekvs.Abstractions.Cluster;

/// <summary>
/// A batch of a peer's stream that is being applied. Batches of different peers may be applied in parallel. Those of one peer are
/// applied one after the other, and completed in the same order.
/// </summary>
/// <remarks>Applying throws what <see cref="IStreamTarget.Apply"/> throws. The batch is then only disposed.</remarks>
public interface IPendingBatch : IDisposable
{
    /// <summary>Applies entries up to the first that needs the store or a lock that stays taken.</summary>
    /// <returns>Whether nothing is left to do but <see cref="Complete"/>.</returns>
    bool TryApplyInline();

    /// <summary>Applies a few entries, or reads what the next one needs. It may wait for the disk.</summary>
    /// <returns>Whether nothing is left to do but <see cref="Complete"/>.</returns>
    bool ApplySome();

    /// <summary>Advances <see cref="IStreamTarget.CursorOf"/> if all entries were applied. Call it on the thread that begins streams.
    /// </summary>
    ApplyOutcome Complete();
}
