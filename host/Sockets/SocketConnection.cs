using System.IO.Pipelines;
using System.Net;
using System.Net.Sockets;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http.Features;

namespace Marekvs.Host.Sockets;

/// <summary>A connection that Kestrel hands on and ends, but whose socket the node reads and writes itself.</summary>
internal abstract class SocketConnection : ConnectionContext, IDuplexPipe, IConnectionSocketFeature
{
    protected SocketConnection(Socket socket)
    {
        (Socket, LocalEndPoint, RemoteEndPoint) = (socket, socket.LocalEndPoint, socket.RemoteEndPoint);
        (ConnectionId, Transport) = ($"socket-{socket.Handle}", this);
        Features.Set<IConnectionSocketFeature>(this);
    }

    public sealed override string ConnectionId { get; set; }

    public sealed override EndPoint? LocalEndPoint { get; set; }

    public sealed override EndPoint? RemoteEndPoint { get; set; }

    /// <summary>Outlasts the connection: other threads wake a session without knowing that it has ended.</summary>
    public sealed override IDuplexPipe Transport { get; set; }

    public sealed override IFeatureCollection Features { get; } = new FeatureCollection();

    public sealed override IDictionary<object, object?> Items { get; set; } = new ConnectionItems();

    public Socket Socket { get; }

    public abstract PipeReader Input { get; }

    public abstract PipeWriter Output { get; }

    /// <summary>Ends both directions, behind what the system has yet to send.</summary>
    protected void ShutDown()
    {
        try
        {
            Socket.Shutdown(SocketShutdown.Both);
        }
        catch (Exception e) when (e is SocketException or ObjectDisposedException)
        {
            // It has ended already.
        }
    }
}
