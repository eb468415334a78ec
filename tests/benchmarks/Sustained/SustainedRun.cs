using System.ComponentModel;
using System.Diagnostics;
using Marekvs.Benchmarks.Compare;
using Marekvs.Benchmarks.Servers;
using Marekvs.Testing;

namespace Marekvs.Benchmarks.Sustained;

/// <summary>Compares a node with Valkey on a million keys. CPU time includes the background work that a workload causes.</summary>
internal static class SustainedRun
{
    /// <summary>Keeps the largest key range within redis-benchmark's 32-bit limit.</summary>
    private const int MaxScale = 2_000;

    private const int MaxIdleSamples = 150;

    private static readonly TimeSpan SampleInterval = TimeSpan.FromMilliseconds(400);
    private static readonly TimeSpan IdleCpuPerSample = TimeSpan.FromMilliseconds(30);

    public static async Task RunAsync(Options options)
    {
        (int rounds, int scale) = (options.Number("rounds", 3), options.Number("scale", 100));
        string program = options.Text("valkey", "valkey-server");
        IReadOnlyList<SustainedWorkload> workloads = options.Text("data", "keys") switch
        {
            "keys" => SustainedWorkload.All,
            "collections" => SustainedWorkload.OfCollections,
            string other => throw new OptionException($"--data is {other}; write keys or collections"),
        };
        options.RejectUnknown();
        if (scale > MaxScale)
        {
            throw new OptionException($"--scale is {scale}; the maximum is {MaxScale} percent");
        }

        string valkeyVersion = await ReadVersionAsync(program, "put valkey-server on PATH or pass --valkey PROGRAM");
        string clientVersion = await ReadVersionAsync("redis-benchmark", "install it and put it on PATH");
        await ReadVersionAsync("redis-cli", "install it and put it on PATH");
        using ServerProcess valkey = await ServerProcess.StartRedisAsync("Valkey", program);
        using ServerProcess node = await ServerProcess.StartNodeAsync("Marekvs");
        var table = new SustainedTable(valkey.Name);
        for (int round = 1; round <= rounds; round++)
        {
            foreach (SustainedWorkload workload in workloads.Select(full => full.Scale(scale)))
            {
                LoadResult ofNode = await MeasureAsync(node, workload, checkpoint: true);
                LoadResult ofValkey = await MeasureAsync(valkey, workload, checkpoint: false);
                table.Add(workload.Name, ofNode, ofValkey);
                Console.Error.WriteLine(
                    $"round {round}, {workload.Name}: Marekvs {ofNode.RequestsPerSecond:N0}/s, Valkey {ofValkey.RequestsPerSecond:N0}/s");
            }
        }

        Console.WriteLine($"{valkeyVersion}\n{clientVersion}\ncores: {Environment.ProcessorCount}, rounds: {rounds}, scale: {scale}%\n");
        table.Print(Console.Out);
    }

    private static async Task<LoadResult> MeasureAsync(ServerProcess server, SustainedWorkload workload, bool checkpoint)
    {
        if (!workload.UsesPreviousData)
        {
            await LoadGenerator.SendAsync(server, ["FLUSHALL"]);
        }

        TimeSpan before = await CpuTimeWhenIdleAsync(server);
        LoadResult result = await LoadGenerator.RunAsync(
            server, workload.Command.Split(' '), workload.Pipeline, workload.Requests, workload.Range);
        await Task.Delay(workload.Ttl, TimeProvider.System);
        if (checkpoint)
        {
            await LoadGenerator.SendAsync(server, ["SAVE"]);
        }

        TimeSpan used = await CpuTimeWhenIdleAsync(server) - before;
        return result with { ServerMicroseconds = used.TotalMicroseconds / workload.Requests };
    }

    public static async Task<TimeSpan> CpuTimeWhenIdleAsync(ServerProcess server)
    {
        for (int sample = 0; sample < MaxIdleSamples; sample++)
        {
            TimeSpan before = server.ProcessorTime;
            await Task.Delay(SampleInterval, TimeProvider.System);
            if (server.ProcessorTime - before <= IdleCpuPerSample && !IsRewritingAof(server))
            {
                return server.ProcessorTime;
            }
        }

        Console.Error.WriteLine($"warning: {server.Name} did not become idle, so its CPU time is inexact");
        return server.ProcessorTime;
    }

    /// <summary>Valkey rewrites in a child process, whose CPU time is visible only after it exits.</summary>
    private static bool IsRewritingAof(ServerProcess server)
    {
        using RespClient client = RespClient.Connect(server.EndPoint);
        return client.Call("INFO", "persistence").Text.Contains("aof_rewrite_in_progress:1", StringComparison.Ordinal);
    }

    public static async Task<string> ReadVersionAsync(string program, string remedy)
    {
        try
        {
            using Process process = Process.Start(new ProcessStartInfo(program, ["--version"]) { RedirectStandardOutput = true })!;
            return (await process.StandardOutput.ReadToEndAsync()).Trim();
        }
        catch (Exception error) when (error is Win32Exception or InvalidOperationException)
        {
            throw new OptionException($"cannot run '{program}': {remedy}");
        }
    }
}
