using Marekvs.Abstractions.Hosting;
using Marekvs.Abstractions.Services;
using Marekvs.Modules.Http.WebConsole;
using Microsoft.Extensions.Logging;
using Prometheus;

namespace Marekvs.Modules.Http;

/// <summary>The HTTP port: health checks, status, metrics, draining and the console.</summary>
public sealed class HttpService : INetworkService, IStoreObserver, IBackgroundJob
{
    private readonly StorageMeters _storage;
    private readonly NodeMetrics _metrics;
    private readonly LoadHistory _history;
    private readonly HttpServer _server;

    public HttpService(
        INodeSettings settings, INodeState node, INodeDrain drain, INodePorts ports, INodeTls tls, INodeStatistics statistics,
        ICommandStatistics commands, IClusterTopology cluster, IAccessControl access, IClientGateway clients, ILoadedExtensions extensions,
        IClusterMaintenance maintenance, TimeProvider time, ILoggerFactory logs)
    {
        var errors = new RecentErrors(time);
        logs.AddProvider(errors);
        CollectorRegistry registry = Metrics.NewCustomRegistry();
        MetricFactory factory = Metrics.WithCustomRegistry(registry);
        _storage = new StorageMeters(factory);
        _metrics = new NodeMetrics(
            registry, new ModuleMetrics(extensions, factory, logs.CreateLogger("modules")), settings, node, statistics, commands, cluster);
        _history = new LoadHistory(statistics, commands, time);
        var machineNames = new Lazy<IReadOnlyList<string>>(HostNames.OfMachine);
        var names = new HostNames(settings.Read<IReadOnlyList<string>>(HttpAccess.NamesSetting), () => machineNames.Value.Append(cluster.View.Self.Host));
        var endpoints = new NodeEndpoints(
            node, drain, statistics, cluster, _metrics, new StatusDocument(settings, node, drain, statistics, cluster, extensions, errors),
            new ConsoleEndpoints(_history, clients),
            new HttpAccess(access, settings, names, logs.CreateLogger("Marekvs")), maintenance);
        _server = new HttpServer(settings, ports, tls, endpoints.HandleAsync, logs);
    }

    public TimeSpan Interval => TimeSpan.FromSeconds(1);

    public Task StartAsync()
    {
        _metrics.Register();
        return _server.StartAsync();
    }

    public Task StopAsync() => _server.StopAsync();

    public ValueTask<bool> RunStepAsync(CancellationToken stopping)
    {
        _history.Tick();
        return new(false);
    }

    public void OnEnded(StoreOperation operation, TimeSpan duration) => _storage[operation].Seconds.Observe(duration.TotalSeconds);

    public void OnFailed(StoreOperation operation) => _storage[operation].Failures.Inc();

    public void OnCommitted(long bytes) => _storage.CommittedBytes.Inc(bytes);
}
