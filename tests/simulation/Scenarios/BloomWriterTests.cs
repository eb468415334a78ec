namespace Marekvs.Simulation.Tests.Scenarios;

/// <summary>The error rate and the size of a scaling Bloom filter that several nodes write.</summary>
[TestClass]
public sealed class BloomWriterTests
{
    private const int Capacity = 2000;
    private const int Probes = 5000;

    [TestMethod]
    [DataRow(Delivery.Stream)]
    [DataRow(Delivery.Exchange)]
    public void Filter_ThatEachSideFills_KeepsItsErrorRate(Delivery delivery)
    {
        using var cluster = new ScenarioCluster(delivery);
        cluster.Run(cluster.A, $"BF.RESERVE b 0.01 {Capacity}");
        cluster.Agree();
        cluster.Part();
        for (int from = 0; from < 3 * Capacity; from += 100)
        {
            cluster.Run(cluster.Nodes[from / 100 % 3], $"BF.MADD b {SketchMergeTests.Items(from, 100)}");
        }

        cluster.Meet();
        cluster.Agree();
        Assert.AreEqual(3 * Capacity, Found(cluster.C, "b", 0, 3 * Capacity));
        Assert.IsLessThan(Probes * 0.013, Found(cluster.C, "b", 3 * Capacity, Probes));

        string dump = ReplyText.Read(cluster.B.Run("DUMP", "b")).Text!;
        cluster.B.Run("RESTORE", "copy", "0", dump);
        Assert.AreEqual(3 * Capacity, Found(cluster.B, "copy", 0, 3 * Capacity));
        cluster.Agree();
        cluster.Check();
    }

    /// <summary>The slow writers add less than a sixteenth of the capacity before all nodes have seen their
    /// items.</summary>
    [TestMethod]
    public void ConnectedNodes_ShareASubFilter_AndAddLittleForABurst()
    {
        using var cluster = new ScenarioCluster(Delivery.Stream);
        cluster.Run(cluster.A, $"BF.RESERVE slow 0.01 {Capacity}", $"BF.RESERVE fast 0.01 {Capacity}");
        cluster.Agree();
        long size = Info(cluster.A, "fast", "SIZE");
        for (int from = 0; from < Capacity; from += 20)
        {
            cluster.Run(cluster.Nodes[from / 20 % 3], $"BF.MADD fast {SketchMergeTests.Items(from, 20)}");
        }

        for (int from = 0; from < Capacity; from += 20)
        {
            cluster.Run(cluster.Nodes[from / 20 % 3], $"BF.MADD slow {SketchMergeTests.Items(from, 20)}");
            cluster.Wait(400);
        }

        cluster.Agree();
        Assert.AreEqual(1, Info(cluster.C, "slow", "FILTERS"));
        Assert.IsLessThan(2.5 * size, Info(cluster.C, "fast", "SIZE"));
        Assert.IsLessThan(Probes * 0.01, Found(cluster.C, "fast", Capacity, Probes));
    }

    [TestMethod]
    public void Filter_ThatConnectedNodesCreateAtOnce_KeepsItsErrorRate()
    {
        using var cluster = new ScenarioCluster(Delivery.Stream);
        for (int from = 0; from < 3000; from += 10)
        {
            cluster.Nodes[from / 10 % 3].Run(["BF.MADD", "b", .. SketchMergeTests.Items(from, 10).Split(' ')]);
            cluster.Wait(from % 30 == 20 ? 100 : 0);
        }

        cluster.Agree();
        Assert.AreEqual(3000, Found(cluster.C, "b", 0, 3000));
        Assert.IsLessThan(Probes * 0.015, Found(cluster.C, "b", 3000, Probes));
    }

    private static long Info(SimulatedNode node, string key, string field) =>
        ReplyText.Read(node.Run("BF.INFO", key, field)).Parts[0].Number;

    private static double Found(SimulatedNode node, string key, int from, int count) =>
        ScenarioCluster.Answer(node, $"BF.MEXISTS {key} {SketchMergeTests.Items(from, count)}")
            .Count(static one => one == '1');
}
