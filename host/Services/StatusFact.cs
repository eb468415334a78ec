using Marekvs.Abstractions.Services;
using Marekvs.Host.ClusterWide;
using Marekvs.Host.Connections;
using Marekvs.Host.Plugins;
using Marekvs.Host.State;
using Marekvs.Storage.Engine;

namespace Marekvs.Host.Services;

/// <summary>Where facts are read.</summary>
/// <param name="Lifetime">Whether the node is ready.</param>
/// <param name="Clients">Its clients.</param>
/// <param name="Extensions">Its plugins.</param>
/// <param name="Keyspace">Its data.</param>
/// <param name="Cluster">Its cluster.</param>
/// <param name="Drift">How it differs from the cluster-wide users and parameters.</param>
/// <param name="GlobalCoordinator">The ID of its region's global coordinator, or 0.</param>
internal sealed record StatusSource(
    NodeLifetime Lifetime, ClientRegistry Clients, LoadedExtensions Extensions, KeyspaceStatistics Keyspace, ClusterStatus Cluster,
    ConfigurationDrift Drift, ushort GlobalCoordinator);

/// <summary>A number that the node tells of itself, everywhere under one name.</summary>
/// <param name="Path">Where it stands in <c>/status</c>: a group and a name in it.</param>
/// <param name="Name">In the metrics, behind <c>marekvs_</c>, and in INFO.</param>
/// <param name="Meaning">One line for people.</param>
/// <param name="Read">Reads it.</param>
internal sealed record StatusFact(string Path, string Name, string Meaning, Func<StatusSource, double> Read)
{
    /// <summary>Whether it only rises while the node runs; such a metric ends in <c>_total</c>.</summary>
    public bool IsCounter { get; init; }

    /// <summary>The section of INFO that shows it; null where Redis has another name for it there.</summary>
    public string? Section { get; init; }

    /// <summary>The name of the metric.</summary>
    public string Metric => "marekvs_" + Name + (IsCounter ? "_total" : "");
}
