using System.Text.Json;
using System.Threading.Channels;
using k8s;
using Marekvs.Operator.Model;

namespace Marekvs.Operator.Control;

/// <summary>Reconciles all clusters of a namespace, round after round, while this operator is the leader. A round begins
/// when a watch tells of a change, and after an interval, for what nodes report is no object's change.</summary>
internal sealed class ControlLoop(IKubernetes api, string space, LeaderLease lease, Reconciler reconciler, TimeProvider time, TextWriter log)
{
    public static readonly TimeSpan Interval = TimeSpan.FromSeconds(3);

    /// <summary>The least time between rounds, however much changes.</summary>
    public static readonly TimeSpan Gap = TimeSpan.FromMilliseconds(250);

    private static readonly TimeSpan IntervalAtRest = LeaderLease.Duration / 3;

    public async Task RunAsync(CancellationToken stopping)
    {
        var due = Channel.CreateBounded<bool>(1);
        Task watches = new Watches(api, space, time, log).RunAsync(Wake, stopping);
        while (!stopping.IsCancellationRequested)
        {
            Task gap = Task.Delay(Gap, time, stopping);
            TimeSpan interval = await RunRoundAsync(stopping) ? IntervalAtRest : Interval;
            using ITimer timer = time.CreateTimer(_ => Wake(), null, interval, Timeout.InfiniteTimeSpan);
            await Task.WhenAll(gap, due.Reader.ReadAsync(stopping).AsTask()).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        await watches;
        await TryAsync("The lease", () => lease.TryReleaseAsync(CancellationToken.None), CancellationToken.None);

        void Wake() => due.Writer.TryWrite(true);
    }

    /// <summary>A round is given up well before the lease that it began with runs out.</summary>
    /// <returns>Whether this operator leads, and all clusters are at rest.</returns>
    public async Task<bool> RunRoundAsync(CancellationToken stopping)
    {
        using var term = new CancellationTokenSource(LeaderLease.Duration / 2, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(stopping, term.Token);
        return await TryAsync($"namespace {space}", () => LeadAsync(either.Token, stopping), stopping);
    }

    private async Task<bool> LeadAsync(CancellationToken term, CancellationToken stopping)
    {
        if (!await lease.TryHoldAsync(term))
        {
            return false;
        }

        JsonElement clusters = await api.CustomObjects.ListNamespacedCustomObjectAsync<JsonElement>(
            MarekvsCluster.Group, MarekvsCluster.Version, space, MarekvsCluster.Plural, cancellationToken: term);
        bool[] areAtRest = await Task.WhenAll(clusters.GetProperty("items").EnumerateArray().Select(cluster => TryAsync(
            cluster.GetProperty("metadata").GetProperty("name").ToString(),
            () => reconciler.ReconcileAsync(KubernetesJson.Deserialize<MarekvsCluster>(cluster.GetRawText()), term),
            stopping)));
        return !areAtRest.Contains(false);
    }

    /// <summary>Whatever fails is tried again in the next round, and keeps no other cluster from its turn.</summary>
    private async Task<bool> TryAsync(string subject, Func<Task<bool>> work, CancellationToken stopping)
    {
        try
        {
            return await work();
        }
        catch (Exception e)
        {
            if (!stopping.IsCancellationRequested)
            {
                log.WriteLine($"{subject}: failed: {e.Explain()}");
            }

            return false;
        }
    }
}
