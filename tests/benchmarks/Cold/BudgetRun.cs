using Marekvs.Benchmarks.Servers;
using Marekvs.Testing;

namespace Marekvs.Benchmarks.Cold;

/// <summary>Writes and reads mixed data of many times <c>memory.limit</c>, before and after a restart, and reports the peak RSS.</summary>
internal static class BudgetRun
{
    private const int ReportEvery = 1024;
    private const int ReadEvery = 20;

    /// <returns>Whether the process stayed within the limit.</returns>
    public static async Task<bool> RunAsync(Options options)
    {
        (int limit, int units) = (options.Number("limit", 256), options.Number("data", 10_240));
        int randomPercent = Math.Min(100, options.Number("random", 10));
        options.RejectUnknown();
        var random = new Random(1);
        long start = TimeProvider.System.GetTimestamp();
        using ServerProcess node = await ServerProcess.StartNodeAsync("Marekvs", ("MAREKVS_MEMORY_LIMIT", $"{limit}mb"));
        using RespClient writer = RespClient.Connect(node.EndPoint);
        var data = new MixedData(writer, randomPercent);
        Console.WriteLine("| Step | Elapsed, s | CPU, s | Peak RSS, MB |\n|---|--:|--:|--:|");
        for (int written = 1; written <= units; written++)
        {
            data.Write(written - 1);
            if (written % ReadEvery == 0)
            {
                data.Verify(random.Next(written));
            }

            if (written % ReportEvery == 0 || written == units)
            {
                Report($"{written:N0} MB written", node);
            }
        }

        long peak = node.PeakBytes;
        await node.StopAsync();
        using ServerProcess restarted = await node.StartAgainAsync();
        using RespClient reader = RespClient.Connect(restarted.EndPoint);
        await Eventually.HoldsAsync("the data is open", () => !reader.Call("DBSIZE").IsError);
        data = new MixedData(reader, randomPercent);
        for (int i = 0; i < units / ReadEvery; i++)
        {
            data.Verify(random.Next(units));
        }

        Report("restarted and read", restarted);
        return Math.Max(peak, restarted.PeakBytes) >> 20 < limit;

        void Report(string step, ServerProcess server) => Console.WriteLine(
            $"| {step} | {TimeProvider.System.GetElapsedTime(start).TotalSeconds:F0} | {server.ProcessorTime.TotalSeconds:F0} | {server.PeakBytes >> 20} |");
    }
}
