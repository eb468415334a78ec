using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Services;
using Marekvs.Cluster.Coordination;
using Marekvs.Host.Connections;
using Marekvs.Host.State;

namespace Marekvs.Host.Services;

internal sealed class TopologyService(NodeCluster cluster, MemberPorts ports) : IClusterTopology
{
    public bool IsDistributed => cluster.Current.IsDistributed;

    public bool ShowsCluster => cluster.ShowsCluster;

    public ClusterView View => cluster.Current.View;

    public IReadOnlyList<ClusterLink> Links => cluster.Current.Links;

    public ClusterView ViewFor(ISession client)
    {
        ClusterView view = View;
        return client is Session { IsEncrypted: true }
            ? view with { Members = [.. view.Members.Select(m => m with { RespPort = ports.For(m, isEncrypted: true) })] }
            : view;
    }

    public bool Owns(ushort partition) => cluster.Current.Owns(partition);

    public ClusterStatus ReadStatus() => ClusterStatus.Of(cluster.Current);
}
