namespace Marekvs.Cluster.Gossip.Membership;

/// <summary>A node's claim to found the cluster; the highest wins, then the lowest node number. The numbers are on the wire.</summary>
internal enum Candidacy : byte
{
    /// <summary>One of its seeds has not answered, and may have a cluster.</summary>
    AwaitsSeeds = 0,

    /// <summary>It only joins.</summary>
    None = 1,

    /// <summary>The seeds of all known nodes have answered, and none has a cluster.</summary>
    SeedsAreEmpty = 2,

    /// <summary>It has the data of a backup.</summary>
    Restored = 3,
}
