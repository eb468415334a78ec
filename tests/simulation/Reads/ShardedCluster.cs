using Marekvs.Cluster.Gossip.Reads;
using Marekvs.Cluster.Gossip.Wire;
using Marekvs.Simulation.Tests.Ownership;

namespace Marekvs.Simulation.Tests.Reads;

/// <summary>A settled sharded cluster with the product's timings for reads and locks.</summary>
internal sealed class ShardedCluster : IDisposable
{
    public ShardedCluster(
        int nodes = 6, string fault = nameof(ReadFault.None), int seed = 1, int nodesElsewhere = 0, bool defersApplies = false,
        Func<SimulationOptions, SimulationOptions>? adjust = null)
    {
        var reads = new ReadOptions { Fault = Enum.Parse<ReadFault>(fault), PermitSlots = 65_536 };
        SimulationOptions options = MovingOptions.Hasty() with { Reads = reads, ReadsStable = true, DefersApplies = defersApplies };
        Cluster = new MovingCluster(adjust?.Invoke(options) ?? options, replicas: 2, seed);
        Nodes = Cluster.FormRegions(("near", nodes), ("far", nodesElsewhere))[0];
        Cluster.Settle();
        Cluster.Run(reads.SilenceMilliseconds + 100);
        Cluster.Network.Silence = 10_000;
    }

    /// <summary>Takes over a cluster that has settled.</summary>
    public ShardedCluster(MovingCluster cluster) => (Cluster, Nodes) = (cluster, [.. cluster.Nodes]);

    public MovingCluster Cluster { get; }

    /// <summary>Those of the first region.</summary>
    public SimulatedNode[] Nodes { get; }

    public TrafficCounts Traffic => Cluster.Network.Traffic;

    public long Locks => Nodes.Sum(node => node.Reads!.Fences.Raised);

    /// <summary>Requests that a command waits for, and lock releases.</summary>
    public static bool IsCoordination(Flow flow) => flow.Kind is MessageKind.Fetch or MessageKind.Glance or MessageKind.Update or
        MessageKind.Hurry or MessageKind.Fence or MessageKind.Fenced or MessageKind.Lift;

    /// <summary>Keys in different partitions that some nodes do not store.</summary>
    public string[] Keys(int count, string prefix, params SimulatedNode[] notAt) =>
    [
        .. Cluster.Keys(prefix).Where(key => !notAt.Any(node => MovingCluster.Holds(node, key))).DistinctBy(MovingCluster.PartitionOf).Take(count),
    ];

    public SimulatedNode[] OwnersOf(string key) =>
        [.. Cluster.Owners.Of(MovingCluster.PartitionOf(key)).ToArray().Select(node => Cluster.Nodes[node - 1])];

    public ReplyText Run(SimulatedNode node, params string[] lines) => Finish(new SteppedClient(node).Send(lines));

    public ReplyText Finish(SteppedClient client)
    {
        Cluster.Await(client.GoOn);
        Assert.IsFalse(client.Reply!.IsError, client.Reply.Text);
        return client.Reply;
    }

    /// <returns>The simulated milliseconds that a call takes.</returns>
    public long Time(SimulatedNode node, params string[] lines)
    {
        long began = Cluster.Now;
        Run(node, lines);
        return Cluster.Now - began;
    }

    public void Dispose() => Cluster.Dispose();
}
