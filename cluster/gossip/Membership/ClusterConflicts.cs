using Marekvs.Abstractions.Cluster;
using Marekvs.Cluster.Gossip.Identity;
using Marekvs.Cluster.Gossip.Wire;
using Microsoft.Extensions.Logging;

namespace Marekvs.Cluster.Gossip.Membership;

/// <summary>
/// Handles contact with a cluster of another ID. Both sides log it. Only a node that has no peer of its own cluster concludes
/// that it is the misplaced one, so a stray node cannot stop a cluster.
/// </summary>
internal sealed class ClusterConflicts(ClusterIdentity identity, MemberMap map, ILogger logger)
{
    private const long LogEvery = 30_000;
    private const long RecentFor = 10_000;

    private long _logAt;
    private long _recentUntil;
    private bool _isSecondFounder;

    /// <summary>Whether a node of another cluster is in contact.</summary>
    public bool IsRecent(long now) => now < _recentUntil;

    /// <summary>Why this node must not serve, or null.</summary>
    public string? RefusalAt(long now) => _isSecondFounder || (IsRecent(now) && identity.WasMemberAtStart && IsAlone &&
        map.Self.State == MemberState.Joining)
        ? "this node has another cluster ID than the nodes it reaches; its log names the remedy"
        : null;

    private bool IsAlone => map.Records.Count == 1;

    /// <param name="from">The other node.</param>
    /// <param name="theirs">Its cluster.</param>
    /// <param name="isMissedThere">Whether this node never had a peer, and that cluster counts its number as a member.</param>
    /// <param name="now">Milliseconds.</param>
    public void Note(PeerAddress from, ClusterId theirs, bool isMissedThere, long now)
    {
        Affiliation own = identity.Current;
        _recentUntil = now + RecentFor;
        _isSecondFounder |= isMissedThere && IsAlone && own is { IsDecided: true, Id.Timeline: 0 };
        if (now < _logAt)
        {
            return;
        }

        _logAt = now + LogEvery;
        logger.LogError(
            "The node at {Address} has cluster ID {Theirs}, this node {Own}: {Cause}. They exchange no data. Remedy: stop the " +
            "nodes whose data is not wanted, and start them with empty data directories while they can reach the others. " +
            "To run both clusters, give them different names (MAREKVS_CLUSTER_NAME)",
            from, theirs, own.Stage == AffiliationStage.Unaffiliated ? "none" : own.Id,
            own.Stage == AffiliationStage.Unaffiliated ? "MAREKVS_CLUSTER_RESTORE names another restore"
            : own.Id.Lineage == theirs.Lineage ? "one of the two was restored from a backup"
            : "the clusters were founded separately, for example by a sole seed that lost its disk");
    }
}
