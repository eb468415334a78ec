using System.Text;
using Marekvs.Abstractions.Cluster;
using Marekvs.Modules.Http;
using Prometheus;

namespace Marekvs.Host.Tests.Http;

[TestClass]
public sealed class ClusterMetricsTests
{
    private readonly CollectorRegistry _registry = Metrics.NewCustomRegistry();

    [TestMethod]
    public async Task PeerThatHasGone_IsShownNoMore()
    {
        var metrics = new ClusterMetrics(Metrics.WithCustomRegistry(_registry), new FollowedCounters());
        metrics.Show([Ahead(2, 3600), Ahead(3, 0.5), Sent(2, 10), new ClusterFigure("view_number", "Views.", 1)]);
        Assert.Contains("marekvs_cluster_peer_clock_ahead_seconds{peer=\"2\"} 3600\n", await ReadAsync());
        Assert.Contains("marekvs_cluster_peer_sent_total{peer=\"2\"} 10\n", await ReadAsync());

        metrics.Show([Ahead(3, 0.5), new ClusterFigure("view_number", "Views.", 2)]);

        string text = await ReadAsync();
        Assert.DoesNotContain("peer=\"2\"", text);
        Assert.Contains("marekvs_cluster_peer_clock_ahead_seconds{peer=\"3\"} 0.5\n", text);
        Assert.Contains("marekvs_cluster_view_number 2\n", text);
    }

    [TestMethod]
    public async Task PeerThatIsBack_IsCountedAnew()
    {
        var metrics = new ClusterMetrics(Metrics.WithCustomRegistry(_registry), new FollowedCounters());
        metrics.Show([Sent(2, 10)]);
        metrics.Show([]);
        metrics.Show([Sent(2, 12)]);

        Assert.Contains("marekvs_cluster_peer_sent_total{peer=\"2\"} 12\n", await ReadAsync());
    }

    [TestMethod]
    public async Task Regions_HaveOneSeriesEach_UntilTheyAreRemoved()
    {
        var metrics = new ClusterMetrics(Metrics.WithCustomRegistry(_registry), new FollowedCounters());
        var lag = new ClusterFigure("region_lag_seconds", "Lag.", 2) { Region = "us" };
        metrics.Show([lag, lag with { Region = "a\"b", Value = 3 }]);
        Assert.Contains("marekvs_cluster_region_lag_seconds{peer_region=\"us\"} 2\n", await ReadAsync());
        Assert.Contains("{peer_region=\"a\\\"b\"} 3\n", await ReadAsync());

        metrics.Show([]);
        Assert.DoesNotContain("peer_region", await ReadAsync());
    }

    private static ClusterFigure Ahead(ushort peer, double seconds) =>
        new("peer_clock_ahead_seconds", "How far.", seconds) { Peer = peer };

    private static ClusterFigure Sent(ushort peer, double bytes) =>
        new("peer_sent_total", "Sent.", bytes) { Peer = peer };

    private async Task<string> ReadAsync()
    {
        using var text = new MemoryStream();
        await _registry.CollectAndExportAsTextAsync(text);
        return Encoding.UTF8.GetString(text.ToArray());
    }
}
