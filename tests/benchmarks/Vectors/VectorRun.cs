using System.Numerics.Tensors;
using Marekvs.Benchmarks.Servers;
using Marekvs.Testing;

namespace Marekvs.Benchmarks.Vectors;

/// <summary>VSIM here and in Redis 8, before and after half of the vectors were replaced. Recall is measured against the exact
/// neighbours of the unquantized vectors.</summary>
internal sealed class VectorRun(float[][] queries, int clients, TimeSpan duration)
{
    private const int Neighbors = 10;
    private const int Pipeline = 100;

    private static readonly TimeProvider Time = TimeProvider.System;
    private static readonly TimeSpan IdleCheck = TimeSpan.FromMilliseconds(100);
    private static readonly int[] Beams = [10, 12, 14, 17, 20, 25, 30, 40, 50, 70, 100];
    private static readonly double[] Recalls = [0.95, 0.97, 0.99];

    private readonly string[] _blobs = Array.ConvertAll(queries, Images.Blob);

    public static async Task RunAsync(Options options)
    {
        (int count, int rounds, int clients, int seconds) = (options.Number("count", 30_000), options.Number("rounds", 3), options.Number("clients", 4), options.Number("seconds", 2));
        (string data, string program) = (options.Text("data", "/usr/share/datasets/fashion-mnist"), options.Text("redis", "redis-server"));
        string quantization = options.Text("quantization", "Q8");
        options.RejectUnknown();
        float[][] images = Images.Read(Path.Combine(data, "train-images-idx3-ubyte.gz"), count + (count / 2));
        var run = new VectorRun(Images.Read(Path.Combine(data, "t10k-images-idx3-ubyte.gz"), 300), clients, TimeSpan.FromSeconds(seconds));
        using ServerProcess redis = await ServerProcess.StartRedisAsync("Redis", program, ["--auto-aof-rewrite-percentage", "0"]);
        using ServerProcess node = await ServerProcess.StartNodeAsync("Marekvs");
        string[] add(int i) => ["VADD", "set", "FP32", Images.Blob(images[i]), $"{i}", quantization];

        int[] members = [.. Enumerable.Range(0, count)];
        await WriteAsync(redis, "load", members.Select(add), isIndexedLater: false);
        await WriteAsync(node, "load", members.Select(add), isIndexedLater: true);
        run.Compare(redis, node, run.FindExact(images, members), rounds);

        IEnumerable<string[]> replacements = Enumerable.Range(0, count / 2).SelectMany(i => (string[][])[["VREM", "set", $"{2 * i}"], add(members[2 * i] = count + i)]);
        await WriteAsync(redis, "replace half", replacements, isIndexedLater: false);
        await WriteAsync(node, "replace half", replacements, isIndexedLater: true);
        run.Compare(redis, node, run.FindExact(images, members), rounds);
    }

    /// <summary>The time includes the wait until the node's indexer has finished.</summary>
    private static async Task WriteAsync(ServerProcess server, string step, IEnumerable<string[]> commands, bool isIndexedLater)
    {
        using RespClient client = RespClient.Connect(server.EndPoint);
        (long began, long written) = (Time.GetTimestamp(), 0);
        foreach (string[][] batch in commands.Chunk(Pipeline))
        {
            Array.ForEach(batch, command => client.Send(command));
            written += batch.Sum(_ => client.Read() is { IsError: true } error ? throw new OptionException($"{server.Name}: {error.Text}") : 1);
        }

        // VINFO shows the nodes of the graph, but not a backlog of replacements; so the node also has to be nearly idle.
        for (TimeSpan used = TimeSpan.Zero; isIndexedLater && (server.ProcessorTime - used > IdleCheck / 5 || !HasAllNodes(client));)
        {
            used = server.ProcessorTime;
            await Task.Delay(IdleCheck, Time);
        }

        Console.WriteLine($"{server.Name}, {step}: {written / Time.GetElapsedTime(began).TotalSeconds:N0} writes/s, {server.AnonymousBytes >> 20} MB");
    }

    private static bool HasAllNodes(RespClient client) =>
        client.Call("VINFO", "set").Items is var info && info[^1].Integer == info[9].Integer;

    private HashSet<string>[] FindExact(float[][] images, int[] members)
    {
        float[] norms = Array.ConvertAll(images, image => TensorPrimitives.Norm(image));
        return [.. queries.AsParallel().AsOrdered().Select(query =>
            members.OrderByDescending(i => TensorPrimitives.Dot(query, images[i]) / norms[i]).Take(Neighbors).Select(i => $"{i}").ToHashSet())];
    }

    /// <summary>Each server gets the narrowest beam that reaches a recall. Rounds alternate, and the table shows medians.</summary>
    private void Compare(ServerProcess redis, ServerProcess node, HashSet<string>[] exact, int rounds)
    {
        ServerProcess[] servers = [redis, node];
        (int Ef, double Recall)[][] curves = [.. servers.Select(server => Beams.Select(ef => (ef, RecallOf(server, ef, exact))).ToArray())];
        for (int i = 0; i < servers.Length; i++)
        {
            Console.WriteLine($"{servers[i].Name}, recall by EF: {string.Join(", ", curves[i].Select(point => $"{point.Ef}: {point.Recall:F3}"))}");
        }

        foreach (double recall in Recalls.Where(recall => curves.All(curve => curve[^1].Recall >= recall)))
        {
            int[] beams = [.. curves.Select(curve => curve.First(point => point.Recall >= recall).Ef)];
            (string Name, ServerProcess Server, int Ef, string[] Options)[] cases =
                [("Marekvs", node, beams[1], []), ("Redis", redis, beams[0], []), ("Redis NOTHREAD", redis, beams[0], ["NOTHREAD"])];
            double[][] rates = [.. Enumerable.Range(0, rounds).Select(_ => cases.Select(one => RateOf(one.Server, one.Ef, one.Options)).ToArray())];
            double[] medians = [.. cases.Select((_, i) => rates.Select(round => round[i]).Order().ElementAt(rounds / 2))];
            Console.WriteLine($"recall {recall}: {string.Join(", ", cases.Select((one, i) => $"{one.Name} at EF {one.Ef} {medians[i]:N0}/s"))}; " +
                $"ratios {medians[0] / medians[1]:F2} and {medians[0] / medians[2]:F2}");
        }
    }

    private double RecallOf(ServerProcess server, int ef, HashSet<string>[] exact)
    {
        using RespClient client = RespClient.Connect(server.EndPoint);
        return _blobs.Select((blob, i) => client.Call("VSIM", "set", "FP32", blob, "EF", $"{ef}").Items.Count(found => exact[i].Contains(found.Text))).Average() / Neighbors;
    }

    private double RateOf(ServerProcess server, int ef, string[] options)
    {
        byte[][] requests = Array.ConvertAll(_blobs, blob => new CommandBuffer().Add(["VSIM", "set", "FP32", blob, "EF", $"{ef}", .. options]).Written.ToArray());
        RespClient[] connections = [.. Enumerable.Range(0, clients).Select(_ => RespClient.Connect(server.EndPoint))];
        (long began, long answered) = (Time.GetTimestamp(), 0);

        // One thread keeps a request outstanding on every connection.
        Array.ForEach(connections, connection => connection.Send(requests[0]));
        for (; Time.GetElapsedTime(began) < duration; answered++)
        {
            RespClient connection = connections[answered % clients];
            _ = connection.Read().Items.Count == Neighbors ? 0 : throw new InvalidOperationException($"{server.Name} has not found {Neighbors} elements");
            connection.Send(requests[answered % requests.Length]);
        }

        double rate = answered / Time.GetElapsedTime(began).TotalSeconds;
        Array.ForEach(connections, connection => connection.Read());
        Array.ForEach(connections, connection => connection.Dispose());
        return rate;
    }
}
