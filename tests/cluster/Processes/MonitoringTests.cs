using System.Text.RegularExpressions;
using Marekvs.Testing;
using Marekvs.Testing.Processes;

namespace Marekvs.Cluster.Tests.Processes;

/// <summary>An alert on a metric that is not there never fires, and nobody notices.</summary>
[TestClass]
[TestCategory(Tier.Integration)]
public sealed partial class MonitoringTests
{
    [TestMethod]
    public async Task AlertsAndDashboard_NameOnlyMetricsThatNodesHave()
    {
        HashSet<string> missing = [.. Directory.GetFiles(Path.Combine(AppContext.BaseDirectory, "monitoring"))
            .SelectMany(file => MetricsIn(File.ReadAllText(file)))];
        Assert.IsNotEmpty(missing);
        using ProcessCluster cluster = await ProcessCluster.StartAsync(2, settings: ProcessCluster.Partial);
        await cluster.AddAsync(new Dictionary<string, string> { ["MAREKVS_REGION"] = "us" });
        using var http = new HttpClient();
        var metrics = new Uri($"http://{cluster.Nodes[0].Http}/metrics");

        while (missing.FirstOrDefault() is { } name)
        {
            await Eventually.HoldsAsync($"the node shows {name}", () =>
            {
                missing.ExceptWith(MetricsIn(http.GetStringAsync(metrics).GetAwaiter().GetResult()));
                return !missing.Contains(name);
            });
        }
    }

    private static IEnumerable<string> MetricsIn(string text) => Metric().Matches(text).Select(match => match.Value);

    [GeneratedRegex("marekvs_[a-z_]+")]
    private static partial Regex Metric();
}
