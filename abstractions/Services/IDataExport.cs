using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Propagation;

namespace Marekvs.Abstractions.Services;

/// <summary>Hands the data to a Redis: a snapshot, and every change from that moment on. The data must be open.</summary>
public interface IDataExport
{
    /// <summary>Whether this node has complete replicas of some partitions.</summary>
    bool Holds(PartitionSet partitions);

    /// <summary>Creates a backlog that is limited by <c>repl-backlog-size</c> and by the output limit of replicas.</summary>
    /// <param name="offset">Its first offset.</param>
    /// <param name="placeholder">See <see cref="ReplicaCommands.Placeholder"/>.</param>
    IReplicationBacklog CreateBacklog(long offset, byte[] placeholder);

    /// <summary>Creates a backlog from offset 0 that keeps only what its readers have not read.</summary>
    /// <param name="placeholder">See <see cref="ReplicaCommands.Placeholder"/>.</param>
    IReplicationBacklog CreateQueue(byte[] placeholder);

    /// <summary>Takes a snapshot of some partitions, and blocks while it waits for the disk.</summary>
    /// <param name="partitions">The same for all snapshots of one backlog.</param>
    /// <param name="atMoment">Called while nothing changes; returns the backlog that receives all later changes of these partitions.
    /// It ends when the node gives one up and, unless they are all partitions, at a flush or a swap of databases.</param>
    /// <param name="cancellation">Ends the wait.</param>
    /// <returns>Null if this node does not hold them. Dispose it before the node stops.</returns>
    IDataSnapshot? TakeSnapshot(PartitionSet partitions, Func<IReplicationBacklog>? atMoment, CancellationToken cancellation);
}
