using System.Text;
using Marekvs.Benchmarks.Cluster;
using Marekvs.Testing;
using Marekvs.Testing.Processes;

namespace Marekvs.Benchmarks.Regions;

/// <summary>Measures two sites with a delayed link between them: once as two regions, and once as two zones of one region.</summary>
internal sealed class RegionsRun(ProcessCluster cluster, NodeNetwork network, TimeSpan roundTrip, TimeSpan step)
{
    private const int NodesPerSiteMax = 8;
    private const int SamplesMax = 500;
    private const int Keys = 2000;

    private static readonly TimeProvider Time = TimeProvider.System;

    private readonly Random _random = new(1);
    private readonly List<(string Name, string Value)> _rows = [];
    private int _keysUsed;

    public static async Task RunAsync(Options options)
    {
        int nodes = options.Number("nodes", 3);
        var roundTrip = TimeSpan.FromMilliseconds(options.Number("rtt", 60));
        var step = TimeSpan.FromSeconds(options.Number("seconds", 2));
        options.RejectUnknown();
        if (nodes > NodesPerSiteMax)
        {
            throw new OptionException($"--nodes is at most {NodesPerSiteMax}");
        }

        Console.WriteLine($"Two sites of {nodes} nodes, {roundTrip.TotalMilliseconds} ms round trip, one client at node 1.");
        Console.WriteLine("Latency: median / p90 in ms (share of calls that took a round trip or longer, number of calls).\n");
        string[] sites = [.. Enumerable.Repeat("east", nodes), .. Enumerable.Repeat("west", nodes)];
        List<(string Name, string Value)> regions = await MeasureAsync("MAREKVS_REGION", sites, roundTrip, step);
        List<(string Name, string Value)> zones = await MeasureAsync("MAREKVS_ZONE", sites, roundTrip, step);
        Console.WriteLine("| | Two regions | One region, two zones |\n|---|---|---|");
        foreach (((string name, string value), (_, string baseline)) in regions.Zip(zones))
        {
            Console.WriteLine($"| {name} | {value} | {baseline} |");
        }
    }

    private static async Task<List<(string Name, string Value)>> MeasureAsync(string variable, string[] sites, TimeSpan roundTrip, TimeSpan step)
    {
        using NodeNetwork network = NodeNetwork.Create(sites.Length);
        network.DelayBetween(sites, roundTrip);
        using ProcessCluster cluster = await ProcessCluster.StartAsync(
            0, secret: "bench", new() { ["MAREKVS_DROP_SECONDS"] = "1" }, network, showsLogs: false, isPatient: true);
        await Task.WhenAll(sites.Select(site => cluster.AddAsync(new Dictionary<string, string> { [variable] = site })));
        await cluster.WaitForMembersAsync(sites.Length);
        await cluster.WaitAsync("no partition migrates", node =>
            new[] { "owned", "held", "kept" }.DistinctBy(state => ProcessCluster.Figure(node, $"cluster_partitions_{state}")).Count() == 1);
        return await new RegionsRun(cluster, network, roundTrip, step).MeasureAsync();
    }

    private static void Exchange(RespClient client, string[][] commands)
    {
        client.Send(commands.Aggregate(new CommandBuffer(), (buffer, command) => buffer.Add(command)).Written);
        foreach (string[] command in commands)
        {
            if (client.Read() is { IsError: true } error)
            {
                throw new InvalidOperationException($"{command[0]}: {error.Text}");
            }
        }
    }

    private static string Percentiles(double[] sorted) => $"{sorted[sorted.Length / 2]:F2} / {sorted[sorted.Length * 9 / 10]:F2}";

    private async Task<List<(string Name, string Value)>> MeasureAsync()
    {
        long before = network.DelayedBytes;
        await Task.Delay(step, Time);
        double idle = (network.DelayedBytes - before) / step.TotalSeconds;

        using RespClient client = cluster.Nodes[0].Connect();
        foreach (CommandClass commands in CommandClass.All)
        {
            // The first run warms up the JIT.
            Sample(client, commands, step / 8);
            double[] took = Sample(client, commands, step);
            int slow = took.Count(milliseconds => milliseconds >= roundTrip.TotalMilliseconds);
            _rows.Add((commands.Name, $"{Percentiles(took)} ({100 * slow / took.Length}% of {took.Length})"));
        }

        await AwaitReplicationAsync(client);
        _rows.Add(("Write visible at the other site, ms", Percentiles(Propagation.Measure(cluster.Nodes[0], cluster.Nodes[^1], step))));
        _rows.Add(("Idle WAN traffic, kB/s", $"{idle / 1000:F1}"));
        await MeasureStreamAsync(client, "100 B of JSON", () => Json(100));
        await MeasureStreamAsync(client, "1,000 B of JSON", () => Json(1000));
        return _rows;
    }

    /// <returns>Milliseconds, sorted.</returns>
    private double[] Sample(RespClient client, CommandClass commands, TimeSpan duration)
    {
        List<double> took = [];
        long began = Time.GetTimestamp();
        do
        {
            string key = $"key:{_keysUsed++}";
            Exchange(client, commands.Setup is null ? [] : [commands.Setup(key)]);
            string[][] timed = commands.Timed(key);
            long sent = Time.GetTimestamp();
            Exchange(client, timed);
            took.Add(Time.GetElapsedTime(sent).TotalMilliseconds);
        }
        while (took.Count < SamplesMax && Time.GetElapsedTime(began) < duration);
        return [.. took.Order()];
    }

    /// <summary>Writes at full speed. The time and the bytes count until the other site has applied the last write.</summary>
    private async Task MeasureStreamAsync(RespClient client, string name, Func<string> nextValue)
    {
        // More distinct data than a compressor's window holds.
        string[][][] batches =
            [.. Enumerable.Range(0, 20 * Keys).Select(i => new[] { "SET", $"stream:{i % Keys}", nextValue() }).Chunk(Keys)];
        Exchange(client, batches[^1]);
        await AwaitReplicationAsync(client);

        (long bytes, long began, int sent) = (network.DelayedBytes, Time.GetTimestamp(), 0);
        while (Time.GetElapsedTime(began) < step)
        {
            Exchange(client, batches[sent++ % batches.Length]);
        }

        await AwaitReplicationAsync(client);
        double perSecond = sent * Keys / Time.GetElapsedTime(began).TotalSeconds;
        _rows.Add(($"WAN bytes per SET, {name}", $"{(network.DelayedBytes - bytes) / (sent * Keys)}"));
        _rows.Add(($"Replicated SET/s, {name}", $"{perSecond:N0} ({perSecond * batches[0][0][2].Length / 1e6:F1} MB/s)"));
    }

    /// <summary>Streams are ordered, so a node that has a marker has all earlier writes. There are enough for each node to own one.</summary>
    private async Task AwaitReplicationAsync(RespClient writer)
    {
        string[] markers = [.. Enumerable.Range(0, 32).Select(i => $"marker:{i}")];
        string value = $"{_keysUsed++}";
        Exchange(writer, [.. markers.Select(key => new[] { "SET", key, value })]);
        CommandBuffer reads = markers.Aggregate(new CommandBuffer(), (buffer, key) => buffer.Add("GET", key));
        foreach (NodeProcess node in cluster.Nodes.TakeLast(cluster.Nodes.Count / 2))
        {
            using RespClient reader = node.Connect();
            await Eventually.HoldsAsync("the other site has the writes", () =>
            {
                reader.Send(reads.Written);
                return markers.Count(_ => reader.Read().TextOrNull == value) == markers.Length;
            });
        }
    }

    /// <summary>Records with fixed field names and random values, cut to a length.</summary>
    private string Json(int length)
    {
        var text = new StringBuilder();
        while (text.Length < length)
        {
            string record = $$"""{"user":{{_random.Next()}},"session":"{{_random.GetHexString(16)}}","status":"active","visits":{{_random.Next(1000)}}}""";
            text.Append(record);
        }

        return text.ToString(0, length);
    }
}
