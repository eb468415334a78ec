using System.Text.Json;
using k8s;
using Marekvs.Operator.Model;

namespace Marekvs.Operator.Control;

/// <summary>Reconciles all clusters of a namespace, round after round, while this operator is the leader.</summary>
internal sealed class ControlLoop(IKubernetes api, string space, LeaderLease lease, Reconciler reconciler, TimeProvider time, TextWriter log)
{
    public static readonly TimeSpan Interval = TimeSpan.FromSeconds(3);

    public async Task RunAsync(CancellationToken stopping)
    {
        while (!stopping.IsCancellationRequested)
        {
            await RunRoundAsync(stopping);
            await Task.Delay(Interval, time, stopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>A round is given up well before the lease that it began with runs out.</summary>
    public async Task RunRoundAsync(CancellationToken stopping)
    {
        using var term = new CancellationTokenSource(LeaderLease.Duration / 2, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(stopping, term.Token);
        await TryAsync($"namespace {space}", () => LeadAsync(either.Token));
    }

    private async Task LeadAsync(CancellationToken cancellation)
    {
        if (!await lease.TryHoldAsync(cancellation))
        {
            return;
        }

        JsonElement clusters = await api.CustomObjects.ListNamespacedCustomObjectAsync<JsonElement>(
            MarekvsCluster.Group, MarekvsCluster.Version, space, MarekvsCluster.Plural, cancellationToken: cancellation);
        await Task.WhenAll(clusters.GetProperty("items").EnumerateArray().Select(cluster => TryAsync(
            cluster.GetProperty("metadata").GetProperty("name").ToString(),
            () => reconciler.ReconcileAsync(KubernetesJson.Deserialize<MarekvsCluster>(cluster.GetRawText()), cancellation))));
    }

    /// <summary>Whatever fails is tried again in the next round, and keeps no other cluster from its turn.</summary>
    private async Task TryAsync(string subject, Func<Task> work)
    {
        try
        {
            await work();
        }
        catch (Exception e)
        {
            log.WriteLine($"{subject}: failed, will try again: {e.Explain()}");
        }
    }
}
