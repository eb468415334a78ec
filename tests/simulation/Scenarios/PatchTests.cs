namespace Marekvs.Simulation.Tests.Scenarios;

/// <summary>Patches that are somewhere before what their writer had seen. Nothing is compared, which would repair.</summary>
[TestClass]
public sealed class PatchTests
{
    [TestMethod]
    [DataRow(false)]
    [DataRow(true)]
    public void Patch_ThatOvertakesItsValue_WaitsForIt(bool restarts)
    {
        using var cluster = new ScenarioCluster(Delivery.Stream, OvertakingTests.OnlyStreams);
        cluster.Agree();
        cluster.Cut(cluster.B, cluster.C);
        cluster.Wait(1000);
        cluster.Run(cluster.B, "SETBIT k 9000 1");
        cluster.Wait(300);
        cluster.Run(cluster.A, "SETBIT k 1 1", "SETBIT k 20000 1", "SETBIT k 9000 0");
        cluster.Wait(300);
        Assert.AreEqual("0", ScenarioCluster.Answer(cluster.C, "EXISTS k"));
        if (restarts)
        {
            cluster.C.Keyspace.CheckpointAsync().GetAwaiter().GetResult();
            cluster.C.Crash(losesTail: false);
            cluster.Start(cluster.C);
        }

        cluster.Meet();
        cluster.Agree();
        cluster.Expect("BITFIELD_RO k GET u1 1 GET u1 9000 GET u1 20000", "1 0 1");
        cluster.Check();
    }

    [TestMethod]
    public void Patch_ThatOvertakesALongerLife_EndsNothing()
    {
        using var cluster = new ScenarioCluster(Delivery.Stream, OvertakingTests.OnlyStreams);
        cluster.Agree();
        cluster.Run(cluster.A, "SETBIT k 9000 1", "PEXPIRE k 2500");
        cluster.Wait(300);
        cluster.Cut(cluster.B, cluster.C);
        cluster.Run(cluster.B, "PERSIST k");
        cluster.Wait(3000);
        cluster.Run(cluster.A, "SETBIT k 1 1");
        cluster.Wait(300);
        cluster.Meet();
        cluster.Agree();
        cluster.Expect("BITCOUNT k", "2");
        cluster.Check();
    }
}
