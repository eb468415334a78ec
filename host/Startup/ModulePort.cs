using Marekvs.Abstractions.Hosting;
using Marekvs.Abstractions.Messaging;
using Marekvs.Host.Commands;
using Marekvs.Host.Connections;
using Marekvs.Host.Settings;
using Marekvs.Storage.Engine;
using Microsoft.AspNetCore.Connections;
using Microsoft.Extensions.Logging;

namespace Marekvs.Host.Startup;

/// <summary>Serves the clients of an <see cref="IRespListener"/>, with a registry and a dispatcher of their own.</summary>
internal sealed class ModulePort : IRespPort, IDisposable
{
    private readonly ClientRegistry _clients;
    private readonly RespConnectionHandler _handler;

    public ModulePort(IRespListener listener, RespListenerOptions options, int clientsMax, KeyspaceOpening opening, TimeProvider time, ILoggerFactory logs)
    {
        (Listener, Options) = (listener, options);
        var live = new LiveSettings
        {
            MaxClients = clientsMax,
            ProtectedMode = false,
            RequirePass = options.Password,
            ProtoMaxBulkLength = options.ArgumentBytesMax,
            QueryBufferLimit = options.BufferBytesMax,
            OutputLimits = OutputLimits.Default with { Normal = new(options.BufferBytesMax, 0, 0), PubSub = new(options.BufferBytesMax, 0, 0) },
        };
        _clients = new ClientRegistry(live, new ServerStatistics(), time, logs.CreateLogger<ClientRegistry>()) { Mode = options.Mode };
        var table = new CommandTable(listener.CreateCommands(this).Select(row => new ModuleRow(options.Mode, row)));
        _clients.Users.Open(table, [], "", []);
        var dispatcher = new Dispatcher(keyspace: null, table, _clients, logs.CreateLogger<Dispatcher>()) { Opening = opening };
        _handler = new RespConnectionHandler(_clients, dispatcher, logs.CreateLogger<RespConnectionHandler>());
    }

    public IRespListener Listener { get; }

    public RespListenerOptions Options { get; }

    public MessageHub Messages => _clients.Messages;

    public int ClientCount => _clients.Count;

    public Task ServeAsync(ConnectionContext connection) => _handler.OnConnectedAsync(connection);

    public void Dispose() => _clients.Dispose();
}
