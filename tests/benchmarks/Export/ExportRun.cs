using System.Diagnostics;
using Marekvs.Benchmarks.Compare;
using Marekvs.Benchmarks.Servers;
using Marekvs.Testing;

namespace Marekvs.Benchmarks.Export;

/// <summary>The way out: what a snapshot costs a node and its clients, and what a replica adds to each write.</summary>
internal static class ExportRun
{
    private const int Requests = 400_000;

    private static readonly TimeProvider Time = TimeProvider.System;
    private static readonly string[] Writes = ["set", "hset", "lpush"];

    public static async Task RunAsync(Options options)
    {
        int keys = options.Number("keys", 1_000_000);
        int megabytes = options.Number("memory", 128);
        options.RejectUnknown();
        using ServerProcess node = await ServerProcess.StartNodeAsync("node", ("MAREKVS_MEMORY_MAX", $"{megabytes}mb"));
        using RespClient client = RespClient.Connect(node.EndPoint);
        await LoadGenerator.RunAsync(node.EndPoint, () => node.ProcessorTime, ["-t", "set"], pipeline: 64, keys, range: int.MaxValue);
        client.Call("SAVE");
        await MeasureSnapshotAsync(node, client);

        await MeasureWritesAsync(node, client, "warming up");
        await MeasureWritesAsync(node, client, "alone");
        using ServerProcess replica = await ServerProcess.StartRedisAsync(
            "replica", options: ["--appendonly", "no", "--replicaof", "127.0.0.1", $"{node.Port}"]);
        client.Call("WAIT", "1", "0");
        await MeasureWritesAsync(node, client, "with a replica");
    }

    private static async Task MeasureSnapshotAsync(ServerProcess node, RespClient client)
    {
        using var directory = new TemporaryDirectory();
        (long began, TimeSpan used, long before) = (Time.GetTimestamp(), node.ProcessorTime, node.AnonymousBytes);
        (long keys, long peak, double longest) = (client.Call("DBSIZE").Integer, before, 0);
        string[] arguments = ["-p", $"{node.Port}", "--rdb", directory.Combine("dump.rdb")];
        using Process fetch = Process.Start(new ProcessStartInfo("redis-cli", arguments) { RedirectStandardError = true })!;
        while (!fetch.HasExited)
        {
            long sent = Time.GetTimestamp();
            client.Call("INCR", "probe");
            (peak, longest) = (Math.Max(peak, node.AnonymousBytes), Math.Max(longest, Time.GetElapsedTime(sent).TotalMilliseconds));
            await Task.Delay(TimeSpan.FromMilliseconds(5), Time);
        }

        Console.WriteLine(fetch.ExitCode != 0
            ? throw new InvalidOperationException(await fetch.StandardError.ReadToEndAsync())
            : $"redis-cli --rdb, {keys:N0} keys: {Time.GetElapsedTime(began).TotalSeconds:N1} s, " +
                $"{(node.ProcessorTime - used).TotalMicroseconds / keys:N2} µs of the node a key, {(peak - before) >> 20} MB more memory, " +
                $"the slowest write meanwhile {longest:N0} ms");
    }

    private static async Task MeasureWritesAsync(ServerProcess node, RespClient client, string title)
    {
        Console.Write($"µs of the node a write, {title}:");
        foreach (string test in Writes)
        {
            client.Call("FLUSHALL");
            Console.Write($" {test} {(await LoadGenerator.RunAsync(node, test, pipeline: 16, Requests)).ServerMicroseconds:N2}");
        }

        Console.WriteLine();
    }
}
