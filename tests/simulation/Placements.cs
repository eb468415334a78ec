using System.Collections.Concurrent;
using Marekvs.Abstractions.Cluster;
using Marekvs.Cluster.Gossip.Placement;

namespace Marekvs.Simulation.Tests;

/// <summary>Placing partitions takes time, and all clusters have the same few nodes.</summary>
internal static class Placements
{
    private static readonly ConcurrentDictionary<(string, int), OwnerTable> Known = [];

    public static OwnerTable Of(ushort[] nodes, int replicas) => Known.GetOrAdd(
        (string.Join(' ', nodes), replicas), _ => Rendezvous.Place([.. nodes.Select(n => new PlacementNode(n, ""))], replicas));
}
