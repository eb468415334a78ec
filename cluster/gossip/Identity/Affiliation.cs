namespace Marekvs.Cluster.Gossip.Identity;

/// <summary>How far a node is in becoming part of a cluster. The numbers are on the wire and the names on disk.</summary>
internal enum AffiliationStage : byte
{
    /// <summary>It has no cluster ID.</summary>
    Unaffiliated = 1,

    /// <summary>It started from a backup, and will either rejoin the backup's cluster or start a new timeline.</summary>
    Restored = 2,

    /// <summary>It has adopted an ID, and has never caught up with the cluster's data.</summary>
    Bootstrapping = 3,

    /// <summary>It founded the cluster or has had its data.</summary>
    Member = 4,
}

/// <summary>The cluster that a node belongs to, as stored in its data directory and sent with its gossip.</summary>
/// <param name="Stage">How far the node is.</param>
/// <param name="Id">The cluster's ID; the backup's while <see cref="AffiliationStage.Restored"/>, and zero while unaffiliated.</param>
internal sealed record Affiliation(AffiliationStage Stage, ClusterId Id)
{
    public static Affiliation None { get; } = new(AffiliationStage.Unaffiliated, default);

    /// <summary>Whether the cluster was restored from backups and this node has not yet seen a replica of every partition.
    /// Not sent to peers.</summary>
    public bool IsRestoreIncomplete { get; init; }

    /// <summary>Whether <see cref="Id"/> is final.</summary>
    public bool IsDecided => Stage is AffiliationStage.Bootstrapping or AffiliationStage.Member;

    /// <summary>The affiliation of a data directory of format 1 or 2, which has no cluster ID.</summary>
    public static Affiliation Legacy(string clusterName) => new(AffiliationStage.Member, ClusterId.Legacy(clusterName));
}
