using Marekvs.Abstractions;
using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Messaging;
using Marekvs.Host.Builtins;
using Marekvs.Host.Commands;
using Marekvs.Host.Connections;
using Marekvs.Host.Settings;
using Microsoft.AspNetCore.Connections;
using Microsoft.Extensions.Logging;
using static Marekvs.Abstractions.Commands.CommandFlags;

namespace Marekvs.Host.Sentinel;

/// <summary>
/// A small server beside the node's own, with its own clients, password, messages and commands, and no way to the data. It
/// answers while the node loads, is paused, busy or drained. The port for data knows no SENTINEL: libraries take whoever
/// answers it for a server without keys.
/// </summary>
internal sealed class SentinelService : IDisposable
{
    private static readonly string[] Borrowed =
        ["PING", "ECHO", "QUIT", "AUTH", "HELLO", "CLIENT|ID", "CLIENT|GETNAME", "CLIENT|SETNAME", "CLIENT|SETINFO"];

    private readonly ClientRegistry _clients;
    private readonly RespConnectionHandler _handler;

    public SentinelService(ServerContext server, ILoggerFactory logs)
    {
        var live = new LiveSettings
        {
            MaxClients = server.Live.MaxClients,
            ProtectedMode = false,
            RequirePass = server.Settings.Get(SettingTable.SentinelPassword),
            ProtoMaxBulkLength = Limits.SentinelArgumentBytesMax,
            QueryBufferLimit = Limits.SentinelBufferBytesMax,
            OutputLimits = OutputLimits.Default with
            {
                Normal = new(Limits.SentinelBufferBytesMax, 0, 0),
                PubSub = new(Limits.SentinelBufferBytesMax, 0, 0),
            },
        };
        _clients = new ClientRegistry(live, new ServerStatistics(), server.Time, logs.CreateLogger<ClientRegistry>())
        {
            Mode = "sentinel",
        };
        View = new SentinelView(server, _clients.Messages);
        var table = new CommandTable(Rows(server).Select(row => new ModuleRow("sentinel", row)));
        _clients.Users.Open(table, [], "", []);
        var dispatcher = new Dispatcher(keyspace: null, table, _clients, logs.CreateLogger<Dispatcher>()) { Opening = server.Opening };
        _handler = new RespConnectionHandler(_clients, dispatcher, logs.CreateLogger<RespConnectionHandler>());
    }

    public SentinelView View { get; }

    public Task ServeAsync(ConnectionContext connection) => _handler.OnConnectedAsync(connection);

    public void Dispose() => _clients.Dispose();

    private static CommandSpec Row(string name, int arity, CommandHandler handler, CommandFlags flags = None) =>
        new(name, arity, flags, KeySpec.None, handler);

    private IEnumerable<CommandSpec> Rows(ServerContext server)
    {
        var commands = new SentinelCommands(server, View);
        var channels = new SentinelListening(_clients.Messages, SubscriptionKind.Channel);
        var patterns = new SentinelListening(_clients.Messages, SubscriptionKind.Pattern);
        return
        [
            .. Borrowed.Select(name => server.Table.FindByName(name)!.Spec),
            Row("INFO", -1, commands.Info),
            Row("ROLE", 1, commands.Role),
            Row("SUBSCRIBE", -2, channels.Begin, AllowedWhenSubscribed),
            Row("UNSUBSCRIBE", -1, channels.End, AllowedWhenSubscribed),
            Row("PSUBSCRIBE", -2, patterns.Begin, AllowedWhenSubscribed),
            Row("PUNSUBSCRIBE", -1, patterns.End, AllowedWhenSubscribed),
            Row("SENTINEL|GET-MASTER-ADDR-BY-NAME", 3, commands.Address),
            Row("SENTINEL|GET-PRIMARY-ADDR-BY-NAME", 3, commands.Address),
            Row("SENTINEL|MASTERS", 2, commands.Masters),
            Row("SENTINEL|PRIMARIES", 2, commands.Masters),
            Row("SENTINEL|MASTER", 3, commands.Master),
            Row("SENTINEL|PRIMARY", 3, commands.Master),
            Row("SENTINEL|REPLICAS", 3, commands.Replicas),
            Row("SENTINEL|SLAVES", 3, commands.Replicas),
            Row("SENTINEL|SENTINELS", 3, commands.Sentinels),
            Row("SENTINEL|CKQUORUM", 3, commands.CheckQuorum),
            Row("SENTINEL|MYID", 2, commands.Id),
            Row("SENTINEL|HELP", 2, HelpText.For(
                "SENTINEL",
                ("GET-MASTER-ADDR-BY-NAME <name>", "Address and port of a node that serves."),
                ("MASTER <name>", "Describes that node."),
                ("MASTERS", "The same for every name."),
                ("REPLICAS <name>", "Describes the other nodes."),
                ("SENTINELS <name>", "Where the other nodes answer as Sentinels."),
                ("CKQUORUM <name>", "Counts the Sentinels that are alive."),
                ("MYID", "The id of this node."))),
        ];
    }
}
