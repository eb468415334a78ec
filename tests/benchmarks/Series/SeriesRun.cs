using System.Globalization;
using Marekvs.Benchmarks.Servers;
using Marekvs.Testing;

namespace Marekvs.Benchmarks.Series;

/// <summary>The cost of a time series with one sample per second, whose value changes by up to 0.2 in steps of 0.1.</summary>
internal sealed class SeriesRun
{
    private const int Pipeline = 100;
    private const int RangeSamples = 1000;
    private const int Ranges = 3000;
    private const long Start = 1_700_000_000_000;

    private static readonly TimeProvider Time = TimeProvider.System;

    private readonly Random _random = new(1);
    private int _count;
    private int _tenths = 200;

    public static async Task RunAsync(Options options)
    {
        (int samples, int requests, int rounds) = (options.Number("samples", 10_000_000), options.Number("requests", 200_000), options.Number("rounds", 3));
        options.RejectUnknown();
        await CompareAddsAsync(requests, rounds);
        await new SeriesRun().GrowAsync(samples);
    }

    /// <summary>The first round warms the node up and does not count.</summary>
    private static async Task CompareAddsAsync(int requests, int rounds)
    {
        using ServerProcess node = await ServerProcess.StartNodeAsync("Marekvs");
        using RespClient client = RespClient.Connect(node.EndPoint);
        var run = new SeriesRun();
        Func<string[]>[] commands = [() => ["TS.ADD", "series", .. run.NextSample()], () => run.NextSample() is var sample ? ["XADD", "stream", sample[0], "v", sample[1]] : []];
        (double Rate, double Cpu)[][] results = [.. Enumerable.Range(0, rounds + 1).Select(_ => Array.ConvertAll(commands, next => Measure(node, client, next, requests)))];
        foreach ((int i, string name) in ((string[])["TS.ADD", "XADD"]).Index())
        {
            Console.WriteLine($"{name}: {Median(results.Skip(1).Select(round => round[i].Rate)):N0}/s, " +
                $"{Median(results.Skip(1).Select(round => round[i].Cpu)):F2} µs of CPU time each");
        }
    }

    private static (double Rate, double Cpu) Measure(ServerProcess node, RespClient client, Func<string[]> next, int requests)
    {
        byte[][] batches = [.. Enumerable.Range(0, requests / Pipeline).Select(_ =>
            Enumerable.Range(0, Pipeline).Aggregate(new CommandBuffer(), (buffer, _) => buffer.Add(next())).Written.ToArray())];
        (long began, TimeSpan used) = (Time.GetTimestamp(), node.ProcessorTime);
        foreach (byte[] batch in batches)
        {
            client.Send(batch);
            for (int i = 0; i < Pipeline; i++)
            {
                Check(client.Read());
            }
        }

        return (requests / Time.GetElapsedTime(began).TotalSeconds, (node.ProcessorTime - used).TotalMicroseconds / requests);
    }

    private static RespReply Check(RespReply reply) => reply.IsError ? throw new InvalidOperationException(reply.Text) : reply;

    private static double Median(IEnumerable<double> values) => values.Order().ToArray() is var sorted ? sorted[sorted.Length / 2] : 0;

    /// <summary>The node restarts before each measurement, so that the series is on disk only.</summary>
    private async Task GrowAsync(int samples)
    {
        using ServerProcess first = await ServerProcess.StartNodeAsync("Marekvs");
        await FillAsync(first, samples / 10);
        using ServerProcess second = await first.StartAgainAsync();
        Report(second);
        await FillAsync(second, samples);
        using ServerProcess third = await second.StartAgainAsync();
        Report(third);
    }

    private async Task FillAsync(ServerProcess node, int samples)
    {
        using RespClient client = RespClient.Connect(node.EndPoint);
        Check(client.Call(["TS.ADD", "series", .. NextSample()]));
        while (_count < samples)
        {
            Check(client.Call(["TS.MADD", .. Enumerable.Range(0, Math.Min(1000, samples - _count)).SelectMany(_ => NextSample().Prepend("series"))]).Items[^1]);
        }

        Check(client.Call("SAVE"));
        await node.StopAsync();
    }

    private void Report(ServerProcess node)
    {
        using RespClient client = RespClient.Connect(node.EndPoint);
        double time(params string[] options) => Median(Enumerable.Range(0, Ranges).Select(_ =>
        {
            (long from, long began) = (Start + (1000L * _random.Next(_count - RangeSamples)), Time.GetTimestamp());
            Check(client.Call(["TS.RANGE", "series", $"{from}", $"{from + (1000 * RangeSamples) - 1}", .. options]));
            return Time.GetElapsedTime(began).TotalMicroseconds;
        }));

        Console.WriteLine($"{_count:N0} samples: {(double)node.TableBytes / _count:F2} bytes each on disk; a random range of {RangeSamples} takes " +
            $"{time():F0} µs, and {time("AGGREGATION", "avg", "60000"):F0} µs as averages per minute");
    }

    private string[] NextSample() => [$"{Start + (1000L * _count++)}", ((_tenths += _random.Next(-2, 3)) / 10.0).ToString(CultureInfo.InvariantCulture)];
}
