using Marekvs.Abstractions.Hosting;
using Marekvs.Cluster.Coordination;
using Marekvs.Host.Commands;
using Marekvs.Host.Connections;
using Marekvs.Host.Settings;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Marekvs.Host.Startup;

/// <summary>
/// The RESP ports of a node, whose connections Kestrel accepts and closes, and the network services of its modules.
/// </summary>
internal sealed class Listeners : IAsyncDisposable
{
    private static readonly TimeSpan StopWithin = TimeSpan.FromSeconds(5);

    private readonly WebApplication _application;
    private readonly Dispatcher _dispatcher;
    private readonly ModulePort[] _ofModules;
    private readonly INetworkService[] _services;
    private readonly List<INetworkService> _started = [];

    private Listeners(WebApplication application, Dispatcher dispatcher, NodePorts ports, ModulePort[] ofModules, INetworkService[] services) =>
        (_application, _dispatcher, Ports, _ofModules, _services) = (application, dispatcher, ports, ofModules, services);

    public NodePorts Ports { get; }

    public static Listeners Build(NodeBlueprint blueprint)
    {
        NodeSettings settings = blueprint.Settings;
        WebApplicationBuilder builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.Services.AddSingleton(blueprint.Logs);
        builder.Services.AddSingleton<IHostLifetime, NoHostLifetime>();
        builder.Services.Configure<HostOptions>(host => host.ShutdownTimeout = StopWithin);
        var dispatcher = new Dispatcher(
            keyspace: null, blueprint.Table, blueprint.Clients, blueprint.Logs.CreateLogger<Dispatcher>())
        {
            Opening = blueprint.Data.Opening,
        };
        var handler = new RespConnectionHandler(blueprint.Clients, dispatcher, blueprint.Logs.CreateLogger<RespConnectionHandler>());
        blueprint.Gateway.Handler = handler.OnConnectedAsync;
        ConnectionDelegate admit(bool isStandalone) =>
            connection => DrainGate.AdmitAsync(blueprint.Lifetime, connection, admitted => handler.ServeAsync(admitted, isStandalone));
        ModulePort[] ofModules =
        [
            .. from listener in blueprint.Plugins.Extensions.OfType<IRespListener>()
               let options = listener.Options
               where options is not null
               select new ModulePort(listener, options, blueprint.Live.MaxClients, blueprint.Data.Opening, blueprint.Time, blueprint.Logs),
        ];
        var ports = new NodePorts(settings, blueprint.Addresses, blueprint.Tls, blueprint.Time, blueprint.Logs.CreateLogger("tls"));
        builder.WebHost.UseKestrelCore().ConfigureKestrel(
            kestrel => ports.AddTo(kestrel, admit(isStandalone: false), admit(isStandalone: true), ofModules));

        // The factory that was added last is asked first.
        builder.Services.AddSingleton<IConnectionListenerFactory>(_ => new ClientListenerFactory(blueprint.Ports, settings.SocketThreads, blueprint.Logs));
        return new Listeners(builder.Build(), dispatcher, ports, ofModules, [.. blueprint.Plugins.Extensions.OfType<INetworkService>()]);
    }

    /// <summary>Binds and listens.</summary>
    /// <exception cref="IOException">An address cannot be bound.</exception>
    public async Task StartAsync()
    {
        await _application.StartAsync();
        Ports.Publish();
        foreach (INetworkService service in _services)
        {
            await service.StartAsync();
            _started.Add(service);
        }
    }

    /// <summary>The data is open: commands run on it once the refusal ends.</summary>
    public void Open(NodeBlueprint blueprint, CallRouter? router)
    {
        _dispatcher.Router = router;
        _dispatcher.Keyspace = blueprint.Data.Keyspace;
    }

    /// <summary>Stops listening, lets commands in flight end, closes every connection.</summary>
    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll([_application.StopAsync(), .. _started.Select(StopAsync)]);
        await _application.DisposeAsync();
        Array.ForEach(_ofModules, static port => port.Dispose());
    }

    private async Task StopAsync(INetworkService service)
    {
        try
        {
            await service.StopAsync();
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            // The data must still be closed.
            _application.Logger.LogError(e, "{Extension} failed to stop", service.GetType().FullName);
        }
    }

    /// <summary>Signals are the node's own business.</summary>
    private sealed class NoHostLifetime : IHostLifetime
    {
        public Task WaitForStartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
    }
}
