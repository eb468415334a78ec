using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Hosting;

namespace Marekvs.Abstractions.Services;

/// <summary>How far a client's writes have spread, including those that were forwarded to other nodes. Only the handler of that client's
/// command may use it.</summary>
public interface IWriteProgress
{
    /// <summary>The other nodes that have all of them, those that have synced them, and 1 or 0 for whether the writing node has.</summary>
    (long Having, long Synced, long Local) Count(in CommandCall call);

    /// <summary>The positions for <see cref="IReplicaAcknowledgements.CountHaving"/>; null if some writes may not have reached this node.</summary>
    long? PositionsOf(in CommandCall call);

    /// <summary>Completes when another node acknowledges more writes; null on a standalone node.</summary>
    Task? WhenAcknowledged();

    /// <summary>Counts again at the nodes that ran the client's forwarded writes; null if there is nothing to count.</summary>
    Task? Recount(ISession session);

    /// <summary>Completes when the client's writes on this node are synced; null if the session cannot wait.</summary>
    Task? WhenSynced(ISession session);

    /// <summary>Runs the client's blocked command again when a task has ended.</summary>
    void RunAgainAfter(ISession session, Task? task);
}
