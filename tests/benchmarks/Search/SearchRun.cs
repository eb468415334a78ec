using System.Globalization;
using Marekvs.Benchmarks.Compare;
using Marekvs.Benchmarks.Servers;
using Marekvs.Benchmarks.Sustained;
using Marekvs.Testing;

namespace Marekvs.Benchmarks.Search;

/// <summary>Selective queries beside Kvrocks, their time as an index grows tenfold within a memory limit, and KNN queries.</summary>
internal sealed class SearchRun(Definitions definitions, int documents, int megabytes, TimeSpan duration)
{
    private const int Rounds = 3;

    /// <summary>Enough for the runtime to have optimized the code of a query.</summary>
    private const int WarmUpRequests = 15_000;

    private static readonly TimeProvider Time = TimeProvider.System;

    private int Tenth => documents / 10;

    public static async Task RunAsync(Options options)
    {
        IReadOnlyList<string> steps = options.Words("only", "peer,growth,knn");
        (int documents, int pictures) = (options.Number("documents", 1_000_000), options.Number("pictures", 60_000));
        (int megabytes, int milliseconds) = (options.Number("limit", 512), options.Number("ms", 2000));
        (string kvrocks, string wordnet) = (options.Text("kvrocks", "kvrocks"), options.Text("wordnet", "/usr/share/wordnet"));
        string mnist = options.Text("mnist", "/usr/share/datasets/fashion-mnist");
        options.RejectUnknown();
        if (documents < 10 * Definitions.GroupSize)
        {
            throw new OptionException($"--documents is {documents}; the minimum is {10 * Definitions.GroupSize}");
        }

        SearchRun text() => new(new Definitions(wordnet), documents, megabytes, TimeSpan.FromMilliseconds(milliseconds));
        foreach (string step in steps)
        {
            await (step switch
            {
                "peer" => text().CompareAsync(kvrocks),
                "growth" => text().GrowAsync(),
                "knn" => PictureSearch.RunAsync(mnist, pictures, megabytes),
                _ => throw new OptionException($"--only has the unknown step {step}"),
            });
        }
    }

    public static Task WaitForIndexAsync(RespClient client, string index, int documents) => Eventually.HoldsAsync(
        "all is indexed", TimeSpan.FromHours(1), () =>
            client.Call("FT.INFO", index).Items.SkipWhile(static item => item.TextOrNull != "num_docs").Skip(1).FirstOrDefault() is { } count &&
            int.Parse(count.Text, CultureInfo.InvariantCulture) == documents);

    private async Task CompareAsync(string program)
    {
        string version = await SustainedRun.ReadVersionAsync(program, "put kvrocks on PATH or pass --kvrocks PROGRAM");
        using ServerProcess kvrocks = await ServerProcess.StartKvrocksAsync("Kvrocks", program, megabytes);
        using ServerProcess node = await StartNodeAsync();
        foreach (ServerProcess server in (ServerProcess[])[kvrocks, node])
        {
            using RespClient client = RespClient.Connect(server.EndPoint);
            Definitions.CreateIndex(client, withText: false);
            definitions.Write(client, 0, Tenth);
            await (server == node ? WaitForIndexAsync(client, "definitions", Tenth) : Task.CompletedTask);
            await Deployment.Of(server).CpuTimeWhenIdleAsync();
        }

        var table = new SustainedTable(kvrocks.Name);
        foreach ((string name, _, Func<int, string> query) in Definitions.Queries.Where(static query => !query.NeedsText))
        {
            var load = new ClientLoad(
                (commands, random) => commands.Add("FT.SEARCH", "definitions", query(random.Next(Tenth / Definitions.GroupSize))),
                static client => Definitions.CheckReply(client.Read()));
            async Task<int> WarmUpAsync(ServerProcess server) =>
                (int)(duration.TotalSeconds * (await load.RunAsync(server, pipeline: 1, WarmUpRequests)).RequestsPerSecond);
            (int ofNode, int ofKvrocks) = (await WarmUpAsync(node), await WarmUpAsync(kvrocks));
            for (int round = 0; round < Rounds; round++)
            {
                table.Add(name, await load.RunAsync(node, pipeline: 1, ofNode), await load.RunAsync(kvrocks, pipeline: 1, ofKvrocks));
            }
        }

        Console.WriteLine($"\n{version}\ncores: {Environment.ProcessorCount}, {Tenth:N0} documents\n");
        table.Print(Console.Out);
    }

    private async Task GrowAsync()
    {
        using ServerProcess node = await StartNodeAsync();
        using RespClient client = RespClient.Connect(node.EndPoint);
        Definitions.CreateIndex(client, withText: true);
        Console.WriteLine($"\n| Documents | Indexed per second | Peak RSS, MB | {string.Join(" | ", Definitions.Queries.Select(query => $"{query.Name}, ms"))} |");
        Console.WriteLine($"|--:|--:|--:|{string.Concat(Definitions.Queries.Select(_ => "--:|"))}");
        double[] before = await StepAsync(0, Tenth);
        double[] after = await StepAsync(Tenth, documents);
        Console.WriteLine($"| Ratio | | | {string.Join(" | ", after.Zip(before, static (a, b) => $"{a / b:F2}"))} |");

        async Task<double[]> StepAsync(int from, int to)
        {
            long start = Time.GetTimestamp();
            definitions.Write(client, from, to);
            await WaitForIndexAsync(client, "definitions", to);
            double rate = (to - from) / Time.GetElapsedTime(start).TotalSeconds;
            client.Call("SAVE");
            await Deployment.Of(node).CpuTimeWhenIdleAsync();
            double[] times = Array.ConvertAll(Definitions.Queries, query => MedianMilliseconds(node, query.Text, to));
            Console.WriteLine($"| {to:N0} | {rate:N0} | {node.PeakBytes >> 20} | {string.Join(" | ", times.Select(static time => $"{time:F2}"))} |");
            return times;
        }
    }

    private Task<ServerProcess> StartNodeAsync() => ServerProcess.StartNodeAsync("Marekvs", ("MAREKVS_MEMORY_LIMIT", $"{megabytes}mb"));

    /// <summary>One client asks for random groups. The first half of its queries is the warm-up.</summary>
    private double MedianMilliseconds(ServerProcess server, Func<int, string> query, int stored)
    {
        using RespClient client = RespClient.Connect(server.EndPoint);
        var random = new Random(stored);
        List<double> times = [];
        for (long start = Time.GetTimestamp(); Time.GetElapsedTime(start) < duration;)
        {
            long sent = Time.GetTimestamp();
            Definitions.CheckReply(client.Call("FT.SEARCH", "definitions", query(random.Next(stored / Definitions.GroupSize))));
            times.Add(Time.GetElapsedTime(sent).TotalMilliseconds);
        }

        return times.Skip(times.Count / 2).Order().ElementAt(times.Count / 4);
    }
}
