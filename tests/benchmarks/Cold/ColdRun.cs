using Marekvs.Benchmarks.Compare;
using Marekvs.Benchmarks.Servers;
using Marekvs.Benchmarks.Sustained;

namespace Marekvs.Benchmarks.Cold;

/// <summary>Compares a node with Kvrocks on data larger than their caches. CPU time includes the compactions that a workload causes.</summary>
internal static class ColdRun
{
    private const int MaxScale = 5_000;
    private const int Pipeline = 16;

    /// <summary>301 bytes, which LZ4 compresses to about half.</summary>
    private static readonly string Value = "x" + string.Concat(Enumerable.Repeat("__rand_int__", 25));

    public static async Task RunAsync(Options options)
    {
        (int scale, int megabytes) = (options.Number("scale", 100), options.Number("memory", 128));
        string program = options.Text("kvrocks", "kvrocks");
        string data = options.Text("data", "strings");
        options.RejectUnknown();
        if (data is not ("strings" or "collections"))
        {
            throw new OptionException($"--data is {data}; write strings or collections");
        }

        if (scale > MaxScale)
        {
            throw new OptionException($"--scale is {scale}; the maximum is {MaxScale} percent");
        }

        string version = await SustainedRun.ReadVersionAsync(program, "put kvrocks on PATH or pass --kvrocks PROGRAM");
        await SustainedRun.ReadVersionAsync("redis-benchmark", "install it and put it on PATH");
        using ServerProcess kvrocks = await ServerProcess.StartKvrocksAsync("Kvrocks", program, megabytes);
        using ServerProcess node = await ServerProcess.StartNodeAsync("Marekvs", ("MAREKVS_MEMORY_MAX", $"{megabytes}mb"));
        (int keys, int requests) = (data == "strings" ? 40_000 * scale : CollectionWorkloads.Keys, 6_000 * Math.Min(scale, 100));
        var table = new SustainedTable(kvrocks.Name);
        await (data == "strings" ? CompareStringsAsync() : CompareCollectionsAsync());

        Console.WriteLine($"{version}\ncores: {Environment.ProcessorCount}, {data} under {keys:N0} names, {megabytes} MB of cache\n");
        table.Print(Console.Out);
        Console.WriteLine($"\nPeak RSS: Marekvs {node.PeakBytes >> 20} MB, Kvrocks {kvrocks.PeakBytes >> 20} MB");

        async Task CompareStringsAsync()
        {
            await CompareCommandAsync("fill", keys, Pipeline, $"SET k:__rand_int__ {Value}");
            await CompareCommandAsync("GET, uniform", requests, Pipeline, "GET k:__rand_int__");
            await CompareCommandAsync("GET, no pipeline", requests / 3, 1, "GET k:__rand_int__");
            var zipf = new ZipfReads(keys, requests, Pipeline);
            await CompareAsync("GET, Zipf", requests, server => Task.Run(() => zipf.Run(server.EndPoint)));
            await CompareCommandAsync("overwrite", requests, Pipeline, $"SET k:__rand_int__ {Value}");
            await CompareCommandAsync("HSET, mostly new keys", requests, Pipeline, $"HSET h:__rand_int__ a {Value}");
            await CompareCommandAsync("INCR, mostly new keys", requests, Pipeline, "INCR c:__rand_int__");
        }

        async Task CompareCollectionsAsync()
        {
            foreach ((string name, int count, string command) in CollectionWorkloads.All)
            {
                await CompareCommandAsync(name, count * scale, Pipeline, command);
            }
        }

        Task CompareCommandAsync(string name, int count, int pipeline, string command) =>
            CompareAsync(name, count, server => LoadGenerator.RunAsync(server, command.Split(' '), pipeline, count, keys));

        async Task CompareAsync(string name, int count, Func<ServerProcess, Task<LoadResult>> load)
        {
            LoadResult ofNode = await MeasureAsync(node, count, load, checkpoint: true);
            LoadResult ofKvrocks = await MeasureAsync(kvrocks, count, load, checkpoint: false);
            table.Add(name, ofNode, ofKvrocks);
            Console.Error.WriteLine($"{name}: Marekvs {ofNode.RequestsPerSecond:N0}/s, Kvrocks {ofKvrocks.RequestsPerSecond:N0}/s");
        }
    }

    public static async Task<LoadResult> MeasureAsync(
        ServerProcess server, int requests, Func<ServerProcess, Task<LoadResult>> load, bool checkpoint)
    {
        TimeSpan before = await Deployment.Of(server).CpuTimeWhenIdleAsync();
        LoadResult result = await load(server);
        if (checkpoint)
        {
            await LoadGenerator.SendAsync(server, ["SAVE"]);
        }

        TimeSpan used = await Deployment.Of(server).CpuTimeWhenIdleAsync() - before;
        return result with { ServerMicroseconds = used.TotalMicroseconds / requests };
    }
}
