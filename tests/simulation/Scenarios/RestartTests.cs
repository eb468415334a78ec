using Marekvs.Cluster.Gossip.AntiEntropy;

namespace Marekvs.Simulation.Tests.Scenarios;

/// <summary>A node that starts while nobody answers. It has peers all the same, and they have yet to hear what it
/// removed.
/// </summary>
[TestClass]
public sealed class RestartTests
{
    private const long AbsentAfterMilliseconds = 1500;

    [TestMethod]
    [DataRow(Delivery.Stream)]
    [DataRow(Delivery.Exchange)]
    [DataRow(Delivery.Unreliable)]
    public void Counter_ResetByANodeThatStartsAgainAlone_KeepsOnlyWhatWasAddedMeanwhile(Delivery delivery) =>
        ResetAndStartAlone(delivery, ExchangeFault.None);

    /// <summary>The same when the node has long given the others up.</summary>
    [TestMethod]
    [DataRow(Delivery.Stream)]
    [DataRow(Delivery.Exchange)]
    [DataRow(Delivery.Unreliable)]
    public void Counter_ResetByANodeThatWaitedInVain_KeepsOnlyWhatWasAddedMeanwhile(Delivery delivery) =>
        ResetAndStartAlone(delivery, ExchangeFault.None, AbsentAfterMilliseconds);

    [TestMethod]
    [DataRow(Delivery.Stream, 600_000)]
    [DataRow(Delivery.Exchange, 600_000)]
    [DataRow(Delivery.Unreliable, 600_000)]
    [DataRow(Delivery.Stream, AbsentAfterMilliseconds)]
    [DataRow(Delivery.Exchange, AbsentAfterMilliseconds)]
    [DataRow(Delivery.Unreliable, AbsentAfterMilliseconds)]
    public void FlushAll_OfANodeThatStartsAgainAlone_EndsOlderCounters(Delivery delivery, long absentAfterMilliseconds)
    {
        using ScenarioCluster cluster = Patient(delivery, ExchangeFault.None, absentAfterMilliseconds);
        cluster.Run(cluster.C, "5*INCR k", "5*HINCRBY h c 1");
        cluster.Agree();
        cluster.Part();
        cluster.Run(cluster.A, "FLUSHALL");
        StartAgain(cluster, cluster.A, isClean: true);
        cluster.Run(cluster.C, "2*INCR k", "3*HINCRBY h c 1", "INCR new");
        cluster.Meet();
        cluster.Agree();
        cluster.Expect("EXISTS k h", "0");
        cluster.Expect("GET new", "1");
        cluster.Check();
    }

    [TestMethod]
    [DataRow(Delivery.Stream)]
    [DataRow(Delivery.Exchange)]
    [DataRow(Delivery.Unreliable)]
    public void Acknowledgement_OfANodeThatStartsAgainAlone_HoldsAgainstAClaim(Delivery delivery)
    {
        using ScenarioCluster cluster = Patient(delivery, ExchangeFault.None, absentAfterMilliseconds: 600_000);
        cluster.Run(cluster.A, "XADD s 1-1 f a", "XGROUP CREATE s g 0", "XREADGROUP GROUP g c1 STREAMS s >");
        cluster.Agree();
        cluster.Part();
        cluster.Run(cluster.A, "XACK s g 1-1");
        StartAgain(cluster, cluster.A);
        cluster.Run(cluster.C, "XCLAIM s g c2 0 1-1");
        cluster.Meet();
        cluster.Agree();
        cluster.Expect("XPENDING s g - + 10", "");
        cluster.Check();
    }

    /// <summary>A resets counters that C goes on adding to, and starts again while it sees nobody.</summary>
    internal static void ResetAndStartAlone(
        Delivery delivery, ExchangeFault fault, long absentAfterMilliseconds = 600_000)
    {
        using ScenarioCluster cluster = Patient(delivery, fault, absentAfterMilliseconds);
        cluster.Run(cluster.C, "5*INCR k", "3*INCR j", "5*HINCRBY h c 1");
        cluster.Agree();
        cluster.Part();
        cluster.Run(cluster.A, "DEL k", "DEL j", "INCR j", "HDEL h c");
        StartAgain(cluster, cluster.A);
        cluster.Run(cluster.C, "2*INCR k", "4*INCR j", "3*HINCRBY h c 1");
        cluster.Meet();
        cluster.Agree();
        cluster.Expect("GET k", "2");
        cluster.Expect("GET j", "5");
        cluster.Expect("HGET h c", "3");
        cluster.Check();
    }

    /// <summary>Nothing is compared for a while: what is forgotten too early is to be gone by then.</summary>
    private static ScenarioCluster Patient(Delivery delivery, ExchangeFault fault, long absentAfterMilliseconds) => new(
        delivery,
        options => options with
        {
            Replication = new() { AbsentAfterMilliseconds = absentAfterMilliseconds, CompareMilliseconds = 4000 },
            ExchangeFault = fault,
        });

    private static void StartAgain(ScenarioCluster cluster, SimulatedNode node, bool isClean = false)
    {
        if (isClean)
        {
            node.Stop();
        }
        else
        {
            node.Crash(losesTail: false);
        }

        cluster.Wait(100);
        cluster.Start(node);
        cluster.Wait(3 * AbsentAfterMilliseconds);
    }
}
