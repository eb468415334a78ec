using System.Collections.ObjectModel;
using System.Net;
using Marekvs.Host.Settings;
using Marekvs.Host.Startup;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Marekvs.Embedded;

/// <summary>A node inside this process. Any Redis client can connect to it, and several can run side by side.</summary>
/// <example><code>
/// await using var node = await MarekvsServer.StartAsync();
/// using var redis = await ConnectionMultiplexer.ConnectAsync(node.ConnectionString);
/// </code></example>
public sealed class MarekvsServer : IHostedService, IAsyncDisposable, IDisposable
{
    private static readonly TimeSpan ReadyPollInterval = TimeSpan.FromMilliseconds(10);

    private readonly MarekvsOptions _options;
    private readonly TaskCompletionSource _stop = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource<NodeBlueprint> _listening = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private Task? _life;

    internal MarekvsServer(MarekvsOptions options) => _options = options;

    /// <summary>The address for Redis clients.</summary>
    /// <exception cref="InvalidOperationException">The server has not started, or has no plaintext port.</exception>
    public IPEndPoint EndPoint => Blueprint.Addresses.RespEndPoint ?? throw new InvalidOperationException("The server has no plaintext port.");

    /// <summary><c>host:port</c>, as most .NET clients take it.</summary>
    public string ConnectionString => EndPoint.ToString();

    /// <summary>The address of the console, <c>/metrics</c> and <c>/status</c>.</summary>
    /// <exception cref="InvalidOperationException">The server has not started, or its feature <c>http</c> is disabled.</exception>
    public IPEndPoint HttpEndPoint => Blueprint.Addresses.HttpEndPoint ?? throw new InvalidOperationException("The feature http is disabled.");

    /// <summary>Completes when the node has stopped, also after <c>SHUTDOWN</c> or a failure of its disk.</summary>
    public Task Stopped => _life ?? throw NotStarted();

    internal string? GossipAddress => _life is { IsCompleted: false } && _listening.Task.IsCompleted && Blueprint.Cluster.Current.IsDistributed
        ? $"{Blueprint.Cluster.Current.View.Self.Host}:{Blueprint.Cluster.Current.View.Self.GossipPort}"
        : null;

    private NodeBlueprint Blueprint => _listening.Task.IsCompleted ? _listening.Task.Result : throw NotStarted();

    /// <summary>Starts a node, and waits until it serves. In a cluster that includes catching up.</summary>
    /// <param name="options">By default a standalone node on a free port, with temporary data.</param>
    /// <param name="cancellationToken">Gives up, and stops the node.</param>
    /// <exception cref="MarekvsStartException">An option is wrong, or the port or the data directory cannot be used.</exception>
    public static async Task<MarekvsServer> StartAsync(MarekvsOptions? options = null, CancellationToken cancellationToken = default)
    {
        var server = new MarekvsServer(options ?? new MarekvsOptions());
        await ((IHostedService)server).StartAsync(cancellationToken).ConfigureAwait(false);
        return server;
    }

    /// <summary>Stops the node in order: it hands over to its cluster and writes a checkpoint.</summary>
    public async ValueTask DisposeAsync()
    {
        _stop.TrySetResult();
        if (_life is not null)
        {
            // A failed start has been reported by its own exception.
            await _life.ConfigureAwait(_listening.Task.IsCompleted ? ConfigureAwaitOptions.None : ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>The same, for containers that are disposed synchronously.</summary>
    public void Dispose() => DisposeAsync().AsTask().GetAwaiter().GetResult();

    async Task IHostedService.StartAsync(CancellationToken cancellationToken)
    {
        // The node's own awaits must not resume on a test framework's or a UI's synchronization context.
        _life ??= Task.Run(LiveAsync, CancellationToken.None);
        try
        {
            while (!_listening.Task.IsCompleted || !Blueprint.Lifetime.IsReady)
            {
                if (await Task.WhenAny(_life, Task.Delay(ReadyPollInterval, TimeProvider.System, cancellationToken)).ConfigureAwait(false) == _life)
                {
                    await _life.ConfigureAwait(false);
                    throw new MarekvsStartException("The node stopped before it served.");
                }

                cancellationToken.ThrowIfCancellationRequested();
            }
        }
        catch
        {
            await DisposeAsync().ConfigureAwait(false);
            throw;
        }
    }

    Task IHostedService.StopAsync(CancellationToken cancellationToken) => DisposeAsync().AsTask();

    private static InvalidOperationException NotStarted() => new("The server has not started.");

    private async Task LiveAsync()
    {
        DirectoryInfo? temporary = _options.DataDirectory is null ? Directory.CreateTempSubdirectory("marekvs-") : null;
        try
        {
            await ServeAsync(_options.DataDirectory ?? temporary!.FullName);
        }
        catch (StartException e)
        {
            throw new MarekvsStartException(e.Message, e.InnerException);
        }
        finally
        {
            temporary?.Delete(recursive: true);
        }
    }

    private async Task ServeAsync(string directory)
    {
        List<string> errors = [];
        NodeSettings settings = SettingsReader.Read(file: "", ReadOnlyDictionary<string, string>.Empty, errors, _options.ToArguments(directory));

        // The node adds a provider of its own, which must not end up in the application's factory.
        using var logs = new LoggerFactory(_options.Logs is { } target ? [new ForwardedLogs(target)] : []);
        await using NodeBlueprint blueprint = NodeBlueprint.Draw(settings, logs, _options.Time, errors, _options.Plugins);
        blueprint.ValidateCluster(errors);
        if (errors.Count > 0)
        {
            throw new MarekvsStartException($"Wrong options:{string.Concat(errors.Select(static error => $"{Environment.NewLine}  {error}"))}");
        }

        Task life = RunAsync(blueprint);
        await Task.WhenAny(life, _stop.Task);
        blueprint.Lifetime.RequestStop();
        await life;
    }

    private async Task RunAsync(NodeBlueprint blueprint)
    {
        await using Node node = await Node.StartAsync(blueprint, repairJournal: false);
        _listening.SetResult(blueprint);
        await node.RunAsync();
    }

    private sealed class ForwardedLogs(ILoggerFactory target) : ILoggerProvider
    {
        public ILogger CreateLogger(string categoryName) => target.CreateLogger(categoryName);

        public void Dispose()
        {
        }
    }
}
