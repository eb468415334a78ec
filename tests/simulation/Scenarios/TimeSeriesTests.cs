using Marekvs.Testing;

namespace Marekvs.Simulation.Tests.Scenarios;

/// <summary>Sealing and downsampling against concurrent writes. <c>TS.SEAL</c> stands for a step of each node's background job.</summary>
[TestClass]
public sealed class TimeSeriesTests
{
    /// <summary>A write is known to be stable after this time.</summary>
    private const long StableMilliseconds = 4000;

    public static IEnumerable<object[]> Deliveries => Enum.GetValues<Delivery>().Select(static delivery => new object[] { delivery });

    [TestMethod]
    [DataRow("DEL k", "100 1")]
    [DataRow("TS.DEL k 1 39", "0 1 100 1")]
    public void Delete_ConcurrentWithSealing_RemovesWhatItSaw_AndNothingElse(string delete, string left)
    {
        using var cluster = new ScenarioCluster(Delivery.Unreliable);
        Claim(cluster, samples: 40);
        cluster.Part();
        cluster.Run(cluster.B, delete);
        cluster.Run(cluster.A, "TS.ADD k 100 1", "TS.SEAL k");
        Assert.AreEqual(40, SealedSamples(cluster.A, "k"));
        cluster.Meet();
        cluster.Agree();
        cluster.Expect("TS.RANGE k - +", left);
        Seal(cluster, "k");
        cluster.Expect("TS.RANGE k - +", left);
        cluster.Check();
    }

    [TestMethod]
    public void Sealing_WaitsForAnAbsentNode_AndIsTakenOverFromAnIdleOne()
    {
        using var cluster = new ScenarioCluster(Delivery.Unreliable);
        Claim(cluster, samples: 40);
        cluster.Run(cluster.B, "TS.SEAL k");
        cluster.Wait(31_000);
        cluster.Run(cluster.B, "TS.SEAL k");
        cluster.Wait(StableMilliseconds);
        cluster.Run(cluster.A, "TS.SEAL k");
        Assert.AreEqual(0, SealedSamples(cluster.A, "k"));
        cluster.Run(cluster.B, "TS.SEAL k");
        Assert.AreEqual(40, SealedSamples(cluster.B, "k"));

        cluster.Cut(cluster.C);
        cluster.Run(cluster.A, "40*TS.ADD k 50 1 ON_DUPLICATE SUM");
        Seal(cluster, "k");
        Assert.AreEqual(40, SealedSamples(cluster.B, "k"));
        cluster.Meet();
        Seal(cluster, "k");
        Assert.AreEqual(41, SealedSamples(cluster.C, "k"));
        cluster.Expect("TS.GET k", "50 40");
    }

    /// <summary>The source of <c>hourly</c> keeps less than a bucket, and <c>k</c> loses ranges.</summary>
    [TestMethod]
    [TestCategory(Tier.Integration)]
    [DynamicData(nameof(Deliveries))]
    public void Destinations_ConvergeToTheAggregateOfTheMergedSource(Delivery delivery)
    {
        using var cluster = new ScenarioCluster(delivery);
        var random = new Random((int)delivery);
        SortedDictionary<long, long> totals = [];
        cluster.Run(cluster.A, "TS.CREATE short RETENTION 30 DUPLICATE_POLICY SUM", "TS.CREATE hourly", "TS.CREATERULE short hourly AGGREGATION sum 100");
        cluster.Run(cluster.A, "TS.CREATE k DUPLICATE_POLICY MAX", "TS.CREATE twa", "TS.CREATERULE k twa AGGREGATION twa 100", "TS.CREATE n", "TS.CREATERULE k n AGGREGATION count 40");
        cluster.Agree();
        for (int step = 0; step < 900; step++)
        {
            if (step % 300 == 150)
            {
                cluster.Cut(cluster.Nodes[random.Next(3)]);
            }
            else if (step % 300 == 250)
            {
                cluster.Meet();
            }

            SimulatedNode node = cluster.Nodes[random.Next(3)];
            long timestamp = Math.Max(0, (2 * step) - random.Next(25));
            if (!ReplyText.Read(node.Run("TS.ADD", "short", $"{timestamp}", "1")).IsError)
            {
                totals[timestamp / 100 * 100] = totals.GetValueOrDefault(timestamp / 100 * 100) + 1;
            }

            timestamp = random.Next(4) == 0 ? random.NextInt64(timestamp + 1) : timestamp;
            cluster.Run(node, random.Next(30) == 0 ? $"TS.DEL k {timestamp} {timestamp + random.Next(120)}" : $"TS.ADD k {timestamp} {random.Next(100)}");
            node.Run("TS.SEAL", random.GetItems(["short", "k", "k", "twa", "n", "hourly"], 1)[0]);
        }

        Assert.IsGreaterThan(0, SealedSamples(cluster.A, "k"));
        Seal(cluster, "short", "k", "twa", "n", "hourly");
        cluster.Expect("TS.RANGE hourly - + LATEST", string.Join(' ', totals.Select(static total => $"{total.Key} {total.Value}")));
        cluster.Expect("TS.RANGE twa - + LATEST", ScenarioCluster.Answer(cluster.A, "TS.RANGE k - + AGGREGATION twa 100"));
        cluster.Expect("TS.RANGE n - + LATEST", ScenarioCluster.Answer(cluster.A, "TS.RANGE k - + AGGREGATION count 40"));
        Assert.IsLessThan(450, SealedSamples(cluster.A, "short"));
        cluster.Check();
    }

    /// <summary>Lets A write samples and claim the series.</summary>
    private static void Claim(ScenarioCluster cluster, int samples)
    {
        cluster.Run(cluster.A, [.. Enumerable.Range(0, samples).Select(static i => $"TS.ADD k {i} 1")]);
        cluster.Wait(StableMilliseconds);
        cluster.Run(cluster.A, "TS.SEAL k");
        cluster.Wait(StableMilliseconds);
    }

    private static void Seal(ScenarioCluster cluster, params string[] keys)
    {
        for (int round = 0; round < 6; round++)
        {
            cluster.Wait(StableMilliseconds / 2);
            foreach (SimulatedNode node in cluster.Nodes)
            {
                cluster.Run(node, [.. keys.Select(static key => $"2*TS.SEAL {key}")]);
            }
        }
    }

    private static long SealedSamples(SimulatedNode node, string key) => ReplyText.Read(node.Run("TS.INFO", key, "DEBUG")).Parts[^1].Parts.Sum(static chunk => chunk.Parts[5].Number);
}
