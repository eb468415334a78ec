using System.Globalization;
using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Services;

namespace Marekvs.Modules.Server;

/// <summary>What INFO tells of the cluster.</summary>
internal static class ClusterInfo
{
    /// <summary>Members, copies, and what is known of each peer.</summary>
    public static void WriteReplication(ClusterStatus cluster, INodePorts ports, InfoText text)
    {
        if (!cluster.IsDistributed)
        {
            return;
        }

        ClusterView view = cluster.View;
        text.Add("replicas", view.Replicas);
        text.Add("effective_rf_min", cluster.LeastCopies);
        text.Add("underreplicated_partitions", cluster.Underreplicated);
        text.Add("members", view.Members.Count);
        text.Add("unseen_members", string.Join(',', view.Unmet));
        text.Add("removed_members", string.Join(',', view.Removed));
        foreach (ClusterFigure absent in cluster.Figures.Where(static f => f.Name == "peer_absent_seconds"))
        {
            double through = cluster.Figures.FirstOrDefault(f => f.Name == "peer_replicated_timestamp_seconds" && f.Peer == absent.Peer)?.Value ?? 0;
            text.Add($"absent{absent.Peer}", $"seconds={Text(absent.Value)},replicated_through={Text(through)}");
        }

        ILookup<ushort, ClusterFigure> figures = cluster.Figures
            .Where(f => f.Peer is not null)
            .ToLookup(f => f.Peer!.Value);
        foreach (ClusterMember member in view.Members)
        {
            IEnumerable<string> told = figures[member.Origin.Node].Select(f => $",{f.Name}={Text(f.Value)}");
            int tlsPort = ports.ClientPortOf(member, isEncrypted: true);
            text.Add(
                $"member{member.Origin.Node}",
                $"id={member.Id},address={member.Host}:{member.RespPort},mesh_port={member.MeshPort}," +
                $"gossip_port={member.GossipPort}," +
                $"state={member.State.ToString().ToLowerInvariant()},zone={member.Zone}," +
                $"incarnation={member.Origin.Incarnation},self={(member.IsSelf ? 1 : 0)}{string.Concat(told)}" +
                (tlsPort == member.RespPort ? "" : $",tls_port={tlsPort}") + (member.IsCompatible ? "" : ",compatible=0") +
                (member.Region.Length == 0 ? "" : $",region={member.Region}"));
        }

        foreach ((int index, IGrouping<string, ClusterFigure> region) in cluster.Regions.Index())
        {
            IEnumerable<string> fields = region.Select(f => $",{f.Name.Replace("region_", "", StringComparison.Ordinal)}={Text(f.Value)}");
            text.Add($"region{index}", $"name={region.Key}{string.Concat(fields)}");
        }
    }

    /// <summary>Whether there is one, and the figures of this node's part in it.</summary>
    public static void WriteCluster(ClusterStatus cluster, InfoText text)
    {
        text.Add("cluster_enabled", cluster.IsDistributed);
        text.Add("cluster_members", cluster.View.Members.Count);
        text.Add("cluster_protocol", PeerProtocol.Number);
        if (cluster.Id is string id)
        {
            text.Add("cluster_id", id);
        }

        if (cluster.Refusal is string refusal)
        {
            text.Add("cluster_refusal", refusal);
        }

        if (cluster.WriteRefusal is string writeRefusal)
        {
            text.Add("cluster_write_refusal", writeRefusal);
        }

        foreach (ClusterFigure figure in cluster.Figures.Where(f => f is { Peer: null, Region: null }))
        {
            text.Add("cluster_" + figure.Name, Text(figure.Value));
        }
    }

    private static string Text(double value) => value.ToString("0.###", CultureInfo.InvariantCulture);
}
