using System.Net;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Services;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Https;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Marekvs.Modules.Http;

/// <summary>Runs Kestrel on a port that the node has opened.</summary>
internal sealed class HttpServer(INodeSettings settings, INodePorts ports, INodeTls tls, RequestDelegate handle, ILoggerFactory logs)
{
    private const string AddressSetting = "listen.http";

    private static readonly TimeSpan StopWithin = TimeSpan.FromSeconds(5);

    private WebApplication? _application;

    /// <exception cref="IOException">The address cannot be bound.</exception>
    public async Task StartAsync()
    {
        ListenAddress address = settings.Read<ListenAddress>(AddressSetting);

        // Who starts a node as redis-server has not thought of this port, which another node or an exporter may have.
        IListeningSocket socket = ports.Listen(address, settings.HasRedisDirectives && $"{address}" == settings.Describe(AddressSetting).Default);
        var bound = (IPEndPoint)socket.EndPoint;
        try
        {
            _application = Build(socket, bound);
            await _application.StartAsync();
        }
        catch
        {
            socket.Dispose();
            throw;
        }

        ports.Publish(PortRole.Http, bound);
    }

    public async Task StopAsync()
    {
        await _application!.StopAsync();
        await _application.DisposeAsync();
    }

    private WebApplication Build(IListeningSocket socket, IPEndPoint bound)
    {
        WebApplicationBuilder builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.Services.AddSingleton(logs);
        builder.Services.AddSingleton<IHostLifetime, NoHostLifetime>();
        builder.Services.Configure<HostOptions>(host => host.ShutdownTimeout = StopWithin);
        builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel =>
        {
            kestrel.AddServerHeader = false;
            kestrel.Listen(bound, Configure);
        });

        // The factory that was added last is asked first.
        builder.Services.AddSingleton<IConnectionListenerFactory>(new Transport(socket, logs));
        WebApplication application = builder.Build();
        application.UseWebSockets();
        application.Run(handle);
        return application;
    }

    private void Configure(ListenOptions listen)
    {
        var connections = new HttpConnections();
        listen.Use(next => connection => connections.ServeAsync(connection, next));
        listen.Protocols = HttpProtocols.Http1;
        if (settings.Read<bool>("tls.http"))
        {
            listen.UseHttps(new TlsHandshakeCallbackOptions
            {
                OnConnection = _ => new(tls.ForHttp()),
                HandshakeTimeout = TimeSpan.FromSeconds(Limits.HandshakeSecondsMax),
            });
        }
    }

    private sealed class Transport(IListeningSocket socket, ILoggerFactory logs) : IConnectionListenerFactory, IConnectionListener
    {
        private readonly SocketConnectionContextFactory _connections = new(
            new SocketConnectionFactoryOptions { UnsafePreferInlineScheduling = true, WaitForDataBeforeAllocatingBuffer = false },
            logs.CreateLogger("sockets"));

        public EndPoint EndPoint => socket.EndPoint;

        public ValueTask<IConnectionListener> BindAsync(EndPoint endpoint, CancellationToken cancellationToken = default) => new(this);

        public ValueTask<ConnectionContext?> AcceptAsync(CancellationToken cancellationToken = default) =>
            socket.AcceptAsync(_connections.Create, cancellationToken);

        public ValueTask UnbindAsync(CancellationToken cancellationToken = default)
        {
            socket.Dispose();
            return default;
        }

        public async ValueTask DisposeAsync()
        {
            await UnbindAsync();
            _connections.Dispose();
        }
    }

    /// <summary>The node handles signals itself.</summary>
    private sealed class NoHostLifetime : IHostLifetime
    {
        public Task WaitForStartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
    }
}
