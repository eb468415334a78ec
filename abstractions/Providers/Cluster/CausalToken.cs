using System.Runtime.InteropServices;

namespace Marekvs.Abstractions.Cluster;

/// <summary>The writes at other nodes that a connection's reads must include. Not thread-safe.</summary>
public sealed class CausalToken
{
    private readonly List<CausalDependency> _dependencies = [];

    /// <summary>The largest mark of its dependencies.</summary>
    public long Mark { get; private set; }

    /// <summary>The dependencies; their number is bounded by the number of nodes.</summary>
    public ReadOnlySpan<CausalDependency> Dependencies => CollectionsMarshal.AsSpan(_dependencies);

    /// <summary>Adds a dependency, replacing an earlier one of the same node and scope.</summary>
    /// <param name="dependency">The dependency.</param>
    public void Add(CausalDependency dependency)
    {
        Mark = Math.Max(Mark, dependency.Mark);
        foreach (ref CausalDependency known in CollectionsMarshal.AsSpan(_dependencies))
        {
            if (known.Node == dependency.Node && known.SpansPartitions == dependency.SpansPartitions)
            {
                known = dependency;
                return;
            }
        }

        _dependencies.Add(dependency);
    }

    /// <summary>An independent copy.</summary>
    public CausalToken Clone()
    {
        var clone = new CausalToken { Mark = Mark };
        clone._dependencies.AddRange(_dependencies);
        return clone;
    }

    /// <summary>A copy that also depends on the writes that precede a lock.</summary>
    /// <param name="acquired">The lock.</param>
    public CausalToken With(Fence acquired)
    {
        ArgumentNullException.ThrowIfNull(acquired);
        CausalToken clone = Clone();
        clone.Mark = Math.Max(Mark, acquired.Mark);
        clone._dependencies.AddRange(
            acquired.Writes.Select(write => new CausalDependency(write.Node, write.Position, acquired.Mark, SpansPartitions: true)));
        return clone;
    }
}

/// <summary>A prefix of another node's journal.</summary>
/// <param name="Node">That node.</param>
/// <param name="Position">The end of the prefix.</param>
/// <param name="Mark">The result of <see cref="IKeyLeases.MarkWrite"/>.</param>
/// <param name="SpansPartitions">False if it concerns only partitions that were passed to <see cref="IKeyLeases.MarkWrite"/>.</param>
public readonly record struct CausalDependency(ushort Node, long Position, long Mark, bool SpansPartitions);
