using Marekvs.Abstractions;
using Microsoft.AspNetCore.Connections;

namespace Marekvs.Modules.Http;

/// <summary>
/// The open connections of HTTP. There are only so many; when one more comes, the oldest has to go: probes and scrapers
/// connect again, and those who just sit there neither keep them out nor use up the files of the process.
/// </summary>
internal sealed class HttpConnections
{
    private readonly LinkedList<ConnectionContext> _open = [];
    private readonly Lock _lock = new();

    /// <summary>Serves a connection as long as there is room for it.</summary>
    /// <param name="connection">The connection.</param>
    /// <param name="next">Serves it.</param>
    public async Task ServeAsync(ConnectionContext connection, ConnectionDelegate next)
    {
        ConnectionContext? oldest = null;
        LinkedListNode<ConnectionContext> place;
        lock (_lock)
        {
            place = _open.AddLast(connection);
            if (_open.Count > Limits.HttpConnectionsMax)
            {
                oldest = _open.First!.Value;
                _open.RemoveFirst();
            }
        }

        oldest?.Abort(new ConnectionAbortedException("too many connections"));
        try
        {
            await next(connection);
        }
        finally
        {
            lock (_lock)
            {
                if (place.List is not null)
                {
                    _open.Remove(place);
                }
            }
        }
    }
}
