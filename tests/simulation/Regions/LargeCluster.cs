using Marekvs.Cluster.Gossip.Ownership;
using Marekvs.Cluster.Gossip.Reads;
using Marekvs.Simulation.Tests.Ownership;

namespace Marekvs.Simulation.Tests.Regions;

/// <summary>Forms a sharded cluster of many nodes at little cost, with the default timing of periodic messages.</summary>
internal static class LargeCluster
{
    /// <summary>Starts the nodes, and waits until each holds the partitions it owns.</summary>
    public static MovingCluster Form(int nodes)
    {
        SimulationOptions hasty = MovingOptions.Hasty();
        SimulationOptions options = hasty with
        {
            ScrubRecords = 0,
            Reads = new ReadOptions(),
            ReadsStable = true,

            // The founder serves first. It must not take everything over in the meantime.
            Ownership = hasty.Ownership with { RestMilliseconds = new OwnershipOptions().RestMilliseconds, StandInMilliseconds = 30_000 },
        };
        var cluster = new MovingCluster(options, replicas: 3) { StepMilliseconds = 50 };
        cluster.Network.ConnectPercent = 100;
        cluster.Form(nodes);
        cluster.Settle();
        return cluster;
    }
}
