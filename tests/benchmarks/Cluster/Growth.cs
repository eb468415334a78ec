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
    private const int DropSeconds = 60;

    /// <summary>How the client and the nodes share the processors.</summary>
    private enum Sharing
    {
        Equal,
        Ranked,
        Reserved,
    }

    public static async Task MeasureAsync(ClusterOptions options, NodeNetwork network)
    {
        Console.WriteLine(" all share the processors");
        await MeasureAsync(options, network, Sharing.Equal);

        // With a processor less, no link would be the bound.
        if (options.Link.Length > 0)
        {
            Console.WriteLine(" the client goes before all, and a newcomer behind all, as if they had machines of their own");
            await MeasureAsync(options, network, Sharing.Ranked);
        }
        else if (Processors.CanBeReserved)
        {
            Console.WriteLine(" the client and the thread that serves it have a processor to themselves");
            await MeasureAsync(options, network, Sharing.Reserved);
        }
    }

    private static async Task MeasureAsync(ClusterOptions options, NodeNetwork network, Sharing sharing)
    {
        var settings = new Dictionary<string, string>(ProcessCluster.Partial) { ["MAREKVS_DROP_SECONDS"] = $"{DropSeconds}" };
        using ProcessCluster cluster = await ProcessCluster.StartAsync(2, secret: "hush", settings, network, showsLogs: false);
        NodeProcess first = cluster.Nodes[0];
        Fill(first, options.Keys);
        await Quiet.AwaitAsync(cluster);
        if (sharing == Sharing.Reserved)
        {
            Processors.ReserveForSocketsOf(first);
            Processors.SetAside(cluster.Nodes[1]);
        }

        await UseAsync(first, PassAsync(options.Seconds), sharing);
        Delays usual = await UseAsync(first, PassAsync(options.Seconds), sharing);
        while (cluster.Nodes.Count < 4)
        {
            NodeProcess added = await cluster.AddAsync();
            if (sharing == Sharing.Reserved)
            {
                Processors.SetAside(added);
            }
            else if (sharing == Sharing.Ranked)
            {
                Processors.PutLast(added);
            }

            Delays joining = await UseAsync(first, Task.Run(() => JoinAsync(cluster, network, added)), sharing);
            if (sharing != Sharing.Equal)
            {
                Processors.LetServe(added);
            }

            Delays serving = await UseAsync(first, PassAsync(DropSeconds - 1), sharing);
            Delays dropping = await UseAsync(first, Task.Run(() => RestAsync(cluster)), sharing);
            await Quiet.AwaitAsync(cluster);
            Delays after = await UseAsync(first, PassAsync(options.Seconds), sharing);
            Write("SET and GET", usual.Plain, joining.Plain, serving.Plain, dropping.Plain, after.Plain);
            Write("INCR, which runs at an owner", usual.Routed, joining.Routed, serving.Routed, dropping.Routed, after.Routed);
            usual = after;
        }

        long[] keys = [.. cluster.Nodes.Select(ProcessCluster.KeysHeldBy)];
        long all = long.Parse(ProcessCluster.Ask(first, "DBSIZE"), CultureInfo.InvariantCulture);
        Console.WriteLine($"  four nodes hold {string.Join(", ", keys)} of {all} keys: the cluster has {(double)all / keys.Max():F2} " +
            "times what the fullest holds");
    }

    private static void Write(string what, double before, double joining, double serving, double dropping, double after) =>
        Console.WriteLine($"  p99 of {what}: {before:F2} ms before, {joining:F2} ms meanwhile, {serving:F2} ms in its first minute, " +
            $"{dropping:F2} ms while the others let go, {after:F2} ms after");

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
        List<(double Seconds, long Bytes)> marks = [];
        do
        {
            await PassAsync(0.05);
            marks.Add((TimeProvider.System.GetElapsedTime(began).TotalSeconds, network.BytesOf(cluster.Nodes.Count) - bytes));
        }
        while (ProcessCluster.Ask(node, "PING") != "PONG");

        (double seconds, long carried) = marks[^1];
        long keys = ProcessCluster.KeysHeldBy(node);

        // Without the start of the process, and the comparisons at the end.
        double middle = marks.Find(mark => mark.Bytes >= 0.9 * carried).Seconds - marks.Find(mark => mark.Bytes >= 0.1 * carried).Seconds;
        Console.WriteLine($"  node {cluster.Nodes.Count} serves {keys} keys {seconds:F1} s after it listens: {keys / seconds:N0} keys/s, " +
            $"{keys * ValueBytes / 1e6 / seconds:F1} MB/s of values, {(used() - before) * 1e6 / keys:F0} µs of all nodes for each");
        Console.WriteLine($"  from a tenth of the bytes to nine tenths: {0.8 * keys * ValueBytes / 1e6 / middle:F1} MB/s of values, " +
            $"{0.8 * carried * 8 / 1e6 / middle:F0} Mbit/s on its link");
    }

    /// <summary>Asks seldom: the client would wait for each answer.</summary>
    private static async Task RestAsync(ProcessCluster cluster)
    {
        static bool keepsOwn(string info) => ClusterRun.Figure(info, "cluster_partitions_dropping") == 0 &&
            ClusterRun.Figure(info, "cluster_partitions_owned") == ClusterRun.Figure(info, "cluster_partitions_kept");
        do
        {
            await PassAsync(2);
        }
        while (!cluster.Nodes.TrueForAll(node => keepsOwn(ProcessCluster.Ask(node, "INFO", "cluster"))));
    }

    /// <summary>One client writes, reads and counts, with a millisecond between commands, until something is done.</summary>
    private static async Task<Delays> UseAsync(NodeProcess node, Task until, Sharing sharing)
    {
        Delays delays = await Task.Factory.StartNew(
            () => Use(node, until, sharing), CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
        await until;
        return delays;
    }

    private static Delays Use(NodeProcess node, Task until, Sharing sharing)
    {
        if (sharing == Sharing.Reserved)
        {
            Processors.ReserveForThisThread();
        }
        else if (sharing == Sharing.Ranked)
        {
            Processors.PutThisThreadFirst();
        }

        using RespClient client = node.Connect();
        (List<double> plain, List<double> routed) = ([], []);
        do
        {
            int sent = plain.Count + routed.Count;
            string key = $"used:{sent / 3 % UsedKeys}";
            string[] command = (sent % 3) switch { 0 => ["SET", key, $"{sent}"], 1 => ["GET", key], _ => ["INCR", $"{key}:count"] };
            long began = TimeProvider.System.GetTimestamp();
            Require(client.Call(command));
            (command[0] == "INCR" ? routed : plain).Add(TimeProvider.System.GetElapsedTime(began).TotalMilliseconds);
        }
        while (!((IAsyncResult)until).AsyncWaitHandle.WaitOne(millisecondsTimeout: 1) || routed.Count == 0);

        return new Delays(ClusterRun.At([.. plain.Order()], 0.99), ClusterRun.At([.. routed.Order()], 0.99));
    }

    private static Task PassAsync(double seconds) => Task.Delay(TimeSpan.FromSeconds(seconds), TimeProvider.System);

    /// <summary>99th percentiles, in milliseconds.</summary>
    private readonly record struct Delays(double Plain, double Routed);
}
