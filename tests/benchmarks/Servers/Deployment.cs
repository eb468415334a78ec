using System.Net;
using Marekvs.Testing;

namespace Marekvs.Benchmarks.Servers;

/// <summary>A server, or several that replicate each other, measured as one.</summary>
/// <param name="Name">The label in tables.</param>
/// <param name="Members">The addresses. Clients use the first.</param>
/// <param name="ProcessorTime">The CPU time that all members have used.</param>
internal sealed record Deployment(string Name, IReadOnlyList<IPEndPoint> Members, Func<TimeSpan> ProcessorTime)
{
    private const int MaxIdleSamples = 150;

    private static readonly TimeSpan SampleInterval = TimeSpan.FromMilliseconds(400);
    private static readonly TimeSpan IdleCpuPerSample = TimeSpan.FromMilliseconds(30);

    public static Deployment Of(params ServerProcess[] servers) => new(
        servers[0].Name,
        [.. servers.Select(static server => server.EndPoint)],
        () => servers.Aggregate(TimeSpan.Zero, static (sum, server) => sum + server.ProcessorTime));

    public static RespReply Ask(IPEndPoint member, params ReadOnlySpan<string> command)
    {
        using RespClient client = RespClient.Connect(member);
        return client.Call(command);
    }

    public async Task<TimeSpan> CpuTimeWhenIdleAsync()
    {
        for (int sample = 0; sample < MaxIdleSamples; sample++)
        {
            TimeSpan before = ProcessorTime();
            await Task.Delay(SampleInterval, TimeProvider.System);
            if (ProcessorTime() - before <= IdleCpuPerSample * Members.Count && !Members.Any(IsRewritingAof))
            {
                return ProcessorTime();
            }
        }

        Console.Error.WriteLine($"warning: {Name} did not become idle, so its CPU time is inexact");
        return ProcessorTime();
    }

    /// <summary>Waits until all members have the same number of keys.</summary>
    public Task WaitForReplicasAsync() => Eventually.HoldsAsync(
        $"the replicas of {Name} have caught up", () => Members.DistinctBy(static member => Ask(member, "DBSIZE").Integer).Count() == 1);

    /// <summary>Valkey rewrites in a child process, whose CPU time is visible only after it exits.</summary>
    private static bool IsRewritingAof(IPEndPoint member) =>
        Ask(member, "INFO", "persistence").Text.Contains("aof_rewrite_in_progress:1", StringComparison.Ordinal);
}
