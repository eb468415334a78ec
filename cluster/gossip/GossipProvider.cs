using Marekvs.Abstractions;
using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Modules;
using Marekvs.Cluster.Gossip;
using Marekvs.Cluster.Gossip.Transport;

[assembly: MarekvsPlugin(typeof(GossipProvider))]

namespace Marekvs.Cluster.Gossip;

/// <summary>Nodes that find each other by gossip, and share the partitions among them.</summary>
public sealed class GossipProvider : IClusterProvider
{
    public string Name => "gossip";

    public IReadOnlyList<ProviderSetting> Settings => GossipSettings.Declared;

    public ICluster Open(ClusterContext context)
    {
        ArgumentNullException.ThrowIfNull(context);
        return new GossipCluster(context, GossipSettings.Read(context.Settings));
    }

    public string? Validate(ProviderSettings settings, bool requiresTls)
    {
        ArgumentNullException.ThrowIfNull(settings);
        return !requiresTls && GossipSettings.Read(settings) is { IsExposedWithoutSecret: true, AllowsUnauthenticated: false } exposed
            ? $"anyone who reaches the cluster ports {exposed.Gossip} and {exposed.Mesh} could join and read all data: set the same " +
                "MAREKVS_CLUSTER_SECRET on all nodes, or require TLS between them (tls-cluster yes). On a network that only the nodes " +
                "can reach, MAREKVS_CLUSTER_ALLOW_UNAUTHENTICATED=true waives this"
            : null;
    }
}
