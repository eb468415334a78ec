using Marekvs.Abstractions.Propagation;

namespace Marekvs.Abstractions.Services;

/// <summary>Hands the data to a Redis: a snapshot, and every change from that moment on. The data must be open.</summary>
public interface IDataExport
{
    /// <summary>Whether this node has every partition, which an export requires.</summary>
    bool HasAllData { get; }

    /// <summary>Creates a backlog that is limited by <c>repl-backlog-size</c> and by the output limit of replicas.</summary>
    /// <param name="offset">Its first offset.</param>
    /// <param name="placeholder">See <see cref="ReplicaCommands.Placeholder"/>.</param>
    IReplicationBacklog CreateBacklog(long offset, byte[] placeholder);

    /// <summary>Takes a snapshot, and blocks while it waits for the disk.</summary>
    /// <param name="atMoment">Called while nothing changes; returns the backlog that receives all later changes.</param>
    /// <param name="cancellation">Ends the wait.</param>
    /// <returns>Null without <see cref="HasAllData"/>. Dispose it before the node stops.</returns>
    IDataSnapshot? TakeSnapshot(Func<IReplicationBacklog>? atMoment, CancellationToken cancellation);
}
