using Marekvs.Abstractions.Crdt;

namespace Marekvs.Storage.Engine;

/// <summary>What a checkpoint says of the node, beside its data.</summary>
/// <param name="data">The data.</param>
/// <param name="context">What is applied.</param>
/// <param name="journal">The journal.</param>
/// <param name="remembered">What the node has to remember of others.</param>
/// <param name="hashSeed">Orders the keys of the store.</param>
/// <param name="applyLock">Excludes peers' writes.</param>
internal sealed class NodeState(
    KeyspaceData data, CausalContext context, JournalLog journal, ReplicationState remembered, ulong hashSeed,
    ApplyLock applyLock)
{
    /// <summary>Whether the node closes: everything is in the checkpoint then.</summary>
    public bool IsClosing { get; set; }

    public PendingClears Clears => remembered.Clears;

    /// <summary>The <see cref="Slice.Sequence"/> of a slice whose shard is locked, or null if it has to keep its own.</summary>
    /// <param name="watermark">The store's.</param>
    public ulong? AppliedSequence(long watermark) => context.IsReplaying || context.HalfAppliedBefore > watermark ? null : journal.Sequence;

    /// <summary>Takes the state, and the journal position it agrees with.</summary>
    /// <param name="watermark">The position, if it is known; else it is the end.</param>
    public (CheckpointState State, long Position) Take(long? watermark)
    {
        // Waiting for a long script or scan under the lock would stop the applies in all other shards.
        WaitForCalls();
        remembered.Held.BeginCheckpoint();
        using (applyLock.Exclusive())
        {
            // Taken before the position: whatever this node's own entry covers is in the journal by then. No peer's
            // write is taken in meanwhile.
            Origin origin = context.Origin;
            var own = new Dot(context.IsReplaying ? context.Applied.BaseOf(origin) : context.ClosedStamp(), origin);
            long position = watermark ?? journal.End;
            WaitForCalls();
            Clears.BeginCheckpoint();
            return (new CheckpointState(journal.Identity, origin, hashSeed, IsClosing, remembered.Write(own)), position);
        }
    }

    /// <summary>The newest checkpoint is durable.</summary>
    public void NoteDurable()
    {
        remembered.Cursors.NoteDurable();
        remembered.Held.NoteDurable();
    }

    /// <summary>Whether something waits for that.</summary>
    public bool AwaitsFlush => remembered.Held.AwaitsFlush;

    /// <summary>Returns when every call that was under way is over: what it has journaled is also settled.</summary>
    private void WaitForCalls()
    {
        foreach (Shard shard in data.Shards)
        {
            lock (shard.Lock)
            {
                // Only entering matters.
            }
        }
    }
}
