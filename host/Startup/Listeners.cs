using Marekvs.Cluster.Coordination;
using Marekvs.Host.Commands;
using Marekvs.Host.Connections;
using Marekvs.Host.Http;
using Marekvs.Host.Sentinel;
using Marekvs.Host.Settings;
using Marekvs.Host.WebConsole;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Marekvs.Host.Startup;

/// <summary>
/// The sockets of a node, all served by Kestrel. Its limits are about HTTP; connections that speak Redis's protocol are
/// bounded by the node's own.
/// </summary>
internal sealed class Listeners : IAsyncDisposable
{
    private static readonly TimeSpan StopWithin = TimeSpan.FromSeconds(5);

    private readonly WebApplication _application;
    private readonly Dispatcher _dispatcher;

    private Listeners(WebApplication application, Dispatcher dispatcher, NodePorts ports, SentinelService? sentinel) =>
        (_application, _dispatcher, Ports, Sentinel) = (application, dispatcher, ports, sentinel);

    public NodePorts Ports { get; }

    /// <summary>Null where the node does not answer as one.</summary>
    public SentinelService? Sentinel { get; }

    public static Listeners Build(NodeBlueprint blueprint)
    {
        NodeSettings settings = blueprint.Settings;
        var server = blueprint.Server;
        WebApplicationBuilder builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.Services.AddSingleton(blueprint.Logs);
        builder.Services.AddSingleton<IHostLifetime, NoHostLifetime>();
        builder.Services.Configure<HostOptions>(host => host.ShutdownTimeout = StopWithin);
        var dispatcher = new Dispatcher(
            keyspace: null, server.Table, server.Clients, blueprint.Logs.CreateLogger<Dispatcher>())
        {
            Opening = server.Opening,
        };
        ConnectionDelegate serve = new RespConnectionHandler(
            server.Clients, dispatcher, blueprint.Logs.CreateLogger<RespConnectionHandler>()).OnConnectedAsync;
        SentinelService? sentinel = settings.Get(SettingTable.SentinelPort).IsOpen ? new(server, blueprint.Logs) : null;
        var ports = new NodePorts(server, blueprint.Logs.CreateLogger("tls"));
        builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel =>
        {
            kestrel.AddServerHeader = false;
            ports.AddTo(
                kestrel, connection => DrainGate.AdmitAsync(server.Lifetime, connection, serve),
                sentinel is null ? null : sentinel.ServeAsync);
        });

        // The factory that was added last is asked first.
        builder.Services.AddSingleton<IConnectionListenerFactory>(_ => new ClientListenerFactory(
            server.Live, settings, server.Time, blueprint.Logs));
        WebApplication application = builder.Build();
        var endpoints = new NodeEndpoints(
            server, blueprint.Metrics, new ConsoleEndpoints(blueprint.Sampler.History, serve), blueprint.Logs);
        application.UseWebSockets();
        application.Run(endpoints.HandleAsync);
        return new Listeners(application, dispatcher, ports, sentinel);
    }

    /// <summary>Binds and listens.</summary>
    /// <exception cref="IOException">An address cannot be bound.</exception>
    public Task StartAsync() => _application.StartAsync();

    /// <summary>The data is open: commands run on it once the refusal ends.</summary>
    public void Open(NodeBlueprint blueprint, CallRouter? router)
    {
        _dispatcher.Router = router;
        _dispatcher.Keyspace = blueprint.Server.Keyspace;
    }

    /// <summary>Stops listening, lets commands in flight end, closes every connection.</summary>
    public async ValueTask DisposeAsync()
    {
        await _application.StopAsync();
        await _application.DisposeAsync();
        Sentinel?.Dispose();
    }

    /// <summary>Signals are the node's own business.</summary>
    private sealed class NoHostLifetime : IHostLifetime
    {
        public Task WaitForStartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
    }
}
