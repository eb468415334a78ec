using System.Globalization;
using System.Text;
using Marekvs.Abstractions.Resp;
using Marekvs.Modules.TimeSeries;
using Marekvs.Modules.TimeSeries.Indexing;
using Marekvs.Modules.TimeSeries.Queries;
using Marekvs.Modules.TimeSeries.Writing;
using Marekvs.Storage.Engine;
using Marekvs.Testing;

namespace Marekvs.Modules.Tests.TimeSeries;

/// <summary>A keyspace with a label index, in which a test can also seal series by <c>TS.SEAL</c>.</summary>
internal sealed class SeriesNode : IAsyncDisposable
{
    private readonly ModuleServices _services = new();

    public SeriesNode(RunnerSettings? settings = null)
    {
        var indexer = new SeriesIndexer(_services);
        Assert.IsEmpty(_services.Register([indexer, new LabelQueryHandler(indexer)]));
        Runner = new KeyspaceRunner(
            (settings ?? new()) with { Modules = _services },
            new SortedStore(),
            [.. ModuleSet.Create().Where(module => module is not TimeSeriesModule), new TimeSeriesModule(indexer, _services), new FlushModule()]);
        Runner.Modules.AddCommands(Sealer.Command);
        _services.StartAsync(CancellationToken.None).GetAwaiter().GetResult();
    }

    public KeyspaceRunner Runner { get; }

    public static RespValue Parse(string reply) => RespValue.Parse(Encoding.Latin1.GetBytes(reply));

    /// <summary>Each row as its timestamp and values.</summary>
    public static double[][] RowsOf(RespValue reply) =>
        [.. (reply.Items ?? throw new AssertFailedException($"{reply}")).Select(row => row.Items!.Select(cell => double.Parse(cell.Text!, CultureInfo.InvariantCulture)).ToArray())];

    /// <summary>The reply as text, such as <c>[[1, 2.5]]</c>.</summary>
    public string Ask(string line) => Parse(Runner.Run(line)).ToString();

    public void Expect(string reply, string line) => Assert.AreEqual(reply, Ask(line), line);

    public void Given(params ReadOnlySpan<string> lines)
    {
        foreach (string line in lines)
        {
            Assert.DoesNotContain("(error)", Ask(line), line);
        }
    }

    public string Info(string key, string field) => Parse(Runner.Run($"TS.INFO {key}")).Items!.SkipWhile(item => item.Text != field).ElementAt(1).ToString();

    /// <summary>Adds samples 1,000 ms apart.</summary>
    public void Fill(string key, int from, int count, Func<int, double> value)
    {
        foreach (int[] batch in Enumerable.Range(from, count).Chunk(2000))
        {
            Given("TS.MADD " + string.Join(' ', batch.Select(i => FormattableString.Invariant($"{key} {i * 1000L} {value(i)}"))));
        }
    }

    public async Task CrashAsync()
    {
        await Runner.CrashAsync();
        await _services.StartAsync(CancellationToken.None);
    }

    public ValueTask DisposeAsync() => Runner.DisposeAsync();
}
