using System.Globalization;
using Marekvs.Abstractions.Hosting;
using Marekvs.Modules.VectorSets;
using Marekvs.Modules.VectorSets.Graphs;
using Marekvs.Storage.Engine;
using Marekvs.Testing;

namespace Marekvs.Modules.Tests.VectorSets;

/// <summary>A keyspace whose vector sets are indexed only when the test says so.</summary>
internal sealed class VectorNode : IAsyncDisposable
{
    private readonly ModuleServices _services = new();

    public VectorNode(RunnerSettings settings, params IChangeSubscriber[] others)
    {
        var indexer = new VectorIndexer(_services, _services);
        Assert.IsEmpty(_services.Register([indexer, .. others]));
        Runner = new KeyspaceRunner(
            settings with { RunsInline = true, Modules = _services },
            new SortedStore(),
            [.. ModuleSet.Create().Where(module => module is not VectorSetsModule), new VectorSetsModule(indexer, TimeProvider.System), new FlushModule()]);
        _services.StartAsync(CancellationToken.None).GetAwaiter().GetResult();
    }

    public KeyspaceRunner Runner { get; }

    public INodeIndex Index => _services.FindNodeIndex("vectorsets")!;

    public static string Values(Random random, int dimensions = 8) =>
        $"VALUES {dimensions} {string.Join(' ', Enumerable.Range(0, dimensions).Select(_ => random.Next(-99, 100)))}";

    public string Run(string line) => Runner.Run(line);

    public void Fill(string key, int count, Random random, string options = "EF 30")
    {
        for (int i = 0; i < count; i++)
        {
            Assert.StartsWith(":", Run($"VADD {key} {Values(random)} e{i} {options} SETATTR '{{\"n\":{i}}}'"));
        }
    }

    public long Info(string key, string field) =>
        long.Parse(Run($"VINFO {key}").Split("\r\n").SkipWhile(line => line != $"+{field}").ElementAt(1)[1..], CultureInfo.InvariantCulture);

    public Task IndexAsync() => Index.CatchUpAsync(CancellationToken.None).AsTask().WaitAsync(Eventually.Patience);

    public async Task CrashAsync()
    {
        await Runner.CrashAsync();
        await _services.StartAsync(CancellationToken.None);
    }

    public ValueTask DisposeAsync() => Runner.DisposeAsync();
}
