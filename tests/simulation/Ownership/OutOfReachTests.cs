using Marekvs.Cluster.Gossip.Ownership;
using Marekvs.Cluster.Gossip.Reads;
using Marekvs.Cluster.Gossip.Wire;

namespace Marekvs.Simulation.Tests.Ownership;

/// <summary>A key of which no owner answers is refused: it is neither denied nor waited for without end.</summary>
[TestClass]
public sealed class OutOfReachTests
{
    [TestMethod]
    public void Key_WhoseOwnersAreDown_IsRefused() => LoseOwners(OwnershipFault.None);

    [TestMethod]
    public void BeginAnew_Planted_IsFound() => Assert.Throws<AssertFailedException>(() => LoseOwners(OwnershipFault.BeginAnew));

    [TestMethod]
    public void Key_WhoseOwnersNeverAnswer_IsRefused() => SilenceOwners(ReadFault.None);

    [TestMethod]
    public void WaitForEver_Planted_IsFound() =>
        Assert.Contains("does not answer GET", Assert.Throws<TimeoutException>(() => SilenceOwners(ReadFault.WaitForEver)).Message);

    private static void LoseOwners(OwnershipFault fault) => ReadAfter(MovingOptions.Hasty(fault), cluster =>
    {
        cluster.Nodes[..2].ForEach(owner => cluster.Kill(owner));
        cluster.Run(3000);
    });

    private static void SilenceOwners(ReadFault fault) => ReadAfter(
        MovingOptions.Hasty() with { Reads = MovingOptions.Hasty().Reads! with { Fault = fault } },
        cluster => cluster.Network.Holds = static (_, _, message) => message[0] == (byte)MessageKind.Fetch);

    private static void ReadAfter(SimulationOptions options, Action<MovingCluster> disturb)
    {
        using var cluster = new MovingCluster(options, replicas: 2) { StepMilliseconds = 50 };
        SimulatedNode[] nodes = cluster.Form(3);
        string key = cluster.KeyOf(nodes[0], nodes[1]);
        cluster.Run(nodes[0], "SET", key, "v");
        cluster.Settle();
        disturb(cluster);

        Assert.StartsWith("-CLUSTERDOWN", cluster.Run(nodes[2], "GET", key).Text);
    }
}
