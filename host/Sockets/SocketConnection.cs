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

    /// <summary>Ends what is sent, behind what the system has yet to send.</summary>
    /// <remarks>Were receiving ended too, Linux would no longer tell of room. A client that waits for some would not send, so
    /// get no reset, and hang for a minute.</remarks>
    public void ShutDown()
    {
        try
        {
            Socket.Shutdown(SocketShutdown.Send);
        }
        catch (Exception e) when (e is SocketException or ObjectDisposedException)
        {
            // It has ended already.
        }
    }
}
