namespace Marekvs.Cluster.Gossip.Identity;

/// <summary>What the operator has stated about founding and restoring the cluster.</summary>
internal sealed record IdentityOptions
{
    /// <summary>The value of <see cref="Founder"/> for a cluster that already exists; nodes are numbered from 1.</summary>
    public const ushort NoFounder = 0;

    /// <summary>The only node that may found the cluster; null leaves it to the seeds.</summary>
    public ushort? Founder { get; init; }

    /// <summary>The timeline of a labelled restore; null without a label.</summary>
    public ulong? RestoreTimeline { get; init; }

    /// <summary>Whether partitions that no backup had are given up, and start empty.</summary>
    public bool GivesUpMissingPartitions { get; init; }
}
