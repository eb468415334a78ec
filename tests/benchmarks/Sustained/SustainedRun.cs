using System.ComponentModel;
using System.Diagnostics;
using Marekvs.Benchmarks.Servers;
using Marekvs.Testing;
using Marekvs.Testing.Processes;

namespace Marekvs.Benchmarks.Sustained;

/// <summary>Compares Marekvs with Valkey and Garnet on data that fits into memory, and prints Markdown tables.</summary>
internal static class SustainedRun
{
    /// <summary>Keeps the largest key range within redis-benchmark's 32-bit limit.</summary>
    private const int MaxScale = 2_000;

    private const string AllParts = "keys,pauses,collections,replicated,memory";

    public static async Task RunAsync(Options options)
    {
        (int rounds, int scale) = (options.Number("rounds", 3), options.Number("scale", 100));
        (string valkey, string garnet) = (options.Text("valkey", "valkey-server"), options.Text("garnet", "garnet-server"));
        IReadOnlyList<string> parts = options.Words("only", AllParts);
        options.RejectUnknown();
        if (parts.Except(AllParts.Split(',')).FirstOrDefault() is { } unknown)
        {
            throw new OptionException($"--only holds {unknown}; known are {AllParts}");
        }

        if (scale > MaxScale)
        {
            throw new OptionException($"--scale is {scale}; the maximum is {MaxScale} percent");
        }

        Console.WriteLine(await ReadVersionAsync(valkey, "put valkey-server on PATH or pass --valkey PROGRAM"));
        bool usesGarnet = parts.Contains("keys") || parts.Contains("pauses");
        if (usesGarnet)
        {
            Console.WriteLine(await ReadVersionAsync(garnet, "run 'dotnet tool install -g garnet-server' or pass --garnet PROGRAM"));
        }

        Console.WriteLine(await ReadVersionAsync("redis-benchmark", "install it and put it on PATH"));
        await ReadVersionAsync("redis-cli", "install it and put it on PATH");
        Console.WriteLine($"cores: {Environment.ProcessorCount}, rounds: {rounds}, scale: {scale}%");

        var comparison = new SustainedComparison(rounds, scale);
        if (usesGarnet || parts.Contains("collections"))
        {
            await CompareSingleServersAsync(comparison, parts, valkey, usesGarnet ? garnet : null);
        }

        if (parts.Contains("replicated"))
        {
            await CompareReplicatedAsync(comparison, valkey);
        }

        if (parts.Contains("memory"))
        {
            await KeyMemory.RunAsync(valkey, scale);
        }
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

    private static async Task CompareSingleServersAsync(
        SustainedComparison comparison, IReadOnlyList<string> parts, string valkeyProgram, string? garnetProgram)
    {
        using ServerProcess valkey = await ServerProcess.StartRedisAsync("Valkey", valkeyProgram);
        using ServerProcess? garnet = garnetProgram is null ? null : await ServerProcess.StartGarnetAsync("Garnet", garnetProgram);
        using ServerProcess node = await ServerProcess.StartNodeAsync("Marekvs");
        if (parts.Contains("keys"))
        {
            await comparison.RunAsync("Sustained load", SustainedWorkload.OfKeys, Deployment.Of(node), Deployment.Of(valkey), Deployment.Of(garnet!));
        }

        if (parts.Contains("pauses"))
        {
            await comparison.RunAsync("Load with pauses", SustainedWorkload.WithPauses, Deployment.Of(node), Deployment.Of(valkey), Deployment.Of(garnet!));
        }

        if (parts.Contains("collections"))
        {
            await comparison.RunAsync("Many small collections", SustainedWorkload.OfCollections, Deployment.Of(node), Deployment.Of(valkey));
        }
    }

    /// <summary>Three fully replicated nodes against a primary with two replicas. Clients write to one server of each.</summary>
    private static async Task CompareReplicatedAsync(SustainedComparison comparison, string valkeyProgram)
    {
        using ServerProcess primary = await ServerProcess.StartRedisAsync("Valkey", valkeyProgram, ["--repl-diskless-sync-delay", "0"]);
        string[] follow = ["--replicaof", "127.0.0.1", $"{primary.Port}"];
        using ServerProcess first = await ServerProcess.StartRedisAsync("Valkey", valkeyProgram, follow);
        using ServerProcess second = await ServerProcess.StartRedisAsync("Valkey", valkeyProgram, follow);
        var valkey = Deployment.Of(primary, first, second);
        await Eventually.HoldsAsync("Valkey's replicas are connected", () => valkey.Members.Skip(1).All(
            static replica => Deployment.Ask(replica, "INFO", "replication").Text.Contains("master_link_status:up", StringComparison.Ordinal)));

        using ProcessCluster cluster = await ProcessCluster.StartAsync(count: 3, showsLogs: false);
        var marekvs = new Deployment(
            "Marekvs",
            [.. cluster.Nodes.Select(static node => node.Resp)],
            () => cluster.Nodes.Aggregate(TimeSpan.Zero, static (sum, node) => sum + node.ProcessorTime));

        await comparison.RunAsync("Three replicas", [SustainedWorkload.Replicated], marekvs, valkey);
    }
}
