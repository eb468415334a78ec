using System.Net;
using System.Net.Sockets;
using Marekvs.Abstractions.Services;

namespace Marekvs.Host.Startup;

/// <summary>A port on one address, with what is to be known to bind it. Kestrel hands it to the listener unread.</summary>
/// <param name="address">Null for every address of the machine.</param>
/// <param name="number">The port, asked when it is bound: it may be the one that the system chose for another address.</param>
internal sealed class NodePort(IPAddress? address, Func<int> number) : EndPoint
{
    /// <summary>Whether its clients speak TLS.</summary>
    public bool IsEncrypted { get; init; }

    /// <summary>Whether there are others with its number, so that <c>::</c> must leave IPv4 to them.</summary>
    public bool HasSiblings { get; init; }

    /// <summary>Whether any other number will do when its own is taken.</summary>
    public bool Yields { get; init; }

    /// <summary>Where it listens, once it is bound.</summary>
    public IPEndPoint? Bound { get; private set; }

    /// <exception cref="SocketException">It cannot be bound.</exception>
    public Socket Bind()
    {
        try
        {
            return Bind(address ?? IPAddress.IPv6Any, number());
        }
        catch (SocketException e) when (e.SocketErrorCode == SocketError.AddressAlreadyInUse && Yields)
        {
            return Bind(address ?? IPAddress.Any, 0);
        }
        catch (SocketException e) when (e.SocketErrorCode != SocketError.AddressAlreadyInUse && address is null)
        {
            return Bind(IPAddress.Any, number());
        }
    }

    public override string ToString() => new ListenAddress(address, number()).ToString();

    private Socket Bind(IPAddress local, int port)
    {
        var socket = new Socket(local.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
        try
        {
            if (local.Equals(IPAddress.IPv6Any))
            {
                socket.DualMode = address is null || !HasSiblings;
            }

            socket.Bind(new IPEndPoint(local, port));
            Bound = (IPEndPoint)socket.LocalEndPoint!;
            return socket;
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }
}
