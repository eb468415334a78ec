namespace Marekvs.Cluster.Coordination;

/// <summary>The capacity in which a node runs a call.</summary>
internal enum Role
{
    /// <summary>Serializes the read-modify-write calls of one partition within a region.</summary>
    PartitionCoordinator,

    /// <summary>Replaces all partition coordinators of a fully replicated region.</summary>
    GlobalCoordinator,

    /// <summary>Serializes the calls on a partition's global keys for all regions.</summary>
    CrossRegionCoordinator,

    /// <summary>Stores a large collection. Unlike the other roles it is not exclusive, and needs no handoff.</summary>
    Replica,
}
