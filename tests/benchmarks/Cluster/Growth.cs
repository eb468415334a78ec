using Marekvs.Benchmarks.Compare;
using Marekvs.Testing;
using Marekvs.Testing.Processes;

namespace Marekvs.Benchmarks.Cluster;

/// <summary>Two nodes with two copies of each key become four: how fast a node takes its part, what a client notices of
/// that, and what each node is left with.</summary>
internal static class Growth
{
    private const int ValueBytes = 500;
    private const int UsedKeys = 1000;

    public static async Task MeasureAsync(ClusterOptions options)
    {
        using ProcessCluster cluster = await ProcessCluster.StartAsync(2, settings: ProcessCluster.Partial, showsLogs: false);
        NodeProcess first = cluster.Nodes[0];
        await LoadGenerator.RunAsync(
            first.Resp, () => first.ProcessorTime, ["SET", "fill:__rand_int__", new string('v', ValueBytes)], 16, options.Keys,
            options.Keys * 100);
        await UseAsync(first, PassAsync(options.Seconds));
        while (cluster.Nodes.Count < 4)
        {
            double usual = await UseAsync(first, PassAsync(options.Seconds));
            double joining = await UseAsync(first, JoinAsync(cluster, await cluster.AddAsync()));
            double dropping = await UseAsync(first, Task.Run(() => RestAsync(cluster)));
            Console.WriteLine($"  p99 of a client: {usual:F2} ms before, {joining:F2} ms meanwhile ({joining / usual:F1} times), " +
                $"{dropping:F2} ms while the others let go");
        }

        long[] keys = [.. cluster.Nodes.Select(ProcessCluster.KeysHeldBy)];
        Console.WriteLine($"  four nodes have {string.Join(", ", keys)} keys: {keys.Sum() / 2.0 / keys.Max():F2} times what the fullest holds");
    }

    private static async Task JoinAsync(ProcessCluster cluster, NodeProcess node)
    {
        double used() => cluster.Nodes.Sum(one => one.ProcessorTime.TotalSeconds);
        (long began, double before) = (TimeProvider.System.GetTimestamp(), used());
        while (ProcessCluster.Ask(node, "PING") != "PONG")
        {
            await PassAsync(0.05);
        }

        double seconds = TimeProvider.System.GetElapsedTime(began).TotalSeconds;
        long keys = ProcessCluster.KeysHeldBy(node);
        Console.WriteLine($"  node {cluster.Nodes.Count} takes {keys} keys in {seconds:F1} s: {keys * ValueBytes / 1e6 / seconds:F1} MB/s of values, " +
            $"{(used() - before) * 1e6 / keys:F0} us of processor for each on all nodes together");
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
    }

    /// <summary>One client reads and writes, with a millisecond between commands, until something is done.</summary>
    /// <returns>The 99th percentile, in milliseconds.</returns>
    private static async Task<double> UseAsync(NodeProcess node, Task until)
    {
        using RespClient client = node.Connect();
        var milliseconds = new List<double>();
        do
        {
            string key = $"used:{milliseconds.Count / 2 % UsedKeys}";
            long began = TimeProvider.System.GetTimestamp();
            client.Call(milliseconds.Count % 2 == 0 ? ["SET", key, $"{began}"] : new[] { "GET", key });
            milliseconds.Add(TimeProvider.System.GetElapsedTime(began).TotalMilliseconds);
            await PassAsync(0.001);
        }
        while (!until.IsCompleted);

        await until;
        milliseconds.Sort();
        return ClusterRun.At(milliseconds, 0.99);
    }

    private static Task PassAsync(double seconds) => Task.Delay(TimeSpan.FromSeconds(seconds), TimeProvider.System);
}
