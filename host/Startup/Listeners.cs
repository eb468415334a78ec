using System.Net;
using Marekvs.Abstractions.Cluster;
using Marekvs.Host.Builtins;
using Marekvs.Host.Commands;
using Marekvs.Host.Connections;
using Marekvs.Host.Http;
using Marekvs.Host.Routing;
using Marekvs.Host.Settings;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace Marekvs.Host.Startup;

/// <summary>
/// The two sockets of a node, both served by Kestrel: Redis's protocol on one, HTTP on the other. Kestrel's limits
/// are about HTTP; connections of the first are bounded by the node's own.
/// </summary>
internal sealed class Listeners : IAsyncDisposable
{
    private static readonly TimeSpan StopWithin = TimeSpan.FromSeconds(5);

    private readonly WebApplication _application;
    private readonly Dispatcher _dispatcher;
    private readonly ListenOptions _resp;
    private readonly ListenOptions _http;

    private Listeners(WebApplication application, Dispatcher dispatcher, ListenOptions resp, ListenOptions http) =>
        (_application, _dispatcher, _resp, _http) = (application, dispatcher, resp, http);

    /// <summary>Where clients connect, once started.</summary>
    public IPEndPoint Resp => _resp.IPEndPoint!;

    /// <summary>Where HTTP is served, once started.</summary>
    public IPEndPoint Http => _http.IPEndPoint!;

    public static Listeners Build(NodeBlueprint blueprint)
    {
        NodeSettings settings = blueprint.Settings;
        var server = blueprint.Server;
        WebApplicationBuilder builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.Services.AddSingleton(blueprint.Logs);
        builder.Services.AddSingleton<IHostLifetime, NoHostLifetime>();
        builder.Services.Configure<HostOptions>(host => host.ShutdownTimeout = StopWithin);
        builder.Services.AddSingleton(server.Clients);
        var dispatcher = new Dispatcher(
            keyspace: null, server.Table, server.Clients, blueprint.Logs.CreateLogger<Dispatcher>())
        {
            Opening = server.Opening,
        };
        builder.Services.AddSingleton(dispatcher);
        builder.Services.AddSingleton<RespConnectionHandler>();

        ListenOptions? resp = null;
        ListenOptions? http = null;
        builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel =>
        {
            kestrel.AddServerHeader = false;
            Listen(kestrel, settings.Get(SettingTable.RespAddress), listen =>
            {
                resp = listen;
                listen.Use(next => connection => DrainGate.AdmitAsync(server.Lifetime, connection, next));
                listen.UseConnectionHandler<RespConnectionHandler>();
            });
            Listen(kestrel, settings.Get(SettingTable.HttpAddress), listen =>
            {
                http = listen;
                var connections = new HttpConnections();
                listen.Use(next => connection => connections.ServeAsync(connection, next));
                listen.Protocols = HttpProtocols.Http1;
            });
        });

        // The factory that was added last is asked first.
        builder.Services.AddSingleton<IConnectionListenerFactory>(new ClientListenerFactory(
            server.Live, settings.Get(SettingTable.Backlog), server.Time, blueprint.Logs));
        WebApplication application = builder.Build();
        var endpoints = new NodeEndpoints(server, blueprint.Metrics, blueprint.Logs);
        application.Run(endpoints.HandleAsync);

        // The endpoints above are configured when the options are first read.
        _ = application.Services.GetRequiredService<IOptions<KestrelServerOptions>>().Value;
        return new Listeners(application, dispatcher, resp!, http!);
    }

    /// <summary>Binds and listens.</summary>
    /// <exception cref="IOException">An address cannot be bound.</exception>
    public Task StartAsync() => _application.StartAsync();

    /// <summary>The data is open: commands run on it once the refusal ends.</summary>
    public void Open(NodeBlueprint blueprint, RoutedExecutor executor)
    {
        _dispatcher.Routes = RoutesOf(blueprint, executor);
        _dispatcher.Keyspace = blueprint.Server.Keyspace;
    }

    /// <summary>Stops listening, lets commands in flight end, closes every connection.</summary>
    public async ValueTask DisposeAsync()
    {
        await _application.StopAsync();
        await _application.DisposeAsync();
    }

    private static CommandRoutes? RoutesOf(NodeBlueprint blueprint, RoutedExecutor executor)
    {
        (ServerContext server, NodeSettings settings) = (blueprint.Server, blueprint.Settings);
        if (server.Cluster is not ICommandRouter router)
        {
            return null;
        }

        ushort self = (ushort)settings.Get(SettingTable.NodeId);
        executor.Scripts = server.Clients.Scripts;

        // A lead for all has to have all data.
        if (settings.Get(SettingTable.LeadsAsOne) && server.Cluster.Leases is null)
        {
            executor.Runs = new RunsHere(server.Clients);
            executor.Lead = new OneLead(
                router, self, blueprint.Shared.Open("routing"), executor.Runs, server.Time,
                blueprint.Logs.CreateLogger("routing"));
            executor.Questions = [.. executor.Questions, executor.Lead];
            server.Nested.Lead = executor.Lead;
        }

        var routes = new CommandRoutes(
            router, self, executor,
            new RoutingSettings(settings.Get(SettingTable.RoutesDestructive), settings.Get(SettingTable.RoutedCounters)),
            server.Clients, server.Table)
        {
            OwnersChanged = blueprint.Shared.Compare,
        };
        if (executor.Runs is not null)
        {
            executor.Runs.Reconsider = routes.SendWaitingOnward;
        }

        // Nodes may have been connected before there was anybody to tell.
        blueprint.Shared.Compare();

        return routes;
    }

    private static void Listen(KestrelServerOptions kestrel, ListenAddress address, Action<ListenOptions> configure)
    {
        if (address.Address is null)
        {
            kestrel.ListenAnyIP(address.Port, configure);
        }
        else
        {
            kestrel.Listen(address.Address, address.Port, configure);
        }
    }

    /// <summary>Signals are the node's own business.</summary>
    private sealed class NoHostLifetime : IHostLifetime
    {
        public Task WaitForStartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
    }
}
