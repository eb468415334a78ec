using System.Diagnostics;
using Marekvs.Benchmarks.Servers;
using Marekvs.Testing;

namespace Marekvs.Benchmarks.Backup;

/// <summary>A full backup, an increment, a check and a restore of one node, beside an RDB file of redis-server with the same keys.</summary>
internal sealed class BackupRun(int keys, int megabytes)
{
    private const int Burst = 5_000;

    private static readonly TimeProvider Time = TimeProvider.System;

    public static Task RunAsync(Options options)
    {
        var run = new BackupRun(options.Number("keys", 10_000_000), options.Number("memory", 1024));
        options.RejectUnknown();
        return run.MeasureAsync();
    }

    private static async Task RunToolAsync(params string[] arguments)
    {
        using Process tool = Process.Start(new ProcessStartInfo("dotnet", ["exec", ServerProcess.HostAssembly, .. arguments])
        {
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        })!;
        string errors = await tool.StandardError.ReadToEndAsync();
        await tool.WaitForExitAsync();
        if (tool.ExitCode != 0)
        {
            throw new InvalidOperationException(errors);
        }
    }

    private static long BytesIn(string directory) => new DirectoryInfo(directory).GetFiles("*", SearchOption.AllDirectories).Sum(file => file.Length);

    private async Task MeasureAsync()
    {
        using var files = new TemporaryDirectory();
        Console.WriteLine($"{keys:N0} strings of 32 random hexadecimal digits; nodes keep {megabytes} MB in memory\n");
        Console.WriteLine("| | seconds | keys/s | MB stored |\n|---|--:|--:|--:|");
        using (ServerProcess source = await StartNodeAsync())
        {
            string[] backup = ["backup", files.Path, "--from", $"{source.EndPoint}"];
            Write(source, step: 1);
            await TimeAsync("full backup", files.Path, () => RunToolAsync(backup));
            Write(source, step: 100);
            await TimeAsync("increment, 1% of the keys changed", files.Path, () => RunToolAsync(backup));
        }

        await TimeAsync("verify", files.Path, () => RunToolAsync("backup", "verify", files.Path));
        using (ServerProcess target = await StartNodeAsync())
        {
            await TimeAsync("restore", files.Path, () => RunToolAsync("restore", files.Path, "--to", $"{target.EndPoint}", "--scratch", files.Path));
            using RespClient client = RespClient.Connect(target.EndPoint);
            Assert.AreEqual(keys, client.Call("DBSIZE").Integer);
        }

        using ServerProcess redis = await ServerProcess.StartRedisAsync("redis-server", options: ["--appendonly", "no", "--enable-debug-command", "local"]);
        Write(redis, step: 1);
        using RespClient peer = RespClient.Connect(redis.EndPoint);
        string directory = peer.Call("CONFIG", "GET", "dir").Items[1].Text;
        await TimeAsync("redis-server: SAVE", directory, () => Task.FromResult(peer.Call("SAVE")));
        peer.Call("FLUSHDB");
        await TimeAsync("redis-server: loading that", directory, () => Task.FromResult(peer.Call("DEBUG", "RELOAD", "NOSAVE")));
        Assert.AreEqual(keys, peer.Call("DBSIZE").Integer);
    }

    private Task<ServerProcess> StartNodeAsync() => ServerProcess.StartNodeAsync("node", ("MAREKVS_MEMORY_MAX", $"{megabytes}mb"));

    private void Write(ServerProcess server, int step)
    {
        var random = new Random(step);
        var commands = new CommandBuffer();
        using RespClient client = RespClient.Connect(server.EndPoint);
        foreach (int[] burst in Enumerable.Range(0, keys / step).Chunk(Burst))
        {
            commands.Clear();
            Array.ForEach(burst, i => commands.Add("SET", $"key:{i * step}", random.GetHexString(32)));
            client.Send(commands.Written);
            client.ReadExactly(burst.Length * "+OK\r\n".Length);
        }
    }

    private async Task TimeAsync(string name, string directory, Func<Task> step)
    {
        (long began, long before) = (Time.GetTimestamp(), BytesIn(directory));
        await step();
        double seconds = Time.GetElapsedTime(began).TotalSeconds;
        Console.WriteLine($"| {name} | {seconds:N1} | {keys / seconds:N0} | {(BytesIn(directory) - before) / 1e6:N1} |");
    }
}
