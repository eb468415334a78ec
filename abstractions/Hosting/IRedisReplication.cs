using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Resp;
using Marekvs.Abstractions.Scripts;
using Marekvs.Abstractions.Services;

namespace Marekvs.Abstractions.Hosting;

/// <summary>Replication with Redis servers, as far as the node's own commands show it or depend on it. A node has at most one.</summary>
public interface IRedisReplication
{
    /// <summary>What following a master forbids to clients. Report changes with <see cref="IReplicaMode.RefreshBans"/>.</summary>
    ReplicaBans Bans { get; }

    /// <summary>The master's host and port with a space between them, or empty.</summary>
    string Master { get; }

    /// <summary>The replicas that <c>WAIT</c> counts; null while no changes are recorded for any.</summary>
    IReplicaAcknowledgements? Acknowledgements { get; }

    /// <summary>Writes the file of <c>SAVE</c> and <c>BGSAVE</c>; null if none is configured.</summary>
    IRdbSaver? Saver { get; }

    /// <summary>Answers <c>ROLE</c>.</summary>
    Reply WriteRole(RespWriter writer);

    /// <summary>Writes Redis's fields of <c>INFO replication</c>.</summary>
    void WriteInfo(InfoText text);

    /// <summary>Changes the replication ID.</summary>
    /// <returns>The previous one.</returns>
    string RenewId();
}

/// <summary>What Redis replicas have acknowledged.</summary>
public interface IReplicaAcknowledgements
{
    /// <summary>Completes at the next acknowledgement.</summary>
    Task WhenAcknowledged();

    /// <summary>Counts the replicas that have all writes of a client, and asks the others for an acknowledgement.</summary>
    /// <param name="session">The client.</param>
    /// <param name="positions">A number that changes whenever the client writes.</param>
    /// <param name="isNew">False if the same command has asked before.</param>
    int CountHaving(IClientSession session, long positions, bool isNew);
}

/// <summary>Saves the data as an RDB file, one save at a time.</summary>
public interface IRdbSaver
{
    /// <summary>The outcome of the saves so far.</summary>
    SaveStatus Status { get; }

    /// <summary>Starts a save.</summary>
    /// <param name="orLater">Whether to schedule one if a save is running.</param>
    /// <returns>Null if one is running; otherwise a task that yields the reason of a failure, or null.</returns>
    Task<string?>? TryBegin(bool orLater = false);

    /// <summary>Cancels the running save.</summary>
    /// <returns>False if there is none.</returns>
    bool TryCancel();
}

/// <summary>What INFO and LASTSAVE report about saving.</summary>
/// <param name="IsRunning">Whether a save runs.</param>
/// <param name="SavedAt">When the last ended well, in unix seconds.</param>
/// <param name="Seconds">How long the last took.</param>
/// <param name="Saves">How many there were.</param>
/// <param name="FailuresInRow">How many of the last have failed.</param>
public sealed record SaveStatus(bool IsRunning, long SavedAt, long Seconds, long Saves, long FailuresInRow);
