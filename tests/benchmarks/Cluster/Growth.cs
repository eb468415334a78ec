using System.Globalization;
using Marekvs.Testing;
using Marekvs.Testing.Processes;

namespace Marekvs.Benchmarks.Cluster;

/// <summary>Two nodes with two copies of each key become four: how fast a node takes its part, what a client notices of
/// that, and what each node is left with.</summary>
internal static class Growth
{
    private const int ValueBytes = 500;
    private const int UsedKeys = 100;

    public static async Task MeasureAsync(ClusterOptions options, NodeNetwork network)
    {
        Console.WriteLine(" all share the processors");
        await MeasureAsync(options, network, isReserved: false);

        // With a processor less, no link would be the bound.
        if (Processors.CanBeReserved && options.Link.Length == 0)
        {
            Console.WriteLine(" the client and the thread that serves it have a processor to themselves");
            await MeasureAsync(options, network, isReserved: true);
        }
    }

    private static async Task MeasureAsync(ClusterOptions options, NodeNetwork network, bool isReserved)
    {
        using ProcessCluster cluster = await ProcessCluster.StartAsync(2, secret: "hush", ProcessCluster.Partial, network, showsLogs: false);
        NodeProcess first = cluster.Nodes[0];
        Fill(first, options.Keys);
        await Quiet.AwaitAsync(cluster);
        if (isReserved)
        {
            Processors.ReserveForSocketsOf(first);
            Processors.SetAside(cluster.Nodes[1]);
        }

        await UseAsync(first, PassAsync(options.Seconds), isReserved);
        double usual = await UseAsync(first, PassAsync(options.Seconds), isReserved);
        while (cluster.Nodes.Count < 4)
        {
            NodeProcess added = await cluster.AddAsync();
            if (isReserved)
            {
                Processors.SetAside(added);
            }

            double joining = await UseAsync(first, Task.Run(() => JoinAsync(cluster, network, added)), isReserved);
            double dropping = await UseAsync(first, Task.Run(() => RestAsync(cluster)), isReserved);
            Console.WriteLine($"  p99 of a client: {usual:F2} ms before, {joining:F2} ms meanwhile ({joining / usual:F1} times), " +
                $"{dropping:F2} ms while the others let go");
        }

        long[] keys = [.. cluster.Nodes.Select(ProcessCluster.KeysHeldBy)];
        long all = long.Parse(ProcessCluster.Ask(first, "DBSIZE"), CultureInfo.InvariantCulture);
        Console.WriteLine($"  four nodes hold {string.Join(", ", keys)} of {all} keys: the cluster has {(double)all / keys.Max():F2} " +
            "times what the fullest holds");
    }

    /// <summary>Writes values that compress to about half.</summary>
    private static void Fill(NodeProcess node, int keys)
    {
        using RespClient client = node.Connect();
        var random = new Random(1);
        var burst = new CommandBuffer();
        foreach (int[] numbers in Enumerable.Range(0, keys).Chunk(500))
        {
            burst.Clear();
            Array.ForEach(numbers, i => burst.Add("SET", $"fill:{i}", random.GetHexString(ValueBytes)));
            client.Send(burst.Written);
            Array.ForEach(numbers, _ => Require(client.Read()));
        }
    }

    private static void Require(RespReply reply)
    {
        if (reply.IsError || reply.IsNull)
        {
            throw new InvalidOperationException($"a node has answered {reply}");
        }
    }

    private static async Task JoinAsync(ProcessCluster cluster, NodeNetwork network, NodeProcess node)
    {
        double used() => cluster.Nodes.Sum(one => one.ProcessorTime.TotalSeconds);
        (long began, double before, long bytes) = (TimeProvider.System.GetTimestamp(), used(), network.BytesOf(cluster.Nodes.Count));
        while (ProcessCluster.Ask(node, "PING") != "PONG")
        {
            await PassAsync(0.05);
        }

        double seconds = TimeProvider.System.GetElapsedTime(began).TotalSeconds;
        double megabits = (network.BytesOf(cluster.Nodes.Count) - bytes) * 8 / 1e6 / seconds;
        long keys = ProcessCluster.KeysHeldBy(node);
        Console.WriteLine($"  node {cluster.Nodes.Count} serves {keys} keys {seconds:F1} s after it listens: {keys / seconds:N0} keys/s, " +
            $"{keys * ValueBytes / 1e6 / seconds:F1} MB/s of values, {megabits:F0} Mbit/s on its link, " +
            $"{(used() - before) * 1e6 / keys:F0} µs of all nodes for each");
    }

    private static async Task RestAsync(ProcessCluster cluster)
    {
        await cluster.WaitForMembersAsync(cluster.Nodes.Count);
        await PassAsync(2);
        await cluster.WaitAsync("all partitions on their owners", node =>
        {
            string info = ProcessCluster.Ask(node, "INFO", "cluster");
            return ClusterRun.Figure(info, "cluster_partitions_owned") == ClusterRun.Figure(info, "cluster_partitions_kept");
        });
        await Quiet.AwaitAsync(cluster);
    }

    /// <summary>One client reads and writes, with a millisecond between commands, until something is done.</summary>
    /// <returns>The 99th percentile, in milliseconds.</returns>
    private static async Task<double> UseAsync(NodeProcess node, Task until, bool isReserved)
    {
        double percentile = await Task.Factory.StartNew(
            () => Use(node, until, isReserved), CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
        await until;
        return percentile;
    }

    private static double Use(NodeProcess node, Task until, bool isReserved)
    {
        if (isReserved)
        {
            Processors.ReserveForThisThread();
        }

        using RespClient client = node.Connect();
        var milliseconds = new List<double>();
        do
        {
            string key = $"used:{milliseconds.Count / 2 % UsedKeys}";
            long began = TimeProvider.System.GetTimestamp();
            Require(client.Call(milliseconds.Count % 2 == 0 ? ["SET", key, $"{began}"] : new[] { "GET", key }));
            milliseconds.Add(TimeProvider.System.GetElapsedTime(began).TotalMilliseconds);
        }
        while (!((IAsyncResult)until).AsyncWaitHandle.WaitOne(millisecondsTimeout: 1));

        milliseconds.Sort();
        return ClusterRun.At(milliseconds, 0.99);
    }

    private static Task PassAsync(double seconds) => Task.Delay(TimeSpan.FromSeconds(seconds), TimeProvider.System);
}
