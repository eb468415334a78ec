using System.Text;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Records;
using Marekvs.Testing;
using Marekvs.Testing.Processes;

namespace Marekvs.Benchmarks.Cluster;

/// <summary>What it costs a client of one node that keys lie on others: four nodes on loopback.</summary>
internal sealed class CopiesRun(ProcessCluster cluster, int copies, int inFlight, bool isCold)
{
    private const int Nodes = 4;
    private const int WarmRounds = 3;
    private const int Rereads = 3;
    private const int Slices = 10;
    private const int Counters = 200;
    private const string CopyScript = "return redis.call('SET', KEYS[2], redis.call('GET', KEYS[1]))";

    private static readonly string Value = new('v', 100);

    private readonly PartitionSet _heldByFirst = FindHeld(cluster.Nodes[0]);

    private NodeProcess First => cluster.Nodes[0];

    private TimeSpan ProcessorTime => cluster.Nodes.Aggregate(TimeSpan.Zero, (sum, node) => sum + node.ProcessorTime);

    public static async Task RunAsync(Options options)
    {
        (int keys, int pipeline, int rounds) = (options.Number("keys", 80_000), options.Number("pipeline", 50), options.Number("rounds", 5));
        bool isCold = options.Text("from", "memory") switch
        {
            "memory" => false,
            "store" => true,
            var other => throw new OptionException($"--from takes memory or store, not {other}"),
        };
        options.RejectUnknown();
        using ProcessCluster partial = await StartAsync(isPartial: true);
        using ProcessCluster full = await StartAsync(isPartial: false);
        await Eventually.HoldsAsync("each node keeps what it owns", () => partial.Nodes.TrueForAll(KeepsOwnOnly));
        (string Title, CopiesRun Run, List<Figure> Figures)[] subjects =
        [
            ("each node keeps a part", new CopiesRun(partial, copies: 2, pipeline, isCold), []),
            ("each node keeps everything", new CopiesRun(full, copies: Nodes, pipeline, isCold), []),
        ];
        for (int round = -WarmRounds; round < rounds; round++)
        {
            foreach ((_, CopiesRun run, List<Figure> figures) in subjects)
            {
                List<Figure> measured = await run.MeasureAsync($"key{round}", round < 0 ? keys / 5 : keys);
                figures.AddRange(round < 0 ? [] : measured);
                await run.RestAsync();
            }
        }

        Console.WriteLine($"{"",-52}{"a second",10}{"µs of all nodes",18}");
        foreach ((string title, _, List<Figure> figures) in subjects)
        {
            Console.WriteLine(title);
            WriteMedians(figures);
        }
    }

    private static Task<ProcessCluster> StartAsync(bool isPartial)
    {
        var settings = new Dictionary<string, string>(ProcessCluster.Partial)
        {
            ["MAREKVS_PARTIAL"] = isPartial ? "true" : "false",
            ["MAREKVS_ENABLE_DEBUG_COMMAND"] = "local",
        };
        return ProcessCluster.StartAsync(Nodes, settings: settings, showsLogs: false);
    }

    private static void WriteMedians(List<Figure> figures)
    {
        static double Median(IEnumerable<double> values) => ClusterRun.At([.. values.Order()], 0.5);
        foreach (IGrouping<string, Figure> shape in figures.GroupBy(figure => figure.Shape))
        {
            Console.WriteLine($"  {shape.Key}");
            foreach (IGrouping<string, Figure> step in shape.GroupBy(figure => figure.Step))
            {
                Console.WriteLine($"    {step.Key,-48}{Median(step.Select(f => f.Rate)),10:N0}{Median(step.Select(f => f.Cost)),18:F1}");
            }
        }
    }

    private static bool KeepsOwnOnly(NodeProcess node) => ProcessCluster.Ask(node, "INFO", "cluster").Split("\r\n")
        .Select(line => line.Split(':'))
        .Where(figure => figure[0] is "cluster_partitions_owned" or "cluster_partitions_held" or "cluster_partitions_kept")
        .DistinctBy(figure => figure[1]).Count() == 1;

    private async Task<List<Figure>> MeasureAsync(string prefix, int keys)
    {
        List<Figure> figures = [];
        (int Connections, int Pipeline) shape = default;
        void Step(string what, NodeProcess? node, IEnumerable<string[][]> calls, int times = 1, bool addsKeys = false)
        {
            if (calls.ToArray() is [_, ..] all)
            {
                (TimeSpan took, TimeSpan used) = Load(node, all, shape.Connections, shape.Pipeline, times, addsKeys);
                figures.Add(new Figure(
                    $"connections: {shape.Connections}, in flight on each: {shape.Pipeline}", what, all.Length * times, took, used));
            }
        }

        shape = (Nodes, 2 * inFlight);
        string[] names = [.. Enumerable.Range(0, keys).Select(i => $"{prefix}:{i}")];
        Step("SET of new keys, at all nodes", node: null, names.Select(name => Call(["SET", name, Value])), addsKeys: true);
        foreach ((int connections, int pipeline, int share) in ((int, int, int)[])[(1, inFlight, 1), (inFlight, 1, 4), (1, 1, 25)])
        {
            shape = (connections, pipeline);
            names = [.. Enumerable.Range(0, keys / share).Select(i => $"{prefix}:{share}:{i}")];
            ILookup<bool, string[][]> gets = names.ToLookup(
                name => _heldByFirst.Contains(KeyAddress.PartitionOf(Encoding.ASCII.GetBytes(name))), name => Call(["GET", name]));
            Step("SET of new keys", cluster.Nodes[1], names.Select(name => Call(["SET", name, Value])), addsKeys: true);
            Step("SET over them, at another node", cluster.Nodes[2], names.Select(name => Call(["SET", name, Value])));
            if (isCold)
            {
                await RestAsync();
                cluster.Nodes.ForEach(Unload);
            }

            await RestAsync();

            // In turn, for the speed of the machine changes within a second.
            for (int slice = 0; slice < Slices; slice++)
            {
                Step("GET, held here, the first time", First, gets[true].Where((_, i) => i % Slices == slice));
                Step("GET, held elsewhere, the first time", First, gets[false].Where((_, i) => i % Slices == slice));
            }

            Step("GET, held here, again", First, gets[true], Rereads);
            Step("held elsewhere, the second time, which copies it", First, gets[false]);
            await RestAsync();
            Step("from then on", First, gets[false], Rereads);

            // These run at an owner.
            int[] counts = [.. Enumerable.Range(0, names.Length / 8)];
            Step("INCR, a burst of each key", First, counts.Select(i => Call(["INCR", $"count:{i / inFlight % Counters}"])));
            Step("INCR, another key each time", First, counts.Select(i => Call(["INCR", $"count:{i % Counters}"])));
        }

        string[][] pairs = [.. names.Zip(names.Skip(1), (a, b) => new[] { a, b }).Take(names.Length / 2)];
        Step("MGET of two", First, pairs.Select(p => Call(["MGET", .. p])));
        Step("MULTI of two GETs", First, pairs.Select(p => Call(["MULTI"], ["GET", p[0]], ["GET", p[1]], ["EXEC"])));
        Step("script that copies a key", First, pairs.Select(p => Call(["EVAL", CopyScript, "2", .. p])));
        Step("SET and INCR of another key, in turn", First, pairs.Select(p => Call(["SET", p[0], Value], ["INCR", $"{p[1]}:count"])));
        return [.. figures.GroupBy(figure => (figure.Shape, figure.Step), (_, slices) => slices.Aggregate(Figure.Sum))];
    }

    /// <summary>Reads do not pay for the writes before them, and find values that all owners are known to have.</summary>
    private async Task RestAsync()
    {
        await Task.Delay(TimeSpan.FromSeconds(0.7), TimeProvider.System);
        await Quiet.AwaitAsync(cluster);
    }

    private static void Unload(NodeProcess node)
    {
        if (ProcessCluster.Ask(node, "DEBUG", "RELOAD") is not "OK" and var wrong)
        {
            throw new InvalidOperationException($"a node has answered {wrong}");
        }
    }

    private static string[][] Call(params string[][] commands) => commands;

    /// <summary>Asks a node that is still empty: it flushes only slots that it holds.</summary>
    private static PartitionSet FindHeld(NodeProcess node)
    {
        using RespClient client = node.Connect();
        return PartitionSet.Where(partition => !client.Call("CLUSTER", "FLUSHSLOT", $"{partition * Limits.Slots / Limits.Partitions}").IsError);
    }

    /// <summary>Sends calls to a node, or to all in turn where none is given.</summary>
    /// <returns>The time until other nodes have what they wrote, and that of all processors.</returns>
    private (TimeSpan Took, TimeSpan Used) Load(NodeProcess? node, string[][][] calls, int connections, int pipeline, int times, bool addsKeys)
    {
        (byte[] Bytes, int Replies)[] bursts =
        [
            .. calls.Chunk(pipeline).Select(burst => burst.SelectMany(call => call).ToArray()).Select(commands =>
                (commands.Aggregate(new CommandBuffer(), (buffer, words) => buffer.Add(words)).Written.ToArray(), commands.Length)),
        ];
        long awaited = addsKeys ? cluster.Nodes.Sum(ProcessCluster.KeysHeldBy) + ((long)copies * calls.Length) : 0;
        RespClient[] clients = [.. Enumerable.Range(0, connections).Select(i => (node ?? cluster.Nodes[i % Nodes]).Connect())];
        Array.ForEach(clients, client => client.Call("PING"));
        int[] owed = new int[connections];
        (TimeSpan used, long began) = (ProcessorTime, TimeProvider.System.GetTimestamp());
        for (int sent = 0; sent < (bursts.Length * times) + connections; sent++)
        {
            int turn = sent % connections;
            for (; owed[turn] > 0; owed[turn]--)
            {
                if (clients[turn].Read() is ({ IsError: true } or { IsNull: true }) and var wrong)
                {
                    throw new InvalidOperationException($"a node has answered {wrong}");
                }
            }

            if (sent < bursts.Length * times)
            {
                (byte[] bytes, owed[turn]) = bursts[sent % bursts.Length];
                clients[turn].Send(bytes);
            }
        }

        SpinWait.SpinUntil(() => awaited == 0 || cluster.Nodes.Sum(ProcessCluster.KeysHeldBy) >= awaited, Eventually.Patience);
        (TimeSpan Took, TimeSpan Used) spent = (TimeProvider.System.GetElapsedTime(began), ProcessorTime - used);
        Array.ForEach(clients, client => client.Dispose());
        return spent;
    }

    private readonly record struct Figure(string Shape, string Step, int Calls, TimeSpan Took, TimeSpan Used)
    {
        public double Rate => Calls / Took.TotalSeconds;

        public double Cost => Used.TotalMicroseconds / Calls;

        public static Figure Sum(Figure one, Figure other) =>
            one with { Calls = one.Calls + other.Calls, Took = one.Took + other.Took, Used = one.Used + other.Used };
    }
}
