using System.ComponentModel;
using System.Net;
using System.Net.Sockets;
using Marekvs.Abstractions.Services;
using Marekvs.Host.Settings;
using Microsoft.Extensions.Logging;

namespace Marekvs.Host.Startup;

/// <summary>Takes connections from a socket that listens. Kestrel's own listener takes every failure to accept for a client that left
/// and tries again at once, for ever when the process has no descriptor left.</summary>
internal sealed class ListeningSocket : IListeningSocket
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
    private readonly CancellationTokenSource _end = new();
    private bool _isShort;

    public ListeningSocket(
        Socket socket, ClientRoom room, LiveSettings settings, TimeProvider time, ILoggerFactory logs)
    {
        (_socket, _room, _settings, _time) = (socket, room, settings, time);
        _logger = logs.CreateLogger("Marekvs");
    }

    /// <inheritdoc/>
    public EndPoint EndPoint => _socket.LocalEndPoint!;

    /// <inheritdoc/>
    public async ValueTask<T?> AcceptAsync<T>(Func<Socket, T> connect, CancellationToken cancellation)
        where T : class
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

                Socket accepted = await _socket.AcceptAsync(cancellation);
                _isShort = false;
                if (TryConnect(accepted, connect) is { } connection)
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
    public void Dispose()
    {
        _end.Cancel();
        _socket.Dispose();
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
    private T? TryConnect<T>(Socket accepted, Func<Socket, T> connect)
        where T : class
    {
        try
        {
            if (accepted.LocalEndPoint is IPEndPoint)
            {
                accepted.NoDelay = true;
                KeepAlive(accepted, Math.Min(_settings.KeepAliveSeconds, SilentSecondsMax));
            }

            return connect(accepted);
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
