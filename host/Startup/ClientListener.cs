using System.ComponentModel;
using System.Net;
using System.Net.Sockets;
using Marekvs.Host.Settings;
using Marekvs.Host.Sockets;
using Marekvs.Host.Tls;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;
using Microsoft.Extensions.Logging;

namespace Marekvs.Host.Startup;

/// <summary>Listens for Kestrel, which takes every failure to accept for a client that left and tries again at once,
/// for ever when the process has no descriptor left.</summary>
/// <param name="settings">The live settings.</param>
/// <param name="atStart">The other settings.</param>
/// <param name="time">The clock.</param>
/// <param name="logs">Loggers.</param>
internal sealed class ClientListenerFactory(LiveSettings settings, NodeSettings atStart, TimeProvider time, ILoggerFactory logs)
    : IConnectionListenerFactory, IDisposable
{
    private readonly ClientRoom _room = new();
    private readonly SocketPoller[] _pollers =
        [.. Enumerable.Range(0, OperatingSystem.IsLinux() ? atStart.SocketThreads : 0).Select(i => new SocketPoller($"sockets-{i}"))];

    /// <summary>Ends the threads, once all connections are closed.</summary>
    public void Dispose() => Array.ForEach(_pollers, static poller => poller.Dispose());

    /// <inheritdoc/>
    public ValueTask<IConnectionListener> BindAsync(EndPoint endpoint, CancellationToken cancellationToken = default)
    {
        try
        {
            Socket socket = endpoint is NodePort port
                ? port.Bind()
                : UnixSocketFile.Bind((UnixDomainSocketEndPoint)endpoint, atStart.Get(SettingTable.UnixSocketMode));
            socket.Listen(atStart.Get(SettingTable.Backlog));
            return ValueTask.FromResult<IConnectionListener>(new ClientListener(socket, _room, settings, time, logs)
            {
                IsEncrypted = endpoint is NodePort { IsEncrypted: true },
                Pollers = endpoint is NodePort { SpeaksHttp: true } ? [] : _pollers,
            });
        }
        catch (Exception e) when (e is SocketException or UnauthorizedAccessException)
        {
            throw new IOException($"Failed to bind to address {endpoint}: {e.Message.ToLowerInvariant()}.", e);
        }
    }
}

/// <summary>Takes connections from a socket that listens.</summary>
internal sealed class ClientListener : IConnectionListener
{
    private const int ProbesUntilDead = 3;

    // The longest that Linux takes.
    private const int SilentSecondsMax = 32_767;

    private static readonly TimeSpan AcceptAgainAfter = TimeSpan.FromMilliseconds(50);

    private readonly Socket _socket;
    private readonly ClientRoom _room;
    private readonly LiveSettings _settings;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private readonly SocketConnectionContextFactory _connections;
    private readonly CancellationTokenSource _end = new();
    private bool _isShort;
    private int _lastPoller;

    public ClientListener(
        Socket socket, ClientRoom room, LiveSettings settings, TimeProvider time, ILoggerFactory logs)
    {
        (_socket, _room, _settings, _time) = (socket, room, settings, time);
        _logger = logs.CreateLogger("Marekvs");

        // Waiting for data first costs a second system call for every read; this costs 4 KiB an idle connection.
        var options = new SocketConnectionFactoryOptions
        {
            UnsafePreferInlineScheduling = true,
            WaitForDataBeforeAllocatingBuffer = false,
        };
        _connections = new SocketConnectionContextFactory(options, logs.CreateLogger("sockets"));
    }

    /// <summary>Whether its clients speak TLS.</summary>
    public bool IsEncrypted { get; init; }

    /// <summary>Those that take plain connections in turn; without any, Kestrel's transport does.</summary>
    public IReadOnlyList<SocketPoller> Pollers { get; init; } = [];

    /// <inheritdoc/>
    public EndPoint EndPoint => _socket.LocalEndPoint!;

    /// <inheritdoc/>
    public async ValueTask<ConnectionContext?> AcceptAsync(CancellationToken cancellationToken = default)
    {
        while (!_end.IsCancellationRequested)
        {
            try
            {
                if (!_room.TryTake())
                {
                    await WaitAsync("too few file descriptors are left");
                    continue;
                }

                Socket accepted = await _socket.AcceptAsync(cancellationToken);
                _isShort = false;
                if (TryConnect(accepted) is { } connection)
                {
                    return connection;
                }
            }
            catch (SocketException e) when (!_end.IsCancellationRequested)
            {
                await OnFailureAsync(e);
            }
            catch (OutOfMemoryException)
            {
                // Kestrel would stop accepting for good.
                Thread.Yield();
            }
            catch (Exception e) when (e is SocketException or ObjectDisposedException)
            {
                return null;
            }
        }

        return null;
    }

    /// <inheritdoc/>
    public async ValueTask UnbindAsync(CancellationToken cancellationToken = default)
    {
        await _end.CancelAsync();
        _socket.Dispose();
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        await UnbindAsync();
        _connections.Dispose();
    }

    /// <summary>A client that left before it was accepted says nothing of the next one. Whatever else keeps the
    /// system from accepting lasts for a while.</summary>
    private Task OnFailureAsync(SocketException failure) =>
        failure.SocketErrorCode is SocketError.ConnectionReset or SocketError.ConnectionAborted
            ? Task.CompletedTask
            : WaitAsync(failure.Message);

    /// <summary>Waits before the next attempt: this thread serves others.</summary>
    private async Task WaitAsync(string reason)
    {
        if (!_isShort)
        {
            _isShort = true;
            _logger.LogWarning(
                "No new client can be accepted on {Address}: {Reason}. Those connected are served; others wait until "
                + "some leave. Raise the limit of open files (ulimit -n) or lower limits.clients", EndPoint, reason);
        }

        await Task.Delay(AcceptAgainAfter, _time, _end.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    /// <returns>Null when the client has left already, or the system watches no more sockets.</returns>
    private ConnectionContext? TryConnect(Socket accepted)
    {
        try
        {
            if (accepted.LocalEndPoint is IPEndPoint)
            {
                accepted.NoDelay = true;
                KeepAlive(accepted, Math.Min(_settings.KeepAliveSeconds, SilentSecondsMax));
            }

            return IsEncrypted ? new TlsConnection(accepted)
                : Pollers.Count > 0 ? Pollers[_lastPoller = (_lastPoller + 1) % Pollers.Count].Add(accepted)
                : _connections.Create(accepted);
        }
        catch (Win32Exception e)
        {
            _logger.Log(e is SocketException ? LogLevel.Debug : LogLevel.Warning, "A new client was closed: {Reason}", e.Message);
            accepted.Dispose();
            return null;
        }
    }

    /// <summary>Lets the system ask a silent client whether it is still there, so that who lost its machine or its
    /// line is noticed, and network equipment does not forget who is only silent.</summary>
    private static void KeepAlive(Socket socket, int seconds)
    {
        if (seconds <= 0)
        {
            return;
        }

        try
        {
            socket.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.KeepAlive, true);
            socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveTime, seconds);
            socket.SetSocketOption(
                SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveInterval, Math.Max(1, seconds / ProbesUntilDead));
            socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveRetryCount, ProbesUntilDead);
        }
        catch (SocketException e) when (e.SocketErrorCode == SocketError.ProtocolOption)
        {
            // Wine lacks some of these options. The system's defaults apply then.
        }
    }
}
