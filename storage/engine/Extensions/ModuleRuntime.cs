using Marekvs.Abstractions;
using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Hosting;
using Marekvs.Abstractions.Storage;
using Microsoft.Extensions.Logging;

namespace Marekvs.Storage.Engine;

/// <summary>The extension points of one open keyspace. Changes are recorded from the start of the replay, and delivered after <see cref="Start"/>.</summary>
internal sealed class ModuleRuntime : IAsyncDisposable
{
    private readonly CancellationTokenSource _stop = new();
    private readonly KeyspaceData _data;
    private readonly ChangeSubscriptions _subscriptions;
    private readonly ModuleReads _reads;
    private readonly Dictionary<string, ChangePump> _pumps;
    private readonly Dictionary<string, NodeIndex> _indexes;
    private volatile bool _isRunning;

    public ModuleRuntime(
        IReadOnlyList<object> extensions, KeyspaceData data, CausalContext context, PartitionSet held, IStore store, KeyReader keys, CallRunner runner,
        CheckpointRounds checkpoints, ILogger logger)
    {
        _data = data;
        bool runsInline = data.Jobs.IsInline;
        _subscriptions = new ChangeSubscriptions(
            [.. extensions.OfType<IChangeSubscriber>().Select(subscriber => new ChangeSubscription(subscriber, new FeedBacklog(runsInline)))], data.Partitions, held);
        _reads = new ModuleReads(data, store, keys, runner, runsInline);
        _pumps = _subscriptions.All.ToDictionary(one => one.Name, one =>
        {
            JobWorker worker = data.Jobs.AddWorker(JobOptions.None);
            var pump = new ChangePump(_subscriptions, one, _reads, checkpoints, worker, logger, _stop.Token);
            worker.Add(pump.DeliverRoundAsync);
            return pump;
        });
        _indexes = _subscriptions.All.ToDictionary(one => one.Name, one => new NodeIndex(_subscriptions, one, _pumps[one.Name], _reads));
        Memory = new ModuleMemory(data.Memory, [.. extensions.OfType<IMemoryConsumer>()], logger);
        Queries = new ModuleQueries(data, context, [.. extensions.OfType<IQueryHandler>()], runsInline, logger, _stop.Token);
    }

    public ModuleMemory Memory { get; }

    public ModuleQueries Queries { get; }

    public bool IsRunning => _isRunning;

    /// <inheritdoc cref="ChangeSubscriptions.Load"/>
    public void Load(IStore store)
    {
        LimitBuffers();
        _subscriptions.Load(store, _data.Kinds);
        _data.Subscriptions = _pumps.Count > 0 ? _subscriptions : null;
    }

    public void Start() => _isRunning = true;

    public ChangePump PumpOf(string subscriber) => Find(_pumps, subscriber);

    public INodeIndex IndexOf(string subscriber) => Find(_indexes, subscriber);

    public void Tick()
    {
        LimitBuffers();
        Memory.Review(_subscriptions.All.Sum(static one => one.Backlog.PendingBytes + one.Backlog.RowBytes + one.NodeRows.CachedBytes));
        foreach (ChangePump pump in _pumps.Values.Where(_ => _isRunning))
        {
            pump.Wake();
        }
    }

    public async Task StopAsync()
    {
        _isRunning = false;
        await _stop.CancelAsync().ConfigureAwait(false);
        await Task.WhenAll(_pumps.Values.Select(static pump => pump.Worker.StopAsync())).ConfigureAwait(false);
    }

    public async ValueTask DisposeAsync()
    {
        await StopAsync().ConfigureAwait(false);
        _reads.Close();
    }

    private static T Find<T>(Dictionary<string, T> all, string subscriber) =>
        all.GetValueOrDefault(subscriber) ?? throw new ArgumentException($"there is no change subscriber '{subscriber}'", nameof(subscriber));

    private void LimitBuffers()
    {
        foreach (ChangeSubscription subscription in _subscriptions.All)
        {
            subscription.Backlog.BytesMax = Math.Min(Limits.SubscriberBufferBytesMax, _data.Memory.BytesMax / Limits.SubscriberBufferShare);
        }
    }
}
