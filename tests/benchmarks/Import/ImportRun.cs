using System.Diagnostics;
using System.Text;
using Marekvs.Benchmarks.Servers;
using Marekvs.Testing;

namespace Marekvs.Benchmarks.Import;

/// <summary>The ways in: one file loaded by redis-server, imported into a node and sent to one by its master; then that
/// master under load.</summary>
internal sealed class ImportRun(ImportOptions options)
{
    private const int BurstsPerSecond = 500;

    private static readonly TimeProvider Time = TimeProvider.System;

    public async Task RunAsync()
    {
        using ServerProcess redis = await ServerProcess.StartRedisAsync(
            "redis-server", options: ["--appendonly", "no", "--enable-debug-command", "local", "--repl-diskless-sync-delay", "0"]);
        using RespClient master = RespClient.Connect(redis.EndPoint);
        master.Call("DEBUG", "POPULATE", $"{options.Keys}");
        master.Call("SAVE");
        string file = Path.Combine(master.Call("CONFIG", "GET", "dir").Items[1].Text, "dump.rdb");
        master.Call("FLUSHDB");
        Console.WriteLine($"{options.Keys:N0} strings, {new FileInfo(file).Length >> 20} MB; the node keeps {options.Megabytes} MB in memory\n");
        Console.WriteLine("| | seconds | keys/s | server's µs/key | server's peak MB |\n|---|--:|--:|--:|--:|");
        await MeasureAsync("redis-server loads", redis, _ => Task.Run(() => master.Call("DEBUG", "RELOAD", "NOSAVE")));
        using (ServerProcess target = await StartNodeAsync())
        {
            await MeasureAsync("marekvs import", target, _ => ImportAsync(file, target));
        }

        using ServerProcess replica = await StartNodeAsync();
        await MeasureAsync("REPLICAOF, with the master's saving", replica, client =>
        {
            client.Call("REPLICAOF", "127.0.0.1", $"{redis.Port}");
            return Eventually.HoldsAsync("the link is up", TimeSpan.FromMinutes(10), () => client.Call("ROLE").Items[3].Text == "connected");
        });
        await FollowAsync(master, replica);
    }

    private static async Task ImportAsync(string file, ServerProcess node)
    {
        string[] args = ["exec", ServerProcess.HostAssembly, "import", file, "--to", $"{node.EndPoint}", "--state", $"{file}.json"];
        using Process import = Process.Start(new ProcessStartInfo("dotnet", args) { RedirectStandardOutput = true, RedirectStandardError = true })!;
        string complaints = await import.StandardError.ReadToEndAsync();
        await import.WaitForExitAsync();
        if (import.ExitCode != 0)
        {
            throw new InvalidOperationException(complaints);
        }
    }

    private Task<ServerProcess> StartNodeAsync() => ServerProcess.StartNodeAsync("node", ("MAREKVS_MEMORY_MAX", $"{options.Megabytes}mb"));

    private async Task MeasureAsync(string name, ServerProcess server, Func<RespClient, Task> load)
    {
        using RespClient client = RespClient.Connect(server.EndPoint);
        (long began, TimeSpan used, long peak) = (Time.GetTimestamp(), server.ProcessorTime, 0);
        Task loading = load(client);
        while (!loading.IsCompleted)
        {
            await loading.WaitAsync(TimeSpan.FromMilliseconds(50), Time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            peak = Math.Max(peak, server.AnonymousBytes);
        }

        await loading;
        double seconds = Time.GetElapsedTime(began).TotalSeconds;
        double cost = (server.ProcessorTime - used).TotalMicroseconds / options.Keys;
        Console.WriteLine(client.Call("DBSIZE").Integer == options.Keys
            ? $"| {name} | {seconds:N1} | {options.Keys / seconds:N0} | {cost:N2} | {peak >> 20} |"
            : throw new InvalidOperationException($"{name}: keys are missing"));
    }

    private async Task FollowAsync(RespClient master, ServerProcess replica)
    {
        using (RespClient client = RespClient.Connect(replica.EndPoint))
        {
            // What is left of the file is not the cost of following.
            client.Call("SAVE");
        }

        var random = new Random(1);
        int burst = Math.Max(1, options.Rate / BurstsPerSecond);
        (long began, TimeSpan used, long writes) = (Time.GetTimestamp(), replica.ProcessorTime, 0);
        for (; writes < (long)options.Rate * options.Seconds; writes += burst)
        {
            TimeSpan early = TimeSpan.FromSeconds((double)writes / options.Rate) - Time.GetElapsedTime(began);
            await Task.Delay(early > TimeSpan.Zero ? early : TimeSpan.Zero, Time);
            master.Send(Encoding.ASCII.GetBytes(string.Concat(
                Enumerable.Range(0, burst).Select(_ => $"SET key:{random.Next(options.Keys)} value:{writes}\r\n"))));
            master.ReadExactly(burst * "+OK\r\n".Length);
        }

        TimeSpan written = Time.GetElapsedTime(began);
        master.Call("WAIT", "1", "0");
        used = replica.ProcessorTime - used;
        Console.WriteLine(
            $"\nFollowing {writes / written.TotalSeconds:N0} SET a second of random keys: {used / written:P0} of a processor, " +
            $"{used.TotalMicroseconds / writes:N1} µs each, {(Time.GetElapsedTime(began) - written).TotalMilliseconds:N0} ms behind at the end");
    }
}
