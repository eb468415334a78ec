using Marekvs.Benchmarks.Servers;
using Marekvs.Testing;

namespace Marekvs.Benchmarks.Size;

/// <summary>
/// Small things by the million. For each shape every server is started anew and filled, while another client sends one
/// SET after the other; memory and processor time are read when it has come to rest, and then it is restarted.
/// </summary>
internal static class SizeRun
{
    private static readonly TimeSpan Step = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan Between = TimeSpan.FromMilliseconds(1);
    private static readonly TimeSpan RestartWithin = TimeSpan.FromMinutes(2);
    private static readonly TimeProvider Time = TimeProvider.System;

    public static async Task RunAsync(SizeOptions options)
    {
        var table = new SizeTable();
        foreach (SizeShape shape in options.Shapes)
        {
            int count = Math.Max(1, options.Count / shape.CountDivisor);
            var load = new SizeLoad(shape, count);
            foreach (Task<ServerProcess> started in Enumerable.Range(0, options.Rounds).SelectMany(_ => StartEach(options)))
            {
                using ServerProcess server = await started;
                double[]? figures = await MeasureAsync(server, shape, load, count);
                Console.Error.WriteLine($"{shape.Name} {server.Name}: {(figures is null ? "refused" : SizeTable.Describe(figures))}");
                if (figures is not null)
                {
                    table.Add(shape.Name, server.Name, figures);
                }
            }
        }

        table.Print(Console.Out);
    }

    /// <summary>The memory of a new server.</summary>
    public static async Task<long> InitialBytesAsync(ServerProcess server, SizeShape shape)
    {
        await CountAsync(server, shape);

        // Garbage from the start would be freed during the run, and hide some of the growth.
        Deployment.Ask(server.EndPoint, "MEMORY", "PURGE");
        return server.AnonymousBytes;
    }

    /// <summary>Waits until the server has done next to nothing for four seconds, but not for ever.</summary>
    public static async Task RestAsync(ServerProcess server)
    {
        for (int steps = 0, idle = 0; idle < 8 && steps < 60; steps++)
        {
            TimeSpan before = server.ProcessorTime;
            await Task.Delay(Step, Time);
            idle = server.ProcessorTime - before < Step / 10 ? idle + 1 : 0;
        }
    }

    private static IEnumerable<Task<ServerProcess>> StartEach(SizeOptions options)
    {
        yield return ServerProcess.StartRedisAsync("redis");
        if (options.Valkey.Length > 0)
        {
            yield return ServerProcess.StartRedisAsync("valkey", options.Valkey);
        }

        if (options.Garnet.Length > 0)
        {
            yield return ServerProcess.StartGarnetAsync("garnet", options.Garnet);
        }

        yield return ServerProcess.StartNodeAsync("marekvs");
    }

    /// <returns>The figures of <see cref="SizeTable.Columns"/>; null when the server does not know the shape.</returns>
    private static async Task<double[]?> MeasureAsync(ServerProcess server, SizeShape shape, SizeLoad load, int count)
    {
        (long bytes, TimeSpan used, long start) = (await InitialBytesAsync(server, shape), server.ProcessorTime, Time.GetTimestamp());
        Task<bool> fill = Task.Factory.StartNew(
            () => load.TryFill(server), CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
        List<double> waits = Probe(server, fill);
        if (!await fill)
        {
            return null;
        }

        double seconds = Time.GetElapsedTime(start).TotalSeconds;
        await RestAsync(server);
        (bytes, used) = (server.AnonymousBytes - bytes, server.ProcessorTime - used);
        await server.StopAsync();
        start = Time.GetTimestamp();
        using ServerProcess again = await server.StartAgainAsync();
        long found = await CountAsync(again, shape);
        return
        [
            (double)bytes / count, count / seconds / 1000, used.TotalMicroseconds / count,
            waits[waits.Count * 99 / 100], waits[waits.Count * 999 / 1000], waits[^1],
            found >= count ? Time.GetElapsedTime(start).TotalSeconds : double.NaN,
        ];
    }

    /// <summary>How long single writes wait meanwhile: milliseconds, sorted.</summary>
    private static List<double> Probe(ServerProcess server, Task fill)
    {
        using RespClient client = RespClient.Connect(server.EndPoint);
        List<double> waits = [];
        do
        {
            long start = Time.GetTimestamp();
            client.Call("SET", "probe", "1");
            waits.Add(Time.GetElapsedTime(start).TotalMilliseconds);
        }
        while (!fill.Wait(Between));

        waits.Sort();
        return waits;
    }

    /// <summary>How many the server has, once it has loaded its data.</summary>
    private static async Task<long> CountAsync(ServerProcess server, SizeShape shape)
    {
        using var patience = new CancellationTokenSource(RestartWithin, Time);
        using RespClient client = RespClient.Connect(server.EndPoint);
        RespReply reply;
        while ((reply = client.Call(shape.Count)).IsError && reply.ToString().Contains("LOADING", StringComparison.Ordinal))
        {
            await Task.Delay(10 * Between, Time, patience.Token);
        }

        return reply.IsError ? 0 : reply.Integer;
    }
}
