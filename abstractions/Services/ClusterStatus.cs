using Marekvs.Abstractions.Cluster;

namespace Marekvs.Abstractions.Services;

/// <summary>The cluster at one moment, as this node sees it.</summary>
/// <param name="IsDistributed">Whether there can be other nodes.</param>
/// <param name="View">The members.</param>
/// <param name="Refusal">Why this node serves no clients, or null.</param>
/// <param name="WriteRefusal">Why clients may only read here, or null.</param>
/// <param name="LeastCopies">Copies of the partition that has the fewest.</param>
/// <param name="Underreplicated">Partitions with fewer copies than there should be.</param>
/// <param name="Figures">What the provider counts.</param>
public sealed record ClusterStatus(
    bool IsDistributed, ClusterView View, string? Refusal, string? WriteRefusal, int LeastCopies, int Underreplicated,
    IReadOnlyList<ClusterFigure> Figures)
{
    /// <summary>See <see cref="ICluster.Id"/>.</summary>
    public string? Id { get; init; }

    /// <summary>The figures of each region, by its name; empty in a cluster without region names.</summary>
    public IEnumerable<IGrouping<string, ClusterFigure>> Regions =>
        Figures.Where(figure => figure.Region is not null).GroupBy(figure => figure.Region!);

    /// <summary>Looks at a cluster.</summary>
    public static ClusterStatus Of(ICluster cluster)
    {
        ClusterView view = cluster.View;
        CopyCount copies = cluster.Copies ??
            new CopyCount(view.Owners.Width, view.Owners.Width < view.Replicas ? Limits.Partitions : 0);
        return new ClusterStatus(
            cluster.IsDistributed, view, cluster.Refusal, cluster.WriteRefusal, copies.Least, copies.Underreplicated,
            cluster.ReadFigures())
        {
            Id = cluster.Id,
        };
    }
}
