using Marekvs.Cluster.Gossip.Identity;

namespace Marekvs.Cluster.Gossip.Membership;

/// <summary>
/// Chooses the one node that founds the cluster, among nodes that have no final cluster ID. Each gossips its
/// <see cref="Candidacy"/>. A better candidate is waited for even when it falls silent, since it may have founded by then.
/// </summary>
internal sealed class FounderElection(ClusterIdentity identity, MemberMap map, SeedAnswers seeds)
{
    /// <summary>This node's candidacy now.</summary>
    public Candidacy Own => (identity.Current.Stage, identity.Options.Founder) switch
    {
        (AffiliationStage.Restored, null) => Candidacy.Restored,
        (not AffiliationStage.Unaffiliated, _) => Candidacy.None,
        _ when !seeds.HaveAllAnswered => Candidacy.AwaitsSeeds,
        _ => MayFound && PeerAwaitingSeeds is null ? Candidacy.SeedsAreEmpty : Candidacy.None,
    };

    public bool IsWon => Leader == map.Self && !map.HasEstablishedPeer;

    private bool MayFound => identity.RequiredTimeline is null && (identity.Options.Founder ?? map.Self.Number) == map.Self.Number;

    private MemberRecord? PeerAwaitingSeeds => map.Records.FirstOrDefault(r => r != map.Self && r.Candidacy == Candidacy.AwaitsSeeds);

    /// <summary>Records are ordered by number, so the lowest wins a tie.</summary>
    private MemberRecord? Leader => map.Records.Where(r => r.Candidacy > Candidacy.None).MaxBy(r => r.Candidacy);

    /// <summary>Why this node neither joins nor founds a cluster, for the log.</summary>
    public string DescribeWait()
    {
        string rule = identity.Current.Stage switch
        {
            AffiliationStage.Bootstrapping => "it has never received the cluster's data, and no node that has it is reachable",
            _ when Leader is { } leader => $"node {leader.Number} will found the cluster unless an existing one answers",
            AffiliationStage.Restored => "it started from a backup and has not reached its cluster. To take the whole cluster " +
                "back to the backup, set MAREKVS_CLUSTER_RESTORE",
            _ when identity.RequiredTimeline is not null => "it has not reached a node restored under this MAREKVS_CLUSTER_RESTORE",
            _ when !MayFound => "it has not reached a cluster, and MAREKVS_CLUSTER_FOUNDER does not name it",
            _ when PeerAwaitingSeeds is { } peer => $"it has not reached a cluster, and node {peer.Number} still waits for its seeds",
            _ => "it has not reached a cluster, and founds one only after every seed has answered",
        };
        return string.Join("; ", [
            rule,
            .. seeds.Unresolved.Select(seed => $"seed {seed} does not resolve"),
            .. seeds.Silent.Select(seed => $"seed {seed} has not answered"),
        ]);
    }
}
