using Marekvs.Abstractions;
using Marekvs.Abstractions.Cluster;
using Marekvs.Cluster.Gossip.Identity;
using Microsoft.Extensions.Logging;

namespace Marekvs.Cluster.Gossip.Membership;

/// <summary>
/// Keeps removed nodes out of the member map. Every node gossips and stores a table of how often each node ID was removed, and
/// tables merge by maximum. A node raises its own entry only while it joins with an empty disk. So a record whose entry for its
/// own node is too low comes from a removed disk, and the ID can still be reused.
/// </summary>
internal sealed class RemovedMembers
{
    private readonly SortedDictionary<ushort, byte> _counts = [];
    private readonly MembershipOptions _options;
    private readonly ClusterIdentity _identity;
    private readonly MemberMap _map;
    private readonly Liveness _liveness;
    private readonly ISet<ushort> _unmet;
    private readonly ILogger _logger;
    private readonly bool _startedEmpty;
    private readonly long _startedAt;

    public RemovedMembers(
        MembershipOptions options, ClusterIdentity identity, MemberMap map, Liveness liveness, ISet<ushort> unmet, ILogger logger, long now)
    {
        (_options, _identity, _map, _liveness, _unmet, _logger, _startedAt) = (options, identity, map, liveness, unmet, logger, now);
        _startedEmpty = identity.Current.Stage == AffiliationStage.Unaffiliated;
        foreach (Removal removal in options.Memory.Removals)
        {
            _counts[removal.Node] = removal.Count;
        }

        if (options.Memory.IsRemoved && !_startedEmpty)
        {
            NoteOwnRemoval();
        }

        Publish();
    }

    public bool IsSelfRemoved => Refusal is not null;

    /// <summary>Why this node must not serve, or null.</summary>
    public string? Refusal { get; private set; }

    public IEnumerable<Removal> Table => _counts.Select(entry => new Removal(entry.Key, entry.Value));

    /// <summary>The removed IDs that no member uses.</summary>
    public IEnumerable<ushort> Nodes => _counts.Keys.Where(node => _map.Find(node) is null && !_unmet.Contains(node));

    /// <summary>Whether a delta comes from a removed disk. It must then be ignored, its table included.</summary>
    public bool Excludes(MemberDelta delta) => _counts.TryGetValue(delta.Number, out byte count) &&
        (TableIn(delta) is { } table ? CountIn(table, delta.Number) < count : delta.After == 0);

    /// <summary>Merges the table in a delta.</summary>
    /// <returns>Whether it had news.</returns>
    public bool Merge(MemberDelta delta)
    {
        Removal[] news = [.. Removal.Decode(TableIn(delta) ?? []).Where(removal => removal.Count > _counts.GetValueOrDefault(removal.Node))];
        Array.ForEach(news, Apply);
        return news.Length > 0;
    }

    /// <summary>Removes a member on an operator's request.</summary>
    /// <param name="node">A member, or one of <see cref="Nodes"/>.</param>
    /// <param name="partitionsAtRisk">Partitions whose last replica may be on a node that is down.</param>
    /// <param name="now">Milliseconds.</param>
    /// <returns>An error with its code, or null.</returns>
    public string? Remove(ushort node, int partitionsAtRisk, long now)
    {
        if (Nodes.Contains(node))
        {
            return null;
        }

        string? obstacle = FindObstacle(node, partitionsAtRisk, now);
        if (obstacle is null)
        {
            Apply(new Removal(node, (byte)(_counts.GetValueOrDefault(node) + 1)));
        }

        return obstacle;
    }

    private static byte[]? TableIn(MemberDelta delta) => delta.Entries.FirstOrDefault(entry => entry.Key == MemberKey.Removals).Value.Value;

    private static byte CountIn(byte[] table, ushort node) => Array.Find(Removal.Decode(table), removal => removal.Node == node).Count;

    private string? FindObstacle(ushort node, int partitionsAtRisk, long now)
    {
        if (node == _options.Number)
        {
            return "ERR a node cannot remove itself";
        }

        if (_liveness.IsAlive(node) || now - Math.Max(_liveness.HeardAt(node), _startedAt) < _options.DownAfter.TotalMilliseconds)
        {
            return $"ERR node {node} is alive, or was a moment ago: drain and stop it first";
        }

        if (_counts.TryGetValue(node, out byte count) ? count == byte.MaxValue : _counts.Count >= Limits.RemovedNodesMax)
        {
            return $"ERR a cluster can remove at most {Limits.RemovedNodesMax} different node IDs, each {byte.MaxValue} times: " +
                $"replace node {node} by an empty one with the same ID";
        }

        return partitionsAtRisk > 0 && _map.Find(node)?.State != MemberState.Left
            ? $"LASTREPLICA node {node} may have the last replica of {partitionsAtRisk} partitions: " +
                "start the nodes that are down, or force the removal and lose those keys"
            : null;
    }

    private void Apply(Removal removal)
    {
        if (removal.Node == _options.Number && !(_startedEmpty && _identity.Current.Stage != AffiliationStage.Member))
        {
            NoteOwnRemoval();
            return;
        }

        _counts[removal.Node] = removal.Count;
        Publish();
        if (removal.Node != _options.Number && (_unmet.Remove(removal.Node) || _map.Find(removal.Node) is not null))
        {
            _map.Forget(removal.Node);
            _liveness.Forget(removal.Node);
            _logger.LogWarning("Node {Node} was removed from the cluster", removal.Node);
        }
    }

    private void NoteOwnRemoval()
    {
        Refusal = "this node was removed from the cluster; restart it to set its data aside and rejoin empty";
        _logger.LogError("Not serving: {Reason}", Refusal);
    }

    private void Publish()
    {
        byte[] table = Removal.Encode(Table);
        if (_map.Self.HasRoomFor(MemberKey.Removals, table))
        {
            _map.Self.Set(MemberKey.Removals, table);
        }
    }
}
