using System.Net;
using Marekvs.Benchmarks.Compare;
using Marekvs.Benchmarks.Servers;

namespace Marekvs.Benchmarks.Sustained;

/// <summary>Runs workloads on Marekvs and its peers in turn. CPU time includes the background work that a workload causes.</summary>
internal sealed class SustainedComparison(int rounds, int scale)
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(150);

    /// <summary>Prints a table for each peer.</summary>
    public async Task RunAsync(string title, IReadOnlyList<SustainedWorkload> workloads, Deployment marekvs, params Deployment[] peers)
    {
        SustainedTable[] tables = [.. peers.Select(static peer => new SustainedTable(peer.Name))];
        foreach (Deployment servers in peers.Prepend(marekvs))
        {
            await WarmUpAsync(servers, workloads, checkpoint: servers == marekvs);
        }

        for (int round = 1; round <= rounds; round++)
        {
            foreach (SustainedWorkload workload in workloads)
            {
                LoadResult own = await MeasureAsync(marekvs, workload, checkpoint: true);
                foreach ((Deployment peer, SustainedTable table) in peers.Zip(tables))
                {
                    table.Add(workload.Name, own, await MeasureAsync(peer, workload, checkpoint: false));
                }
            }
        }

        foreach ((Deployment peer, SustainedTable table) in peers.Zip(tables))
        {
            Console.WriteLine($"\n### {title}, against {peer.Name}\n");
            table.Print(Console.Out);
        }
    }

    /// <summary>Runs part of each workload, so that the JIT compilers of Marekvs and Garnet are not measured.</summary>
    private async Task WarmUpAsync(Deployment servers, IReadOnlyList<SustainedWorkload> workloads, bool checkpoint)
    {
        foreach (SustainedWorkload workload in workloads)
        {
            await LoadAsync(servers, workload.Scale(Math.Max(1, scale * workload.WarmUpPercent / 100)) with { Bursts = 1 });
            await (checkpoint ? CheckpointAsync(servers) : Task.CompletedTask);
        }
    }

    private static async Task CheckpointAsync(Deployment servers)
    {
        foreach (IPEndPoint member in servers.Members)
        {
            await LoadGenerator.SendAsync(member, ["SAVE"]);
        }
    }

    private async Task<LoadResult> MeasureAsync(Deployment servers, SustainedWorkload workload, bool checkpoint)
    {
        workload = workload.Scale(scale);
        if (!workload.UsesPreviousData)
        {
            await LoadGenerator.SendAsync(servers.Members[0], ["FLUSHALL"]);
        }

        TimeSpan before = await servers.CpuTimeWhenIdleAsync();
        LoadResult result = await LoadAsync(servers, workload);
        await Task.Delay(workload.Ttl, TimeProvider.System);
        if (servers.Members.Count > 1)
        {
            await servers.WaitForReplicasAsync();
        }

        await (checkpoint ? CheckpointAsync(servers) : Task.CompletedTask);
        double microseconds = (await servers.CpuTimeWhenIdleAsync() - before).TotalMicroseconds / workload.Requests;
        Console.Error.WriteLine($"{workload.Name}, {servers.Name}: {result.RequestsPerSecond:N0}/s, {microseconds:F1} µs");
        return result with { ServerMicroseconds = microseconds };
    }

    /// <summary>The rate leaves the pauses out, and the latencies are medians of the bursts.</summary>
    private static async Task<LoadResult> LoadAsync(Deployment servers, SustainedWorkload workload)
    {
        List<LoadResult> bursts = [];
        while (bursts.Count < workload.Bursts)
        {
            await Task.Delay(bursts.Count > 0 ? Pause : TimeSpan.Zero, TimeProvider.System);
            bursts.Add(await LoadGenerator.RunAsync(
                servers.Members[0], servers.ProcessorTime, workload.Command.Split(' '), workload.Pipeline,
                workload.Requests / workload.Bursts, workload.Range));
        }

        return ComparisonTable.Median(bursts) with { RequestsPerSecond = 1 / bursts.Average(static burst => 1 / burst.RequestsPerSecond) };
    }
}
