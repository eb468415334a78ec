using Marekvs.Abstractions.Services;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;

namespace Marekvs.Host.Services;

/// <summary>Presents a module's transport to the connection handler as a Kestrel connection.</summary>
internal sealed class ClientGateway : IClientGateway
{
    /// <summary>Set before any port opens.</summary>
    public ConnectionDelegate? Handler { get; set; }

    public async Task ServeAsync(IClientTransport transport)
    {
        ConnectionDelegate handler = Handler ?? throw new InvalidOperationException("the node does not accept clients yet");
        await using var connection = new Connection(transport);
        await handler(connection);
    }

    private sealed class Connection : DefaultConnectionContext, IConnectionLifetimeNotificationFeature
    {
        private readonly IClientTransport _transport;

        public Connection(IClientTransport transport)
        {
            (_transport, Transport, ConnectionClosedRequested) = (transport, transport, transport.CloseRequested);
            (LocalEndPoint, RemoteEndPoint) = (transport.LocalEndPoint, transport.RemoteEndPoint);
            Features.Set<IConnectionLifetimeNotificationFeature>(this);
        }

        public CancellationToken ConnectionClosedRequested { get; set; }

        public void RequestClose() => _transport.Abort();

        public override void Abort(ConnectionAbortedException abortReason) => _transport.Abort();
    }
}
