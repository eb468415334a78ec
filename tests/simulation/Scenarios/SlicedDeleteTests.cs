using Marekvs.Simulation.Tests.Reads;

namespace Marekvs.Simulation.Tests.Scenarios;

/// <summary>DEL of more counters than one call may reset.</summary>
[TestClass]
public sealed class SlicedDeleteTests
{
    [TestMethod]
    [DataRow(false)]
    [DataRow(true)]
    public void IncrementOfAPeer_DuringTheDelete_NeverRestoresTheOldTotal(bool losesPower)
    {
        using var cluster = new ScenarioCluster(default, options => options with { LargeKeyRecords = 2000, SegmentBytes = 1024 * 1024 });
        cluster.Run(cluster.B, [.. Enumerable.Range(0, 600).Select(member => $"ZINCRBY z 10 {member}")]);
        cluster.Agree();
        cluster.A.Keyspace.MemoryMax = 2 * 1024 * 1024;
        new SteppedClient(cluster.A).Send("DEL z").Step();
        cluster.Run(cluster.B, "ZINCRBY z 1 7");
        cluster.WaitUntil(() => cluster.B.Run("ZCARD", "z") != ":600\r\n", "the first slice");
        Assert.AreNotEqual("0", ScenarioCluster.Answer(cluster.B, "ZCOUNT z 10 10"));
        if (losesPower)
        {
            cluster.A.Crash(losesTail: true);
            cluster.Start(cluster.A);
        }

        cluster.WaitUntil(new SteppedClient(cluster.A).Send("EXISTS z").GoOn, "the command ends");
        cluster.Run(cluster.B, "ZINCRBY z 1 8");
        cluster.Agree();
        cluster.Expect("ZSCORE z 8", "1");
        cluster.Expect("ZCOUNT z 2 +inf", "0");
        cluster.Check();
    }
}
