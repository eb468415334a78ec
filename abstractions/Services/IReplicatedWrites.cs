using Marekvs.Abstractions.Commands;

namespace Marekvs.Abstractions.Services;

/// <summary>Applies the commands of a Redis master or of an RDB file, which the restrictions of a replica do not affect.</summary>
public interface IReplicatedWrites
{
    /// <summary>Creates a parser for a stream of commands.</summary>
    ICommandParser CreateParser();

    /// <summary>Creates an empty transaction.</summary>
    ICommandBatch CreateBatch();

    /// <summary>Starts a sequence of calls. None runs after the cancellation.</summary>
    IReplicatedCalls Begin(CancellationToken cancellation);

    /// <summary>Starts loading keys from the store or from other nodes.</summary>
    void Prefetch(int database, IReadOnlyList<byte[]> names);

    /// <summary>Completes when all writes so far are synced to disk.</summary>
    Task WhenSyncedAsync();

    /// <summary>Completes when all connected nodes have all writes so far.</summary>
    Task WhenOnPeersAsync(CancellationToken cancellation);
}

/// <summary>Runs commands one at a time, and blocks its thread meanwhile. A call that throws has had no effect.</summary>
public interface IReplicatedCalls : IDisposable
{
    /// <summary>Called when a command has to wait for its data.</summary>
    Action? Waiting { get; set; }

    /// <summary>Runs a command; a blocking one times out at once.</summary>
    /// <returns>The error that it replied, or null.</returns>
    string? Run(int database, CommandSpec command, CommandArgs args);

    /// <summary>Runs a transaction from <see cref="IReplicatedWrites.CreateBatch"/>.</summary>
    /// <returns>The error that refused it as a whole, or null.</returns>
    string? Run(int database, ICommandBatch batch);
}

/// <summary>Parses RESP commands that arrive in chunks.</summary>
public interface ICommandParser : IDisposable
{
    /// <summary>Reads the next command, and advances the position.</summary>
    /// <returns>False if the chunk ends before the command; the parser keeps its beginning.</returns>
    /// <exception cref="InvalidDataException">The input is not RESP.</exception>
    /// <exception cref="InsufficientMemoryException">The command is too large.</exception>
    bool TryRead(ReadOnlySpan<byte> chunk, scoped ref int position, out CommandArgs args);
}
