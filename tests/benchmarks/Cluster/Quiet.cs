using Marekvs.Testing.Processes;

namespace Marekvs.Benchmarks.Cluster;

/// <summary>Keeps what one step has left to do out of the figures of the next.</summary>
internal static class Quiet
{
    private const int LooksMax = 600;

    private static readonly TimeSpan Look = TimeSpan.FromSeconds(0.25);

    /// <summary>Has all nodes save, and waits until together they use less than a fifth of a processor: stores merge their files
    /// for a minute after gigabytes.</summary>
    public static async Task AwaitAsync(ProcessCluster cluster)
    {
        double used() => cluster.Nodes.Sum(node => node.ProcessorTime.TotalSeconds);
        cluster.Nodes.ForEach(node => ProcessCluster.Ask(node, "SAVE"));
        double before = double.NegativeInfinity;
        for (int i = 0; i < LooksMax && used() - before > Look.TotalSeconds / 5; i++)
        {
            before = used();
            await Task.Delay(Look, TimeProvider.System);
        }
    }
}
