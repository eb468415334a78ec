namespace Marekvs.Cluster.Coordination;

/// <summary>The role that a call is addressed to.</summary>
/// <param name="Role">The role.</param>
/// <param name="Partition">Its partition.</param>
/// <param name="Home">The home region of a cross-region coordinator, if it has one.</param>
internal readonly record struct Destination(Role Role, ushort Partition, string? Home = null)
{
    /// <summary>The global coordinator is the coordinator of partition 0.</summary>
    public static Destination Global => new(Role.GlobalCoordinator, 0);

    /// <summary>The partition whose regional coordinator the provider requires the receiver to be. Null for the other roles, which are
    /// named in the <see cref="RoutedArguments"/>.</summary>
    public ushort? RegionalPartition => Role is Role.PartitionCoordinator or Role.GlobalCoordinator ? Partition : null;
}
