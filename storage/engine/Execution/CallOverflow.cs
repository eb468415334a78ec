using Marekvs.Abstractions.Cluster;

namespace Marekvs.Storage.Engine.Execution;

/// <summary>A transaction or script whose changes did not fit in memory. It was rolled back, and is about to run in slices.</summary>
/// <param name="partitions">Those that it has to lock first; none where calls take no distributed locks.</param>
internal sealed class CallOverflow(ushort[] partitions)
{
    /// <remarks>Whole partitions are locked, because a script may go on to use more of their keys.</remarks>
    public static CallOverflow Of(EngineCall call, ClusterKnowledge cluster) =>
        new(call.Footprint.IsFollowing && cluster is { UsesLocks: true, LocksWrites: true } ? [.. call.Footprint.Partitions] : []);

    /// <summary>Parks the call until it has its lock, and then hands it over to the sliced commands.</summary>
    public ExecuteOutcome Park(CallTicket ticket, ClusterKnowledge cluster, Random random, TimeProvider time)
    {
        ticket.ReleaseSupplies();
        ticket.Park();
        if (partitions is [] || (ticket.Peers?.Fence is { } held && Suffices(held) && held.TryKeep()))
        {
            (ticket.WantsSlices, ticket.Slicing, ticket.Seed, ticket.TakesLong) = (true, default, (ulong)random.Next(), true);
            ticket.Resume();
        }
        else
        {
            (ticket.Peers ??= new PeerWaits(cluster.Fences!, ticket.Resume, time)).Lock(FenceKind.Exclusive, partitions, keys: null);
        }

        return ExecuteOutcome.Parked;
    }

    /// <summary>Takes the lock from the ticket, for the slices to release.</summary>
    public Fence? TakeLock(CallTicket ticket) => partitions is [] ? null : ticket.Peers!.DetachLock();

    private bool Suffices(Fence held) => held is { Kind: FenceKind.Exclusive, IsDecided: true, Keys: null } && !partitions.Except(held.Partitions).Any();
}
