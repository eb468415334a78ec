using Marekvs.Abstractions.Resp;

namespace Marekvs.Abstractions.Hosting;

/// <summary>A service that runs commands of modules outside a handler, as a background job or a listener needs to.</summary>
/// <remarks>The commands are journaled and replicated like a client's, but are not checked by ACLs and not sent to a coordinator. In a
/// cluster, a read-modify-write can therefore run beside those of other nodes, and merges with them.</remarks>
public interface INodeCommands
{
    /// <summary>Runs one command. Blocking commands and those that scripts may not call are refused. While the node does not serve, the
    /// reply is the error that clients get.</summary>
    /// <param name="database">The number of the database.</param>
    /// <param name="arguments">The command's name and arguments.</param>
    /// <exception cref="Storage.StorageException">The store failed.</exception>
    Task<RespValue> RunAsync(int database, params IReadOnlyList<byte[]> arguments);

    /// <summary>Runs a command in database 0, with arguments encoded as UTF-8.</summary>
    /// <param name="arguments">The command's name and arguments.</param>
    /// <exception cref="Storage.StorageException">The store failed.</exception>
    Task<RespValue> RunAsync(params IReadOnlyList<string> arguments) =>
        RunAsync(database: 0, [.. arguments.Select(System.Text.Encoding.UTF8.GetBytes)]);
}
