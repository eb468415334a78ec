using System.Globalization;
using Marekvs.Benchmarks.Cold;
using Marekvs.Benchmarks.Compare;
using Marekvs.Benchmarks.Servers;
using Marekvs.Benchmarks.Sustained;
using Marekvs.Testing;

namespace Marekvs.Benchmarks.Documents;

/// <summary>Compares BF.ADD and BF.EXISTS with Kvrocks, on filters that fit into the caches. CPU time includes the node's checkpoint.</summary>
internal static class BloomRun
{
    private const int Pipeline = 16;
    private const int CacheMegabytes = 512;

    /// <summary>Keys and items are drawn from one range, which may be small.</summary>
    private const string Drawn = "__rand_int____rand_int____rand_int__";

    public static async Task RunAsync(Options options)
    {
        (int rounds, int requests) = (options.Number("rounds", 3), options.Number("requests", 100_000));
        string program = options.Text("kvrocks", "kvrocks");
        options.RejectUnknown();
        string version = await SustainedRun.ReadVersionAsync(program, "put kvrocks on PATH or pass --kvrocks PROGRAM");
        await SustainedRun.ReadVersionAsync("redis-benchmark", "install it and put it on PATH");
        using ServerProcess kvrocks = await ServerProcess.StartKvrocksAsync("Kvrocks", program, CacheMegabytes);
        using ServerProcess node = await ServerProcess.StartNodeAsync("Marekvs", ("MAREKVS_MEMORY_MAX", $"{CacheMegabytes}mb"));
        (string Name, int Filters, int Capacity)[] shapes = [("1,000 filters for 1,000", 1000, 1000), ("100 filters for 10,000", 100, 10_000), ("one filter for 100,000", 1, 100_000)];
        var table = new SustainedTable(kvrocks.Name);
        for (int round = 0; round < rounds; round++)
        {
            foreach ((string shape, int filters, int capacity) in shapes)
            {
                // Each round adds to new filters. Nearly all of its items are new.
                string prefix = $"{round}:{filters}:";
                (string key, int range) = filters == 1 ? (prefix + Number(0), int.MaxValue) : (prefix + "__rand_int__", filters);
                foreach (ServerProcess server in new[] { node, kvrocks })
                {
                    Reserve(server, prefix, filters, capacity);
                }

                foreach ((string name, string command, string item) in new[]
                {
                    ("ADD", "BF.ADD", $"item:{Drawn}"), ("EXISTS, absent", "BF.EXISTS", $"other:{Drawn}"), ("EXISTS, present", "BF.EXISTS", "known"),
                })
                {
                    // Kvrocks rewrites a whole filter for each add, so those to large ones take long.
                    int count = command == "BF.ADD" && filters == 1 ? requests / 5 : requests;
                    Task<LoadResult> load(ServerProcess server) => LoadGenerator.RunAsync(server, [command, key, item], Pipeline, count, range);
                    LoadResult ofNode = await ColdRun.MeasureAsync(node, count, load, checkpoint: true);
                    LoadResult ofKvrocks = await ColdRun.MeasureAsync(kvrocks, count, load, checkpoint: false);
                    table.Add($"{name}, {shape}", ofNode, ofKvrocks);
                    Console.Error.WriteLine($"{name}, {shape}: Marekvs {ofNode.RequestsPerSecond:N0}/s, Kvrocks {ofKvrocks.RequestsPerSecond:N0}/s");
                }
            }
        }

        Console.WriteLine($"{version}\ncores: {Environment.ProcessorCount}, error rate 1%\n");
        table.Print(Console.Out);
    }

    private static string Number(int number) => number.ToString("D12", CultureInfo.InvariantCulture);

    private static void Reserve(ServerProcess server, string prefix, int filters, int capacity)
    {
        using RespClient client = RespClient.Connect(server.EndPoint);
        for (int i = 0; i < filters; i++)
        {
            if (client.Call("BF.RESERVE", prefix + Number(i), "0.01", $"{capacity}").IsError || client.Call("BF.ADD", prefix + Number(i), "known").IsError)
            {
                throw new InvalidOperationException($"{server.Name} has refused to create a Bloom filter");
            }
        }
    }
}
