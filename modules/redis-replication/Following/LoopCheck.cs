using Marekvs.Abstractions.Cluster;
using Marekvs.Modules.RedisReplication.Replicas;

namespace Marekvs.Modules.RedisReplication.Following;

/// <summary>Refuses a master that has its data from here: every change would go round for ever.</summary>
internal static class LoopCheck
{
    /// <param name="server">This node.</param>
    /// <param name="histories">Replication ids that the master has or follows.</param>
    /// <param name="nodes">See <see cref="MasterSearch.MarekvsNodes"/>.</param>
    /// <exception cref="IOException">It has.</exception>
    public static void Run(ReplicationNode server, IReadOnlyList<string> histories, IReadOnlyList<string> nodes)
    {
        if (histories.Contains(server.Replicas.History.Id))
        {
            throw new IOException("the master is this node itself, or a replica of it");
        }

        // Nodes that are alone do not differ by their names.
        foreach (ClusterMember member in server.Cluster.IsDistributed ? server.Cluster.View.Members : [])
        {
            if (nodes.Contains(ReplicationHistory.NameOf(member)))
            {
                throw new IOException("the master is a node of this cluster");
            }

            if (histories.Any(id => ReplicationHistory.IsOf(member, id)))
            {
                throw new IOException($"the master is node {member.Origin.Node} of this cluster, or a replica of it");
            }
        }
    }
}
