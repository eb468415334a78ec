using Marekvs.Modules.Keys;
using Marekvs.Modules.Strings;
using Marekvs.Modules.TimeSeries;
using Marekvs.Modules.TimeSeries.Indexing;
using Marekvs.Storage.Engine;
using Marekvs.Testing;

namespace Marekvs.Simulation.Tests.Scenarios;

/// <summary>Concurrent TS.INCRBY and TS.DECRBY. <c>TS.SEAL</c> stands for a step of each node's background
/// job.</summary>
[TestClass]
public sealed class SeriesCounterTests
{
    [TestMethod]
    [DataRow(Delivery.Stream)]
    [DataRow(Delivery.Exchange)]
    public void Increments_AddUp_AlsoAfterSealingRetentionAndRestarts(Delivery delivery)
    {
        using var cluster = new ScenarioCluster(
            delivery, options => options with { IsCold = delivery == Delivery.Exchange });
        string[] keys = ["apart", "equal", "short", "new"];
        cluster.Run(cluster.A, "TS.CREATE apart", "TS.CREATE peaks", "TS.CREATERULE apart peaks AGGREGATION max 100");
        cluster.Run(cluster.A, "TS.ADD equal 7 0", "TS.CREATE short RETENTION 5");
        cluster.Agree();
        for (int round = 1; round <= 2; round++)
        {
            cluster.Part();
            for (int i = (200 * round) - 199; i <= 200 * round; i++)
            {
                foreach (string key in keys)
                {
                    cluster.Nodes[i % 2].Run("TS.INCRBY", key, "1", "TIMESTAMP", key == "equal" ? "7" : $"{i}");
                }
            }

            cluster.Run(cluster.A, "TS.SEAL short");
            cluster.Meet();
            cluster.Agree();
            expect(200 * round);
            Seal(cluster, keys);
            cluster.B.Stop();
            cluster.Start(cluster.B);
            cluster.Agree();
            expect(200 * round);
        }

        cluster.Expect("TS.RANGE peaks - +", "0 99 100 199 200 299 300 399");
        Assert.IsTrue(keys.All(key => NodeChecks.Records(cluster.C, key).Count() < 20), "sealing frees the increments");
        cluster.Check();

        void expect(int total)
        {
            cluster.Expect(
                "TS.RANGE apart - +", string.Join(' ', Enumerable.Range(1, total).Select(static i => $"{i} {i}")));
            cluster.Expect("TS.GET equal", $"7 {total}");
            cluster.Expect("TS.GET short", $"{total} {total}");
            cluster.Expect("TS.GET new", $"{total} {total}");
        }
    }

    [TestMethod]
    [DataRow(Delivery.Stream)]
    [DataRow(Delivery.Exchange)]
    public void Increments_CountFromAConcurrentDeleteOrSample_AndReviveNothing(Delivery delivery)
    {
        string[] keys = ["deleted", "emptied", "cut", "cleaned", "reset", "backfilled"];
        new Scenario("counters")
        {
            Before =
            [
                "TS.ADD first 1 100", "TS.ADD summed 1 100", "TS.INCRBY summed 10 TIMESTAMP 1",
                .. keys.SelectMany(static key => (string[])
                    [$"TS.ADD {key} 1 100", $"TS.INCRBY {key} 10 TIMESTAMP 2", $"TS.INCRBY {key} 10 TIMESTAMP 4"]),
            ],
            A =
            [
                "TS.INCRBY first 1 TIMESTAMP 6", "TS.INCRBY summed 1 TIMESTAMP 1",
                .. keys.Select(static key => $"TS.INCRBY {key} 1 TIMESTAMP 6"),
            ],
            B =
            [
                "DEL first deleted", "TS.DEL emptied - +", "TS.DEL cut 3 +", "TS.DEL cleaned 0 2", "TS.ADD reset 5 0",
                "TS.ADD backfilled 3 0", "TS.ADD summed 1 1000 ON_DUPLICATE SUM",
            ],
            Then = [.. keys.Select(static key => $"TS.DECRBY {key} 5 TIMESTAMP 7")],
            After =
            [
                ("TS.RANGE first - +", "6 1"), ("TS.RANGE deleted - +", "6 1 7 -4"),
                ("TS.RANGE emptied - +", "6 1 7 -4"),
                ("TS.RANGE cut - +", "1 100 2 110 6 111 7 106"), ("TS.RANGE cleaned - +", "4 120 6 121 7 116"),
                ("TS.RANGE reset 4 +", "4 120 5 0 6 1 7 -4"), ("TS.RANGE backfilled 3 +", "3 0 4 120 6 121 7 116"),
                ("TS.GET summed", "1 1111"),
            ],
        }.Play(delivery);
    }

    [TestMethod]
    public async Task ConnectedNodes_WithSkewedClocks_LoseNoIncrement_AndTellARedisReplica()
    {
        using var cluster = new ScenarioCluster(
            Delivery.Unreliable, static options => options with { ClockSpread = 200 });
        var series = new TimeSeriesModule(new SeriesIndexer(new ModuleServices()), new ModuleServices());
        await using var replica = new BacklogReplica(cluster.A.Keyspace, new KeysModule(), new StringsModule(), series)
        {
            AllowsNoEffect = true,
        };
        for (int i = 0; i < 200; i++)
        {
            cluster.Run(cluster.Nodes[i % 3], "TS.INCRBY k 1", "TS.SEAL k");
        }

        cluster.Agree();
        await replica.CatchUpAsync();
        Assert.EndsWith(" 200", ScenarioCluster.Answer(cluster.C, "TS.GET k"));
        Assert.AreEqual(cluster.B.Run("TS.RANGE", "k", "-", "+"), replica.Runner.Run("TS.RANGE k - +"));
        cluster.Check();
    }

    [TestMethod]
    public void Counter_OnDisk_TakesWritesAtTheCurrentTime_AlsoInATransaction()
    {
        using var cluster = new ScenarioCluster(Delivery.Stream, static options => options with { IsCold = true });
        cluster.Run(cluster.A, "TS.CREATE k", "TS.CREATE sums", "TS.CREATERULE k sums AGGREGATION twa 1000");
        string[] reset = ["EVAL", "redis.call('TS.ADD', 'k', '*', 5) return redis.call('TS.INCRBY', 'k', 1)", "1", "k"];
        foreach (SimulatedNode node in cluster.Nodes)
        {
            cluster.Agree();
            node.Run(reset);
            foreach (string command in (string[])["TS.INCRBY k 1", "TS.ADD k * 10", "TS.INCRBY k 1", "TS.INCRBY k 1"])
            {
                cluster.Agree();
                cluster.Run(node, command);
            }

            Assert.EndsWith(" 12", ScenarioCluster.Answer(node, "TS.GET k"));
        }
    }

    [TestMethod]
    [DataRow(Delivery.Stream)]
    [DataRow(Delivery.Exchange)]
    public void Increments_AfterExpiry_CountFromZero(Delivery delivery)
    {
        using var cluster = new ScenarioCluster(delivery);
        cluster.Run(cluster.A, "TS.ADD k 1 100", "TS.INCRBY k 1 TIMESTAMP 2", "EXPIRE k 5");
        cluster.Agree();
        cluster.Part();
        cluster.Run(cluster.B, "TS.INCRBY k 2 TIMESTAMP 3");
        cluster.Wait(6000);
        cluster.Run(cluster.A, "TS.INCRBY k 4 TIMESTAMP 4");
        cluster.Run(cluster.B, "TS.INCRBY k 8 TIMESTAMP 5");
        cluster.Meet();
        cluster.Agree();
        cluster.Expect("TS.RANGE k - +", "4 4 5 12");
    }

    private static void Seal(ScenarioCluster cluster, string[] keys)
    {
        for (int round = 0; round < 3; round++)
        {
            cluster.Wait(3000);
            cluster.Run(cluster.A, [.. keys.Select(static key => $"TS.SEAL {key}")]);
        }
    }
}
