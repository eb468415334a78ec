using System.Collections.Concurrent;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Cluster;

namespace Marekvs.Cluster.Gossip.Reads;

/// <summary>The latest writes of this node's clients at each other node, which narrow their causal tokens. Thread-safe.</summary>
internal sealed class ForwardedWrites
{
    private readonly ConcurrentDictionary<ushort, NodeWrites> _nodes = new();
    private long _mark;

    /// <summary>The latest at each node.</summary>
    public IEnumerable<(ushort Node, long Position)> All =>
        _nodes.Where(static node => node.Value.Latest > 0).Select(static node => (node.Key, node.Value.Latest)).Order();

    /// <summary>A number that orders a dependency against reconnects.</summary>
    public long NextMark() => Interlocked.Increment(ref _mark);

    /// <summary>See <see cref="IKeyLeases.MarkWrite"/>.</summary>
    public long Add(ushort node, long position, ushort? partition)
    {
        long mark = NextMark();
        NodeWrites writes = _nodes.GetOrAdd(node, static _ => new NodeWrites(connectedAt: 0));
        lock (writes.Lock)
        {
            writes.Latest = Math.Max(writes.Latest, position);
            if (partition is { } only)
            {
                long[] positions = writes.ByPartition ??= new long[Limits.Partitions];
                positions[only] = Math.Max(positions[only], position);
            }
        }

        return mark;
    }

    /// <summary>A node reconnects. It may have a new journal, which never reaches the old positions.</summary>
    public void Forget(ushort node) => _nodes[node] = new NodeWrites(NextMark());

    /// <summary>How much of a dependency a reader of one partition needs; 0 for nothing.</summary>
    public long PositionFor(ushort partition, in CausalDependency dependency) =>
        !_nodes.TryGetValue(dependency.Node, out NodeWrites? writes) || dependency.Mark < writes.ConnectedAt ? 0
        : dependency.SpansPartitions ? dependency.Position
        : Math.Min(dependency.Position, writes.ByPartition?[partition] ?? 0);

    private sealed class NodeWrites(long connectedAt)
    {
        public Lock Lock { get; } = new();

        public long ConnectedAt => connectedAt;

        public long Latest { get; set; }

        public long[]? ByPartition { get; set; }
    }
}
