namespace Marekvs.Abstractions.Services;

/// <summary>An operator's interventions in the cluster. A cluster provider that supports them implements this interface too.</summary>
public interface IClusterMaintenance
{
    /// <summary>Removes a dead member permanently. The other nodes learn of it asynchronously.</summary>
    /// <param name="node">Its node ID, or the forty digits of <see cref="Cluster.ClusterMember.Id"/>.</param>
    /// <param name="force">Whether to give up partitions of which it may have the last replica.</param>
    /// <param name="cancellation">Ends the wait.</param>
    /// <returns>An error with its code; null if the node is removed, now or earlier.</returns>
    Task<string?> RemoveAsync(string node, bool force, CancellationToken cancellation);

    /// <summary>Starts anti-entropy repair of all local partitions against all connected peers. The metric
    /// <c>peer_repair_pending_partitions</c> shows the progress.</summary>
    /// <param name="cancellation">Ends the wait.</param>
    /// <returns>An error with its code; null if the repair has started.</returns>
    Task<string?> StartRepairAsync(CancellationToken cancellation);
}
