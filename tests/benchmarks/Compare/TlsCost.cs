using System.Net;
using Marekvs.Benchmarks.Servers;
using Marekvs.Testing;
using Marekvs.Testing.Processes;

namespace Marekvs.Benchmarks.Compare;

/// <summary>What TLS with client certificates adds to a server's processor time for each request, here and in Redis.</summary>
internal static class TlsCost
{
    private static readonly Load[] Loads =
    [
        new("GET, 100 bytes", ["-t", "get"], Pipeline: 1, Requests: 50_000),
        new("GET, pipeline 16", ["-t", "get"], Pipeline: 16, Requests: 400_000),
        new("GET, 64 KB", ["GET", "large"], Pipeline: 1, Requests: 4_000),
        new("connect and GET", ["-k", "0", "-c", "4", "-t", "get"], Pipeline: 1, Requests: 150),
    ];

    public static async Task RunAsync(Options options)
    {
        int rounds = options.Number("rounds", 3);
        string program = options.Text("redis", "redis-server");
        options.RejectUnknown();
        using var authority = new TestAuthority();
        using var ports = new ReservedPorts();
        (int nodePort, int redisPort) = (ports.Next(), ports.Next());
        using ServerProcess node = await ServerProcess.StartNodeAsync("node", [.. authority.Variables, ("MAREKVS_PORT_TLS", $"{nodePort}")]);
        using ServerProcess redis = await ServerProcess.StartRedisAsync("redis", program);
        Call(redis, ["CONFIG", "SET", .. authority.Arguments.Select(word => word.TrimStart('-')), "tls-port", $"{redisPort}"]);
        string[] tls = ["--tls", "--cacert", authority.RootFile, "--cert", authority.Node.Certificate, "--key", authority.Node.Key];
        Way[] ways = [new(node, node.Port, []), new(node, nodePort, tls), new(redis, redis.Port, []), new(redis, redisPort, tls)];
        foreach (Way way in ways)
        {
            Call(way.Server, ["MSET", "key:000000000000", new string('x', 100), "large", new string('x', 64 * 1024)]);
        }

        // Until the runtime has compiled all for good.
        await MeasureAsync(ways[0], Loads[0] with { Requests = 200_000 });
        await MeasureAsync(ways[1], Loads[0] with { Requests = 300_000 });

        Console.WriteLine("| µs of the server | node | with TLS | added | Redis | with TLS | added |\n|---|--:|--:|--:|--:|--:|--:|");
        foreach (Load load in Loads)
        {
            List<double>[] times = [.. ways.Select(_ => new List<double>())];
            for (int run = 0; run < rounds * ways.Length; run++)
            {
                times[run % ways.Length].Add(await MeasureAsync(ways[run % ways.Length], load));
            }

            IEnumerable<double[]> pairs = times.Select(runs => runs.Order().ElementAt(rounds / 2)).Chunk(2);
            Console.WriteLine($"| {load.Name} |{string.Concat(pairs.Select(t => $" {t[0]:F2} | {t[1]:F2} | {t[1] - t[0]:F2} |"))}");
        }
    }

    private static async Task<double> MeasureAsync(Way way, Load load) => (await LoadGenerator.RunAsync(
        new IPEndPoint(IPAddress.Loopback, way.Port), () => way.Server.ProcessorTime, [.. way.Arguments, .. load.Arguments],
        load.Pipeline, load.Requests, range: 1)).ServerMicroseconds;

    private static void Call(ServerProcess server, string[] command)
    {
        using RespClient client = RespClient.Connect(server.EndPoint);
        if (client.Call(command) is { IsError: true } reply)
        {
            throw new InvalidOperationException($"{server.Name} answered {reply}");
        }
    }

    private sealed record Load(string Name, string[] Arguments, int Pipeline, int Requests);

    private sealed record Way(ServerProcess Server, int Port, string[] Arguments);
}
