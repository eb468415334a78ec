using System.Net;
using System.Net.Sockets;
using Marekvs.Abstractions.Cluster;

namespace Marekvs.Abstractions.Services;

/// <summary>Opens ports, and records where the members of the cluster listen.</summary>
public interface INodePorts
{
    /// <summary>Opens a port that shares the node's backlog, keepalive and file descriptor limits.</summary>
    /// <param name="address">Where to listen.</param>
    /// <param name="mayUseFreePort">Whether any free port is acceptable if that one is taken.</param>
    /// <exception cref="IOException">The address cannot be bound.</exception>
    IListeningSocket Listen(ListenAddress address, bool mayUseFreePort);

    /// <summary>Publishes a port in the start log and to the cluster. Call it before the data is open.</summary>
    void Publish(PortRole role, IPEndPoint address);

    /// <summary>A member's port for a role, or 0 if it has none.</summary>
    int PortOf(ClusterMember member, PortRole role);

    /// <summary>The port on which Redis clients reach a member: its TLS port if they use TLS and it has one.</summary>
    int ClientPortOf(ClusterMember member, bool isEncrypted);
}

/// <summary>The ports that nodes announce besides those for Redis clients.</summary>
public enum PortRole
{
    /// <summary>Health checks and metrics.</summary>
    Http,

    /// <summary>The Sentinel protocol.</summary>
    Sentinel,
}

/// <summary>An open port. Disposing it ends a pending accept, but no connection.</summary>
public interface IListeningSocket : IDisposable
{
    /// <summary>The address that was bound.</summary>
    EndPoint EndPoint { get; }

    /// <summary>Waits for a client, and retries after transient failures.</summary>
    /// <param name="connect">Wraps the accepted socket.</param>
    /// <param name="cancellation">Ends the wait.</param>
    /// <returns>Null once the port is closed.</returns>
    ValueTask<T?> AcceptAsync<T>(Func<Socket, T> connect, CancellationToken cancellation)
        where T : class;
}
