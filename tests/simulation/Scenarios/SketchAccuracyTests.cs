using System.Globalization;
using Marekvs.Testing;

namespace Marekvs.Simulation.Tests.Scenarios;

/// <summary>Measured against configured error rates. Each key gets the same items from one node, or a third of them from each side of a
/// network partition. docs/probabilistic.md has the figures, which the tests print.</summary>
[TestClass]
[TestCategory(Tier.Integration)]
public sealed class SketchAccuracyTests
{
    private const int Probes = 20_000;

    public TestContext TestContext { get; set; } = null!;

    [TestMethod]
    [DataRow("BF.RESERVE K 0.01 6000 NONSCALING", 6000, 0.012, 0.012)]
    [DataRow("BF.RESERVE K 0.01 6000", 6000, 0.01, 0.01)]
    [DataRow("BF.RESERVE K 0.01 3000", 6000, 0.01, 0.011)]
    [DataRow("BF.RESERVE K 0.01 2000", 6000, 0.01, 0.013)]
    [DataRow("BF.ADD K first", 6000, 0.012, 0.015)]
    [DataRow("CF.RESERVE K 8192", 6000, 0.0001, 0.0001)]
    public void Filter_HasNoFalseNegative_AndFewFalsePositives(string create, int items, double alone, double merged)
    {
        string family = create[..2];
        using ScenarioCluster cluster = Fill(create, Enumerable.Range(0, items).Select(static number => $"i{number}"), $"{family}.INSERT K ITEMS");
        double[] rates = [.. ((string[])["alone", "merged"]).Select(key =>
        {
            Assert.DoesNotContain(":0", cluster.C.Run([$"{family}.MEXISTS", key, .. Enumerable.Range(0, items).Select(static number => $"i{number}")]));
            return Read(cluster, [$"{family}.MEXISTS", key, .. Enumerable.Range(0, Probes).Select(static number => $"other{number}")]).Average();
        })];
        Report(create, rates, alone, merged);
    }

    /// <summary>The share of items whose estimate is too high by more than the configured part of the total.</summary>
    [TestMethod]
    public void CountMin_NeverUndercounts_AndIsTheSameAfterAMerge()
    {
        string[] stream = Skewed();
        using ScenarioCluster cluster = Fill("CMS.INITBYPROB K 0.005 0.01", stream.Select(static item => $"{item} 1"), "CMS.INCRBY K");
        KeyValuePair<string, int>[] truth = [.. stream.CountBy(static item => item)];
        double[] excess = [.. Read(cluster, ["CMS.QUERY", "merged", .. truth.Select(static pair => pair.Key)]).Zip(truth, static (found, pair) => found - pair.Value)];
        Assert.IsGreaterThanOrEqualTo(0, excess.Min());
        Assert.AreEqual(cluster.C.Run("DUMP", "alone"), cluster.C.Run("DUMP", "merged"));
        Report("count-min, largest excess", [excess.Max() / stream.Length, excess.Max() / stream.Length], 0.005, 0.005);
    }

    [TestMethod]
    public void TopK_FindsTheHeaviestItems()
    {
        string[] stream = Skewed();
        using ScenarioCluster cluster = Fill("TOPK.RESERVE K 20 200 5 0.9", stream, "TOPK.ADD K");
        string[] truth = [.. stream.CountBy(static item => item).OrderByDescending(static pair => pair.Value).Take(20).Select(static pair => pair.Key)];
        Report("top-k, missed", [.. ((string[])["alone", "merged"]).Select(key => 1 - Read(cluster, ["TOPK.QUERY", key, .. truth]).Average())], 0.101, 0.101);
    }

    [TestMethod]
    public void TDigest_FindsTheQuantiles()
    {
        var random = new Random(1);
        double[] values = [.. Enumerable.Range(0, 30_000).Select(_ => -Math.Log(1 - random.NextDouble()))];
        using ScenarioCluster cluster = Fill("TDIGEST.CREATE K", values.Select(static value => value.ToString(CultureInfo.InvariantCulture)), "TDIGEST.ADD K");
        string[] quantiles = ["0.001", "0.01", "0.1", "0.25", "0.5", "0.75", "0.9", "0.99", "0.999"];
        double worst(string key) => Read(cluster, ["TDIGEST.QUANTILE", key, .. quantiles])
            .Zip(quantiles, (found, quantile) => Math.Abs((values.Count(value => value < found) / (double)values.Length) - Parse(quantile))).Max();
        Report("t-digest, largest rank error", [worst("alone"), worst("merged")], 0.01, 0.01);
    }

    /// <summary>Frequencies fall as 1 / rank.</summary>
    private static string[] Skewed()
    {
        var random = new Random(1);
        return [.. Enumerable.Range(0, 30_000).Select(_ => $"i{(int)Math.Pow(5000, random.NextDouble())}")];
    }

    private static ScenarioCluster Fill(string create, IEnumerable<string> arguments, string add)
    {
        var cluster = new ScenarioCluster(Delivery.Stream, static options => options with { SegmentBytes = 4 * 1024 * 1024 });
        static string[] forKey(string key, string command) => [.. command.Split(' ').Select(word => word == "K" ? key : word)];
        cluster.A.Run(forKey("alone", create));
        cluster.A.Run(forKey("merged", create));
        cluster.Agree();
        cluster.Part();
        foreach ((int index, string[] batch) in arguments.Chunk(500).Index())
        {
            cluster.A.Run(forKey("alone", $"{add} {string.Join(' ', batch)}"));
            cluster.Nodes[index % 3].Run(forKey("merged", $"{add} {string.Join(' ', batch)}"));
        }

        cluster.Meet();
        cluster.Agree();
        return cluster;
    }

    private static IEnumerable<double> Read(ScenarioCluster cluster, string[] command) =>
        ReplyText.Read(cluster.C.Run(command)).Texts.Select(static text => Parse(text.TrimStart(':')));

    private static double Parse(string number) => double.Parse(number, CultureInfo.InvariantCulture);

    private void Report(string what, double[] errors, double alone, double merged)
    {
        TestContext.WriteLine(string.Create(CultureInfo.InvariantCulture, $"{what}: {errors[0]:P3} alone, {errors[1]:P3} merged"));
        Assert.IsLessThanOrEqualTo(alone, errors[0], what);
        Assert.IsLessThanOrEqualTo(merged, errors[1], what);
    }
}
