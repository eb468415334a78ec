namespace Marekvs.Cluster.Coordination;

/// <summary>The role that a call is addressed to.</summary>
internal readonly record struct Destination(Role Role, ushort Partition)
{
    /// <summary>The global coordinator is the coordinator of partition 0.</summary>
    public static Destination Global => new(Role.GlobalCoordinator, 0);

    /// <summary>The partition whose regional coordinator the provider requires the receiver to be. Null for the other roles, which are
    /// named in the <see cref="RoutedArguments"/>.</summary>
    public ushort? RegionalPartition => Role is Role.PartitionCoordinator or Role.GlobalCoordinator ? Partition : null;
}
