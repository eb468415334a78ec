using System.Text;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Records;
using Marekvs.Testing;
using Marekvs.Testing.Processes;

namespace Marekvs.Benchmarks.Cluster;

/// <summary>What it costs a client of one node that keys lie on others: one connection, four nodes on loopback.</summary>
internal sealed class CopiesRun(ProcessCluster cluster, int copies, int keys, int pipeline)
{
    private const int Nodes = 4;
    private const int WarmRounds = 3;
    private const int Rereads = 10;
    private const int KeysPerTransaction = 50;
    private const string CopyScript = "return redis.call('SET', KEYS[2], redis.call('GET', KEYS[1]))";

    private static readonly string Value = new('v', 100);

    private readonly PartitionSet _heldByFirst = FindHeld(cluster.Nodes[0]);

    private NodeProcess First => cluster.Nodes[0];

    private TimeSpan ProcessorTime => cluster.Nodes.Aggregate(TimeSpan.Zero, (sum, node) => sum + node.ProcessorTime);

    public static async Task RunAsync(Options options)
    {
        (int keys, int pipeline) = (options.Number("keys", 100_000), options.Number("pipeline", 50));
        options.RejectUnknown();
        Console.WriteLine($"{"",-52}{"a second",10}{"µs of all nodes",18}");
        foreach (bool isPartial in (bool[])[true, false])
        {
            var settings = new Dictionary<string, string>(ProcessCluster.Partial) { ["MAREKVS_PARTIAL"] = isPartial ? "true" : "false" };
            using ProcessCluster cluster = await ProcessCluster.StartAsync(Nodes, settings: settings, showsLogs: false);
            await Eventually.HoldsAsync("each node keeps what it owns", () => !isPartial || cluster.Nodes.TrueForAll(KeepsOwnOnly));
            var run = new CopiesRun(cluster, copies: isPartial ? 2 : Nodes, keys, pipeline);
            for (int round = 0; round < WarmRounds; round++)
            {
                run.Measure($"warm{round}", TextWriter.Null);
            }

            Console.WriteLine(isPartial ? "each node keeps a part" : "each node keeps everything");
            run.Measure("key", Console.Out);
        }
    }

    private static bool KeepsOwnOnly(NodeProcess node) => ProcessCluster.Ask(node, "INFO", "cluster").Split("\r\n")
        .Select(line => line.Split(':'))
        .Where(figure => figure[0] is "cluster_partitions_owned" or "cluster_partitions_held" or "cluster_partitions_kept")
        .DistinctBy(figure => figure[1]).Count() == 1;

    private void Measure(string prefix, TextWriter output)
    {
        string[] names = [.. Enumerable.Range(0, keys).Select(i => $"{prefix}:{i}")];
        void Step(string what, NodeProcess node, IEnumerable<string[][]> calls, int inFlight, int times = 1)
        {
            if (calls.ToArray() is [_, ..] all)
            {
                (double rate, double cost) = Load(node, all, inFlight, times);
                output.WriteLine($"  {what,-50}{rate,10:N0}{cost,18:F1}");
            }
        }

        Step("SET of new keys", cluster.Nodes[1], names.Select(name => Call(["SET", name, Value])), pipeline);
        HashSet<string> held = [.. names.Where(name => _heldByFirst.Contains(KeyAddress.PartitionOf(Encoding.ASCII.GetBytes(name))))];
        string[] elsewhere = [.. names.Except(held)];
        Step("GET, held here", First, names.Where(held.Contains).Select(name => Call(["GET", name])), pipeline, Rereads);
        Step("GET, held elsewhere, for the first time", First, elsewhere.Select(name => Call(["GET", name])), pipeline);
        Step("GET, held elsewhere, again", First, elsewhere.Select(name => Call(["GET", name])), pipeline, Rereads);
        string[][] pairs = [.. names.Zip(names.Skip(1), (a, b) => new[] { a, b }).Take(keys / KeysPerTransaction)];
        Step("MGET of two, one at a time", First, pairs.Select(p => Call(["MGET", .. p])), 1);
        Step("MULTI of two GETs, one at a time", First, pairs.Select(p => Call(["MULTI"], ["GET", p[0]], ["GET", p[1]], ["EXEC"])), 1);
        Step("script that copies a key, one at a time", First, pairs.Select(p => Call(["EVAL", CopyScript, "2", .. p])), 1);
    }

    private static string[][] Call(params string[][] commands) => commands;

    /// <summary>Asks a node that is still empty: it flushes only slots that it holds.</summary>
    private static PartitionSet FindHeld(NodeProcess node)
    {
        using RespClient client = node.Connect();
        return PartitionSet.Where(partition => !client.Call("CLUSTER", "FLUSHSLOT", $"{partition * Limits.Slots / Limits.Partitions}").IsError);
    }

    /// <returns>Calls a second, and microseconds of processor time for each, until other nodes have what they wrote.</returns>
    private (double Rate, double Cost) Load(NodeProcess node, string[][][] calls, int inFlight, int times)
    {
        (byte[] Bytes, int Replies)[] bursts =
        [
            .. calls.Chunk(inFlight).Select(burst => burst.SelectMany(call => call).ToArray()).Select(commands =>
                (commands.Aggregate(new CommandBuffer(), (buffer, words) => buffer.Add(words)).Written.ToArray(), commands.Length)),
        ];
        long awaited = calls[0][0][0] == "SET" ? cluster.Nodes.Sum(ProcessCluster.KeysHeldBy) + ((long)copies * calls.Length) : 0;
        using RespClient client = node.Connect();
        (TimeSpan used, long began) = (ProcessorTime, TimeProvider.System.GetTimestamp());
        foreach ((byte[] bytes, int replies) in Enumerable.Repeat(bursts, times).SelectMany(all => all))
        {
            client.Send(bytes);
            for (int i = 0; i < replies; i++)
            {
                if (client.Read() is ({ IsError: true } or { IsNull: true }) and var wrong)
                {
                    throw new InvalidOperationException($"a node has answered {wrong}");
                }
            }
        }

        SpinWait.SpinUntil(() => awaited == 0 || cluster.Nodes.Sum(ProcessCluster.KeysHeldBy) >= awaited, Eventually.Patience);
        double count = (double)calls.Length * times;
        return (count / TimeProvider.System.GetElapsedTime(began).TotalSeconds, (ProcessorTime - used).TotalMicroseconds / count);
    }
}
