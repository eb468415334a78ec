using System.Net;
using System.Net.Sockets;
using Marekvs.Host.Sockets;
using Marekvs.Host.Tls;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;
using Microsoft.Extensions.Logging;

namespace Marekvs.Host.Startup;

/// <summary>Listens for Kestrel.</summary>
internal sealed class ClientListenerFactory(PortService ports, int socketThreads, ILoggerFactory logs) : IConnectionListenerFactory, IDisposable
{
    private readonly SocketPoller[] _pollers =
        [.. Enumerable.Range(0, OperatingSystem.IsLinux() ? socketThreads : 0).Select(static i => new SocketPoller(i))];

    /// <summary>Ends the threads, once all connections are closed.</summary>
    public void Dispose() => Array.ForEach(_pollers, static poller => poller.Dispose());

    /// <inheritdoc/>
    public ValueTask<IConnectionListener> BindAsync(EndPoint endpoint, CancellationToken cancellationToken = default) =>
        new(new ClientListener(ports.Listen(endpoint), endpoint is NodePort { IsEncrypted: true }, _pollers, logs));
}

/// <summary>Makes connections of accepted sockets.</summary>
/// <param name="socket">The port.</param>
/// <param name="isEncrypted">Whether its clients speak TLS.</param>
/// <param name="pollers">Those that take plain connections in turn; without any, Kestrel's transport does.</param>
/// <param name="logs">Loggers.</param>
internal sealed class ClientListener(ListeningSocket socket, bool isEncrypted, SocketPoller[] pollers, ILoggerFactory logs) : IConnectionListener
{
    // Waiting for data first costs a second system call for every read; this costs 4 KiB an idle connection.
    private readonly SocketConnectionContextFactory _connections = new(
        new SocketConnectionFactoryOptions { UnsafePreferInlineScheduling = true, WaitForDataBeforeAllocatingBuffer = false },
        logs.CreateLogger("sockets"));

    private int _lastPoller;

    /// <inheritdoc/>
    public EndPoint EndPoint => socket.EndPoint;

    /// <inheritdoc/>
    public ValueTask<ConnectionContext?> AcceptAsync(CancellationToken cancellationToken = default) => socket.AcceptAsync(Connect, cancellationToken);

    /// <inheritdoc/>
    public ValueTask UnbindAsync(CancellationToken cancellationToken = default)
    {
        socket.Dispose();
        return default;
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        await UnbindAsync();
        _connections.Dispose();
    }

    private ConnectionContext Connect(Socket accepted) =>
        isEncrypted ? new TlsConnection(accepted)
        : pollers.Length > 0 ? pollers[_lastPoller = (_lastPoller + 1) % pollers.Length].Add(accepted)
        : _connections.Create(accepted);
}
