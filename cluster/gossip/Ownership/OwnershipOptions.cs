using Marekvs.Abstractions;
using Marekvs.Abstractions.Cluster;

namespace Marekvs.Cluster.Gossip.Ownership;

/// <summary>How partitions change hands.</summary>
internal sealed record OwnershipOptions
{
    /// <summary>Each step has the streams begin anew, so partitions do not go one by one.</summary>
    public const int DropSteps = 16;

    /// <summary>How much of the data a node is to keep.</summary>
    public Keeping Keeps { get; init; }

    /// <summary>Whether a partition that only absent members may have waits for them, and who looks at its keys is
    /// refused; else it begins anew, and its keys seem not to exist.</summary>
    public bool AwaitsOwners { get; init; }

    /// <summary>A partition is taken over when it has been this node's to keep for so long: a view that is on the move is
    /// not followed at every step.</summary>
    public long TakeOverMilliseconds { get; init; } = 1000;

    /// <summary>The same while a member is down or joins, and another has the partition: after a restart or a stall the
    /// copy would be dropped again, and making it adds to the load that may have caused the stall.</summary>
    public long StandInMilliseconds { get; init; }

    /// <summary>A partition that is no longer this node's to keep stays at least so long.</summary>
    public long DropMilliseconds { get; init; } = 60_000;

    /// <summary>A member that may have a partition is waited for so long before it is taken for empty.</summary>
    public long UnreachedMilliseconds { get; init; } = 10_000;

    /// <summary>Another peer is asked when one has brought nothing for so long.</summary>
    public long DonorMilliseconds { get; init; } = 10_000;

    /// <summary>A partition that was compared and still has a hole before some stream is held all the same after this time:
    /// those who hold it may be unable to close it, and all that they have is here.</summary>
    public long HoleMilliseconds { get; init; } = 3000;

    /// <summary>A partition of which something is known that has not come stays so much longer: it may come, or it may be
    /// lost with the node that wrote it.</summary>
    public long UntidyMilliseconds { get; init; } = 30_000;

    /// <summary>What this node wrote in partitions of others is offered when streams have not brought it to all owners
    /// for so long.</summary>
    public long OfferMilliseconds { get; init; } = 3000;

    /// <summary>A hole in what was written that no comparison closes within this time is taken to stay.</summary>
    public long HollowMilliseconds { get; init; } = 30_000;

    /// <summary>Time between two looks at all partitions.</summary>
    public long LookMilliseconds { get; init; } = 100;

    /// <summary>Time between two looks at whether all members are at rest.</summary>
    public long RestMilliseconds { get; init; } = 2000;

    /// <summary>What a node holds is told again after this time, though nothing has changed, until the node is quiet.</summary>
    public long TellMilliseconds { get; init; } = 5000;

    /// <summary>Time without a change of members or replicas after which a node reports less often.</summary>
    public long QuietMilliseconds { get; init; } = 5000;

    /// <summary>The partitions that may have keys. A simulation takes few, and is many times faster for it.</summary>
    public PartitionSet Partitions { get; init; } = PartitionSet.All;

    /// <summary>A mistake that a test plants.</summary>
    public OwnershipFault Fault { get; init; }

    /// <summary>How long a partition stays: up to half longer than it must. If all went at one moment, so would the keys in use,
    /// and nearly every client would wait for a new owner.</summary>
    public long StayOf(ushort partition) =>
        DropMilliseconds + (partition * DropSteps / Limits.Partitions * DropMilliseconds / (2 * DropSteps));
}
