using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Services;
using Marekvs.Host.Builtins;
using Marekvs.Host.Connections;

namespace Marekvs.Host.Services;

internal sealed class TopologyService(ServerContext server) : IClusterTopology
{
    public bool IsDistributed => server.Cluster.IsDistributed;

    public bool ShowsCluster => server.ShowsCluster;

    public ClusterView View => server.Cluster.View;

    public IReadOnlyList<ClusterLink> Links => server.Cluster.Links;

    public ClusterView ViewFor(ISession client)
    {
        ClusterView view = View;
        return client is Session { IsEncrypted: true }
            ? view with { Members = [.. view.Members.Select(m => m with { RespPort = server.Ports.For(m, isEncrypted: true) })] }
            : view;
    }

    public bool Owns(ushort partition) => server.Cluster.Owns(partition);

    public ClusterStatus ReadStatus() => ClusterStatus.Of(server.Cluster);
}
