using Marekvs.Abstractions.Cluster;
using Marekvs.Cluster.Coordination;
using Marekvs.Cluster.Gossip.Wire;
using Marekvs.Simulation.Tests.Ownership;

namespace Marekvs.Simulation.Tests.Coordination;

/// <summary>A settled cluster with fixed link delays, in which a call's duration counts its round trips. Keys that begin with
/// <c>global</c> are global.</summary>
internal sealed class TimedCluster : IDisposable
{
    public const int LocalRoundTrip = 20;

    /// <summary>Milliseconds after which an unused global coordinator ends.</summary>
    public const int IdleTime = 4000;

    public TimedCluster(Keeping keeps, params (string Name, int Nodes)[] regions)
    {
        SimulationOptions options = MovingOptions.Hasty();
        options = options with
        {
            SegmentBytes = 1024 * 1024,
            Reads = new(),
            Ownership = options.Ownership with { Keeps = keeps },
            Routing = options.Routing with { GlobalPrefixes = GlobalPrefixes.Parse("global"), GlobalCoordinatorIdleTime = TimeSpan.FromMilliseconds(IdleTime) },
        };
        Cluster = new MovingCluster(options, replicas: 3) { DownAfter = 1500 };
        Cluster.FormRegions(regions);
        Cluster.SetLatency(LocalRoundTrip / 2, betweenRegions: 150);
        Cluster.Nodes.ForEach(node => _ = node.Routing.Router);
        Cluster.Run(3000);
    }

    public MovingCluster Cluster { get; }

    /// <summary>The requests forwarded since the last <see cref="Time"/> began.</summary>
    public long Requests => Cluster.Network.Traffic.Messages(IsRequest);

    public IEnumerable<SimulatedNode> Receivers =>
        Cluster.Nodes.Where(node => Cluster.Network.Traffic.Messages(flow => IsRequest(flow) && flow.To == node.Number) > 0);

    public long CrossRegionRequests =>
        Cluster.Network.Traffic.Messages(flow => IsRequest(flow) && Cluster.Nodes[flow.From - 1].Region != Cluster.Nodes[flow.To - 1].Region);

    public SimulatedNode CoordinatorOf(string key, SimulatedNode asSeenBy) =>
        Cluster.Nodes[asSeenBy.Routing.Protocol.Owners.Of(MovingCluster.PartitionOf(key)) - 1];

    /// <summary>Runs a pipeline, which must succeed.</summary>
    /// <returns>Its duration in milliseconds.</returns>
    public long Time(RoutedClient client, params IEnumerable<string> commands)
    {
        long began = Cluster.Now;
        Cluster.Network.Traffic.Clear();
        client.Send(commands);
        Cluster.Await(() => client.IsIdle, () => $"{commands.First()} does not end");
        Assert.IsNull(client.Replies.Find(reply => reply.IsError)?.Text);
        return Cluster.Now - began;
    }

    public void Dispose() => Cluster.Dispose();

    private static bool IsRequest(Flow flow) => flow.Kind is MessageKind.RoutedRequest or MessageKind.RoutedRequestAfter;
}
