using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Modules;
using static Marekvs.Abstractions.Commands.CommandFlags;
using static Marekvs.Abstractions.Commands.CommandRows;

namespace Marekvs.Host.Builtins;

/// <summary>The commands that concern a connection itself.</summary>
internal sealed class ConnectionModule : IModule
{
    private const CommandFlags Common = Connection | NoScript | Loading | Stale;

    /// <inheritdoc/>
    public string Name => "connection";

    /// <inheritdoc/>
    public void Register(IModuleRegistry registry)
    {
        ArgumentNullException.ThrowIfNull(registry);
        registry.AddCommands(
            "connection",
            Row("PING", -1, Connection | Fast | AllowedWhenSubscribed, ConnectionBasics.Ping, "1.0.0", "O(1)",
                "Returns PONG, or the message given."),
            Row("ECHO", 2, Connection | Fast | Loading | Stale, ConnectionBasics.Echo, "1.0.0", "O(1)",
                "Returns the message given."),
            Row(ConnectionBasics.SelectName, 2, Connection | Fast | Loading | Stale, ConnectionBasics.Select, "1.0.0",
                "O(1)",
                "Selects the database.").Repeatable(),
            Row("QUIT", -1, Common | Fast | NoAuth | AllowBusy | NoQueue | AllowedWhenSubscribed, ConnectionBasics.Quit,
                "1.0.0", "O(1)",
                "Closes the connection."),
            Row("RESET", 1, Common | Fast | NoAuth | AllowBusy | NoQueue | AllowedWhenSubscribed,
                ConnectionBasics.Reset, "6.2.0", "O(1)",
                "Resets the connection to its initial state."),
            Row("AUTH", -2, Common | Fast | NoAuth | AllowBusy, ConnectionAccess.Auth, "1.0.0", "O(1)",
                "Authenticates the connection."),
            Row("HELLO", -1, Common | Fast | NoAuth | AllowBusy, ConnectionAccess.Hello, "6.0.0", "O(1)",
                "Negotiates the protocol version, authenticates and names the connection."));
        registry.AddCommands(
            "server",
            Row("MONITOR", 1, Common | Admin | NoMulti, ConnectionControl.Monitor, "1.0.0", "O(1)",
                "Shows every command the node runs."));
        RegisterClient(registry);
    }

    private static void RegisterClient(IModuleRegistry registry) => registry.AddCommands(
        "connection",
        Row("CLIENT|ID", 2, Common, ConnectionClient.Id, "5.0.0", "O(1)",
            "Returns the ID of the connection."),
        Row("CLIENT|GETNAME", 2, Common, ConnectionClient.GetName, "2.6.9", "O(1)",
            "Returns the name of the connection."),
        Row("CLIENT|SETNAME", 3, Common, ConnectionClient.SetName, "2.6.9", "O(1)",
            "Names the connection."),
        Row("CLIENT|SETINFO", 4, Common, ConnectionClient.SetInfo, "7.2.0", "O(1)",
            "Sets the name or version of the client library."),
        Row("CLIENT|CAPA", -3, Common | AllowBusy, ConnectionClient.SetCapabilities, "8.0.0", "O(1)",
            "Declares the client's capabilities."),
        Row("CLIENT|IMPORT-SOURCE", 3, Common, ConnectionClient.ImportSource, "8.1.0", "O(1)",
            "Accepts only OFF: there is no import mode."),
        Row("CLIENT|INFO", 2, Common, ConnectionClient.Info, "6.2.0", "O(1)",
            "Describes the connection."),
        Row("CLIENT|LIST", -2, Common | Admin | Dangerous, ConnectionClient.List, "2.4.0",
            "O(N) where N is the number of connections.",
            "Describes all connections, or those asked for."),
        Row("CLIENT|KILL", -3, Common | Admin | Dangerous, ConnectionControl.Kill, "2.4.0",
            "O(N) where N is the number of connections.",
            "Closes connections."),
        Row("CLIENT|PAUSE", -3, Common | Admin | Dangerous, ConnectionControl.Pause, "3.0.0", "O(1)",
            "Pauses client commands for a given time."),
        Row("CLIENT|UNPAUSE", 2, Common | Admin | Dangerous, ConnectionControl.Unpause, "6.2.0", "O(1)",
            "Resumes paused clients."),
        Row("CLIENT|REPLY", 3, Common, ConnectionControl.Replies, "3.2.0", "O(1)",
            "Switches replies to the connection off and on."),
        Row("CLIENT|UNBLOCK", -3, Common | Admin | Dangerous, ConnectionControl.Unblock, "5.0.0", "O(1)",
            "Unblocks a blocked connection."),
        Row("CLIENT|NO-EVICT", 3, Common | Admin | Dangerous, ConnectionControl.NoEvict, "7.0.0", "O(1)",
            "Exempts the connection from client eviction."),
        Row("CLIENT|NO-TOUCH", 3, Common, ConnectionControl.NoTouch, "7.2.0", "O(1)",
            "Lets the connection read without changing how recently keys were used."),
        Row("CLIENT|HELP", 2, Connection | Loading | Stale, ConnectionHelp.Client, "5.0.0", "O(1)",
            "Describes the subcommands."));
}
