using Marekvs.Abstractions.Commands;

namespace Marekvs.Abstractions.Services;

/// <summary>Runs a module's own handlers outside a client's command, for work that takes several steps. The data must be open.</summary>
public interface IKeyspaceCalls
{
    /// <summary>The number of databases.</summary>
    int Databases { get; }

    /// <summary>The number of keys that this node has in a database.</summary>
    long CountKeys(int database);

    /// <summary>The cursor of <see cref="Records.KeyspaceCall.ScanKeys"/> at which a partition begins and the previous one ends.</summary>
    ulong ScanCursorOf(int partition);

    /// <summary>Starts a sequence of calls in a database.</summary>
    ICallSequence Begin(int database);
}

/// <summary>Calls that run one at a time. They are journaled and replicated, but bypass ACLs and coordinators.</summary>
public interface ICallSequence
{
    /// <summary>The database of the next call.</summary>
    int Database { get; set; }

    /// <summary>Runs a command, which need not be registered. Its handler may run more than once.</summary>
    /// <param name="command">The descriptor.</param>
    /// <param name="args">The command's name and arguments.</param>
    /// <returns>The reply in RESP2.</returns>
    /// <exception cref="Storage.StorageException">The store failed.</exception>
    Task<byte[]> RunAsync(CommandSpec command, params IReadOnlyList<byte[]> args);

    /// <summary>Attributes the writes so far to a client, whose reply and <c>WAIT</c> then wait for them.</summary>
    void CreditWritesTo(IClientSession client);
}
