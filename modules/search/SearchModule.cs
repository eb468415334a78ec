using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Hosting;
using Marekvs.Abstractions.Modules;
using Marekvs.Abstractions.Records;
using Marekvs.Abstractions.Services;
using Marekvs.Hnsw;
using Marekvs.Modules.Search;
using Marekvs.Modules.Search.Catalog;
using Marekvs.Modules.Search.Commands;
using Marekvs.Modules.Search.Distribution;
using Marekvs.Modules.Search.Indexing;
using Marekvs.Modules.Search.Schema;
using Marekvs.Modules.Search.Suggestions;
using Microsoft.Extensions.Logging;

[assembly: MarekvsPlugin(typeof(SearchModule), typeof(IndexImport), typeof(DictionaryImport))]

namespace Marekvs.Modules.Search;

/// <summary>The FT commands. It connects the parts of the module to the node's extension points; see DESIGN.md.</summary>
public sealed class SearchModule : IModule, IChangeSubscriber, IQueryHandler, IFlushObserver, IMemoryConsumer, IBackgroundJob, INodeLifecycle, IDisposable
{
    private readonly CancellationTokenSource _stop = new();
    private readonly ILogger _logger;
    private readonly NodeCache _cache;
    private readonly LocalIndexes _indexes;
    private readonly Indexer _indexer;
    private readonly InitialScan _scan;
    private readonly ShardServer _shards;
    private readonly Cursors _cursors;
    private readonly IndexCommands _indexCommands;
    private readonly TemporaryIndexes _temporary;
    private readonly Coordinator _coordinator;

    /// <summary>Made by the node.</summary>
    public SearchModule(
        ISharedMaps maps, IDerivedStorage storage, IScatterGather cluster, IMemoryReservations memory, INodeCommands commands, ILoadedExtensions extensions,
        IScratchSpace scratch, TimeProvider time, ILogger<SearchModule> logger)
    {
        ArgumentNullException.ThrowIfNull(memory);
        _logger = logger;
        Catalog = new IndexCatalog(maps, new DefinitionParser(() => extensions.KeyTypes.Select(static type => type.Documents).OfType<DocumentForm>().FirstOrDefault()), time, logger);
        _cache = new NodeCache(memory.TryReserve, memory.Release);
        _indexes = new LocalIndexes(Catalog, storage, _cache, time);
        _indexer = new Indexer(_indexes, time);
        _scan = new InitialScan(_indexes, _indexer, logger, _stop.Token);
        var access = new IndexAccess(_indexes, _indexer, _scan, time);
        _shards = new ShardServer(new ShardQueries(Catalog, access, scratch, time).RunAsync, time);
        _coordinator = new Coordinator(Catalog, cluster, scratch, time);
        _cursors = new Cursors(time);
        _indexCommands = new IndexCommands(Catalog, access, _coordinator, _cursors, commands);
        _temporary = new TemporaryIndexes(Catalog, _indexCommands, time);
        Catalog.Changed += () => _indexes.Follow();
        Catalog.Changed += _scan.Wake;
    }

    /// <inheritdoc/>
    public string Name => LocalIndexes.SubscriberName;

    /// <inheritdoc/>
    public int? ListedVersion => 81000;

    /// <summary>The format of the rows, with the tokenizer and the stemmers. Raising it rebuilds all indexes.</summary>
    long IChangeSubscriber.Version => 1;

    bool IChangeSubscriber.FollowsAllKeys => false;

    string IQueryHandler.Name => ShardRequest.Handler;

    TimeSpan IBackgroundJob.Interval => TimeSpan.FromSeconds(1);

    internal IndexCatalog Catalog { get; }

    /// <inheritdoc/>
    public void Register(IModuleRegistry registry)
    {
        ArgumentNullException.ThrowIfNull(registry);
        SuggestionCommands.Register(registry);
        var queries = new QueryCommands(Catalog, _coordinator, _cursors);
        registry.AddCommands("search", [.. CommandTable.Create(Catalog, _indexCommands, queries, new WordCommands(Catalog, _coordinator), _cursors)]);
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _indexer.Dispose();
        _indexes.Dispose();
        _stop.Dispose();
    }

    ValueTask IChangeSubscriber.OnChangesAsync(IChangeBatch batch, CancellationToken stopping) => _indexer.OnChangesAsync(batch, stopping);

    Task<byte[]> IQueryHandler.AnswerAsync(PartitionQuery query, CancellationToken cancellation) => _shards.AnswerAsync(query, cancellation);

    void IMemoryConsumer.OnMemoryPressure(long excessBytes) => _cache.Shrink(excessBytes);

    Task IFlushObserver.OnFlushed(int? database)
    {
        try
        {
            return database is null or 0 ? Catalog.Clear() : Task.CompletedTask;
        }
        catch (QueryException e)
        {
            _logger.LogWarning("The flush has emptied the search indexes, but not dropped them: {Reason}", e.Message);
            return Task.CompletedTask;
        }
    }

    async ValueTask<bool> IBackgroundJob.RunStepAsync(CancellationToken stopping)
    {
        _shards.RemoveIdle();
        _cursors.RemoveIdle();

        // After a start, SWAPDB or a failure, nothing else may ask for the scan.
        LocalIndex[] indexes = await _indexer.ReconcileAsync(stopping);
        if (Array.Exists(indexes, static index => !index.WhenBuilt.IsCompleted))
        {
            _scan.Wake();
        }

        await _temporary.DropIdleAsync(indexes, stopping);
        return false;
    }

    Task INodeLifecycle.StartAsync(CancellationToken stopping) => Task.CompletedTask;

    async Task INodeLifecycle.StopAsync()
    {
        await _stop.CancelAsync();
        await _scan.WhenIdle;
    }
}
