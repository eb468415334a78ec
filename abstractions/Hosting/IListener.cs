using System.Net;

namespace Marekvs.Abstractions.Hosting;

/// <summary>Serves a protocol on a TCP port of its own. The node accepts up to <see cref="Limits.ListenerConnectionsMax"/> connections
/// at a time. Authentication and encryption are the listener's job.</summary>
public interface IListener
{
    /// <summary>Where to listen, or null for nowhere. Port 0 picks a free port.</summary>
    IPEndPoint? Address { get; }

    /// <summary>Called before the first connection.</summary>
    /// <param name="address">The address that was bound.</param>
    void OnListening(IPEndPoint address)
    {
    }

    /// <summary>Serves one connection, which is closed afterwards. An exception is logged.</summary>
    /// <param name="connection">The connection.</param>
    /// <param name="stopping">Cancelled when the node stops, which waits for this method.</param>
    Task ServeAsync(Stream connection, CancellationToken stopping);
}
