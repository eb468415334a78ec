using System.IO.Pipelines;
using System.Net;
using System.Net.WebSockets;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Services;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http;

namespace Marekvs.Modules.Http.WebConsole;

/// <summary>
/// A page as a client like any other, so that passwords, access rules and limits hold for it without being written twice.
/// Each message of its WebSocket is one of <see cref="ConsoleCommands"/>; anything else ends the connection. Replies go
/// back as RESP.
/// </summary>
internal sealed class ConsoleConnection : IClientTransport
{
    private readonly WebSocket _socket;
    private readonly Pipe _commands = new();

    public ConsoleConnection(HttpContext context, WebSocket socket)
    {
        _socket = socket;
        LocalEndPoint = new IPEndPoint(context.Connection.LocalIpAddress!, context.Connection.LocalPort);
        RemoteEndPoint = new IPEndPoint(context.Connection.RemoteIpAddress!, context.Connection.RemotePort);
        Output = PipeWriter.Create(WebSocketStream.Create(socket, WebSocketMessageType.Binary));
        CloseRequested = context.Features.Get<IConnectionLifetimeNotificationFeature>()?.ConnectionClosedRequested ?? default;
    }

    public IPEndPoint LocalEndPoint { get; }

    public IPEndPoint RemoteEndPoint { get; }

    public CancellationToken CloseRequested { get; }

    public PipeReader Input => _commands.Reader;

    public PipeWriter Output { get; }

    public async Task ServeAsync(IClientGateway clients)
    {
        Task receiving = ReceiveAsync();
        await clients.ServeAsync(this);
        await Input.CompleteAsync();
        _socket.Abort();
        await receiving;
    }

    public void Abort() => _socket.Abort();

    private async Task ReceiveAsync()
    {
        byte[] buffer = new byte[Limits.ConsoleMessageBytesMax];
        try
        {
            while (ConsoleCommands.Translate((await ReceiveMessageAsync(buffer)).Span) is { } command)
            {
                await _commands.Writer.WriteAsync(command);
            }
        }
        catch (Exception gone) when (gone is WebSocketException or OperationCanceledException or ObjectDisposedException)
        {
            // The page has left, or was sent away.
        }
        finally
        {
            await _commands.Writer.CompleteAsync();
        }
    }

    /// <returns>Nothing for one that is too long, and at the end.</returns>
    private async Task<Memory<byte>> ReceiveMessageAsync(Memory<byte> buffer)
    {
        for (int length = 0; length < buffer.Length;)
        {
            ValueWebSocketReceiveResult part = await _socket.ReceiveAsync(buffer[length..], CancellationToken.None);
            length += part.Count;
            if (part.EndOfMessage)
            {
                return buffer[..length];
            }
        }

        return default;
    }
}
