using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Commands;

namespace Marekvs.Abstractions.Services;

/// <summary>A read-only view of the cluster. Until the data is open, this node is its only member.</summary>
public interface IClusterTopology
{
    /// <summary>Whether there can be other nodes.</summary>
    bool IsDistributed { get; }

    /// <summary>Whether clients that probe for a Redis Cluster should find one (<c>listen.mode</c>).</summary>
    bool ShowsCluster { get; }

    /// <summary>The members and the owners of partitions; a new object after every change.</summary>
    ClusterView View { get; }

    /// <summary>The connections to other nodes.</summary>
    IReadOnlyList<ClusterLink> Links { get; }

    /// <summary>The view with TLS ports if the client uses TLS.</summary>
    ClusterView ViewFor(ISession client);

    /// <summary>Whether this node has a complete replica of a partition.</summary>
    bool Owns(ushort partition);

    /// <summary>The cluster's health and metrics.</summary>
    ClusterStatus ReadStatus();
}
