namespace Marekvs.Cluster.Coordination;

/// <summary>Chooses the node that answers a read while this one lacks writes that only repair can bring.</summary>
internal static class GapReads
{
    /// <returns>Null if the call runs here: it names no key that this node holds, no complete replica is reachable, or one has refused it.
    /// </returns>
    public static (ushort Node, Destination Role)? FindReplica(Coordinators coordinators, RoutingRules rules, ClientRouting client, in Call call)
    {
        if (!coordinators.Router.HasGap || !call.IsReadOnly || client.Refusals is not null || !client.CanForward || client.Guard.IsEntered ||
            !RoutingRules.CanRunAtReplica(call))
        {
            return null;
        }

        CallPartitions partitions = rules.PartitionsOf(call);
        for (int i = 0; i < partitions.Count; i++)
        {
            if (coordinators.Router.CompleteReplicaOf(partitions[i]) is > 0 and var node)
            {
                return (node, new Destination(Role.Replica, partitions[i]));
            }
        }

        return null;
    }
}
