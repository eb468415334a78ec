using System.Net;
using System.Net.Sockets;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Hosting;
using Microsoft.Extensions.Logging;

namespace Marekvs.Host.Extensions;

/// <summary>Accepts the connections of a module's listener.</summary>
internal sealed class ListenerRunner(IListener listener, TimeProvider time, ILogger logger)
{
    private static readonly TimeSpan RetryAfter = TimeSpan.FromMilliseconds(100);

    /// <summary>Binds at once.</summary>
    /// <returns>A task that ends after the stop, with the last connection.</returns>
    /// <exception cref="SocketException">The address cannot be bound.</exception>
    public Task Start(IPEndPoint address, CancellationToken stopping)
    {
        var socket = new TcpListener(address);
        try
        {
            socket.Start();
            listener.OnListening((IPEndPoint)socket.LocalEndpoint);
        }
        catch
        {
            socket.Dispose();
            throw;
        }

        return Task.Run(() => AcceptAsync(socket, stopping), CancellationToken.None);
    }

    private async Task AcceptAsync(TcpListener socket, CancellationToken stopping)
    {
        List<Task> connections = [];
        using (socket)
        {
            while (!stopping.IsCancellationRequested)
            {
                connections.RemoveAll(static connection => connection.IsCompleted);
                await (connections.Count < Limits.ListenerConnectionsMax ? AcceptOneAsync(socket, connections, stopping) : Task.WhenAny(connections))
                    .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }

        await Task.WhenAll(connections).ConfigureAwait(false);
    }

    private async Task AcceptOneAsync(TcpListener socket, List<Task> connections, CancellationToken stopping)
    {
        try
        {
            Socket accepted = await socket.AcceptSocketAsync(stopping).ConfigureAwait(false);
            connections.Add(Task.Run(() => ServeAsync(accepted, stopping), CancellationToken.None));
        }
        catch (SocketException e)
        {
            logger.LogWarning("The listener {Listener} cannot accept a connection: {Reason}", listener.GetType().FullName, e.Message);
            await Task.Delay(RetryAfter, time, stopping).ConfigureAwait(false);
        }
    }

    private async Task ServeAsync(Socket socket, CancellationToken stopping)
    {
        using (socket)
        {
            try
            {
                await using var connection = new NetworkStream(socket);
                await listener.ServeAsync(connection, stopping).ConfigureAwait(false);
            }
#pragma warning disable CA1031 // A module's failure ends only this connection.
            catch (Exception e)
#pragma warning restore CA1031
            {
                LogLevel level = e is IOException or OperationCanceledException ? LogLevel.Debug : LogLevel.Error;
                logger.Log(level, e, "A connection of the listener {Listener} failed", listener.GetType().FullName);
            }
        }
    }
}
