using System.Text.Json.Nodes;
using Marekvs.Abstractions.Services;
using Marekvs.Modules.RedisCluster.Tool;

namespace Marekvs.Host.Tests.Cluster;

/// <summary>What <c>marekvs cluster status</c> concludes from the INFO of three nodes. Blanks separate fields, and ~ stands for a blank.</summary>
[TestClass]
public sealed class ClusterStatusTests
{
    private const string Healthy =
        "cluster_id:a cluster_protocol:14 marekvs_version:1 replicas:3 effective_rf_min:3 underreplicated_partitions:0 server_time_usec:1000000000000 " +
        "member1:state=active,self=1 member2:state=active,peer_connected=1,peer_clock_ahead_seconds=0.1 " +
        "member3:state=active,peer_connected=1,peer_clock_ahead_seconds=0";

    [TestMethod]
    [DataRow("", "", 0, "", "Last backup: unknown")]
    [DataRow("member3:state=down,peer_silence_seconds=600", null, 2, "node_down",
        "Node 3 is unreachable from here since 1970-01-12 13:36:40Z (10 min). It has stopped, or is cut off and may still be serving.")]
    [DataRow("member3:state=down,region=us absent3:seconds=600", null, 2, "region_unreachable",
        "Region us (node 3) is unreachable from here since 1970-01-12 13:36:40Z (10 min). It may still be serving clients.")]
    [DataRow("member3:state=down,region=us", "region0:name=default,members_connected=0,lag_seconds=45", 3, "region_unreachable",
        "It is still running: this tool reached node 3.")]
    [DataRow("member2:state=active,region=us member3:state=down,region=us", null, 2, "node_down", "remove 3 --dry-run")]
    [DataRow("member3:state=down absent3:seconds=600 cluster_retained_tombstones:12", null, 2, "node_down",
        "Retained:    up to 12 tombstones per node, for node 3 (absent for 10 min)")]
    [DataRow("absent4:seconds=600", "", 0, "node_left", "marekvs cluster remove 4")]
    [DataRow("member3:state=down", "", 3, "node_isolated", "Node 3 is running")]
    [DataRow("cluster_protocol_conflict:1", "", 3, "protocol_mismatch", "The log of node 1 has the address")]
    [DataRow("member3:state=down", "cluster_protocol:15", 3, "protocol_mismatch", "Stop all nodes, upgrade them")]
    [DataRow("", null, 2, "node_not_checked", "could not be checked (WRONGPASS)")]
    [DataRow("member3:state=down", "cluster_id:b marekvs_version:2", 3, "id_mismatch", "Node 3 has cluster ID b")]
    [DataRow("member3:state=joining", "cluster_refusal:LOADING:~41~%~done,~waiting~for~x", 2, "node_joining", "joining: 41 % done, waiting for x.")]
    [DataRow("member3:state=leaving", "", 2, "node_leaving", "Node 3 is draining")]
    [DataRow("member3:state=active,compatible=0", "", 2, "node_incompatible", "same version and modules")]
    [DataRow("", "cluster_write_refusal:CLUSTERDOWN", 3, "node_refusing", "Node 3 refuses clients")]
    [DataRow("", "aof_last_write_status:err", 3, "journal_failed", "Check its disk")]
    [DataRow("", "cluster_gossip_refused_other_id_total:4", 0, "other_cluster_seen", "another cluster ID")]
    [DataRow("cluster_partitions_out_of_reach:7 underreplicated_partitions:7 cluster_partitions_rebalancing:7", "", 3, "no_replica", "7 partitions have no")]
    [DataRow("underreplicated_partitions:9", "", 2, "too_few_replicas", "Wait while")]
    [DataRow("underreplicated_partitions:9 replicas:4", "", 2, "too_few_replicas", "Run at least 4 nodes")]
    [DataRow("", "cluster_partitions_rebalancing:1024", 2, "rebalancing", "75% are in place")]
    [DataRow("member3:state=active,peer_connected=0", "", 2, "not_connected", "Node 3 has no replication connection with node 1")]
    [DataRow("member3:state=active,peer_connected=1,peer_lag_bytes=20971520", "", 2, "lag", "Node 3 is 20 MiB behind")]
    [DataRow("region0:name=us,lag_seconds=45", "", 2, "region_lag", "Region us is 45 s behind")]
    [DataRow("member3:state=active,peer_clock_ahead_seconds=4", "", 2, "clock_skew", "node 3 is 4 s ahead")]
    [DataRow("member2:state=active,peer_clock_ahead_seconds=4 member3:state=active,peer_clock_ahead_seconds=4", "", 2, "clock_skew", "node 1 is 4 s behind")]
    [DataRow("", "marekvs_version:2", 0, "mixed_versions", "1 on nodes 1, 2; 2 on node 3")]
    [DataRow("acl_fingerprint:x", "acl_fingerprint:y cluster_users_drift:app,\e[2J", 2, "users_drift", "app, ?[2J")]
    [DataRow("", "cluster_settings_drift:maxmemory cluster_users_drift:", 2, "settings_drift", "CLUSTER CONFIG SET")]
    [DataRow("acl_fingerprint:x", "acl_fingerprint:y", 2, "users_differ", "between node 1 and node 3")]
    [DataRow("config_fingerprint:x", "config_fingerprint:y", 0, "settings_differ", "between node 1 and node 3")]
    [DataRow("last_cluster_backup_time:0 archive_status:off", "", 0, "no_backup", "Last backup: never")]
    [DataRow("last_cluster_backup_time:992800", "", 0, "", "Last backup: 2 h ago")]
    [DataRow("last_cluster_backup_time:700000", "", 2, "old_backup", "is 3 days old")]
    [DataRow("archive_status:ok", "archive_status:failing archive_lag_seconds:300", 2, "archive_failing", "failing, 5 min behind")]
    public void Status_NamesTheProblem_AndSetsTheExitCode(string first, string? third, int exitCode, string code, string text)
    {
        ToolResult result = StatusReport.Create(SnapshotOf(first, "", third), TimeSpan.FromHours(26));

        Assert.AreEqual(code, string.Join(' ', JsonNode.Parse(result.Format(asJson: true))!["findings"]!.AsArray().Select(finding => finding!["code"])));
        Assert.Contains(text, result.Format(asJson: false));
        Assert.AreEqual(exitCode, (int)result.Code);
    }

    [TestMethod]
    [DataRow(0, true)]
    [DataRow(1, false)]
    public void UnseenMember_IsNotSuggestedForRemoval_DuringAProtocolConflict(int conflict, bool suggestsRemoval)
    {
        InfoFields entry = InfoOf($"cluster_protocol_conflict:{conflict}");
        var self = new ClusterNode(1, entry.Lines("member").First().Fields, new ServerAddress("node", 1), entry);
        var cluster = new ClusterSnapshot(entry, [self, new ClusterNode(4, Seen: null, Address: null)]);

        string report = StatusReport.Create(cluster, TimeSpan.Zero).Format(asJson: false);

        Assert.AreEqual(suggestsRemoval, report.Contains("marekvs cluster remove 4", StringComparison.Ordinal));
    }

    [TestMethod]
    public void SilentRegion_IsNeitherBehind_NorSuggestedForRemoval()
    {
        ClusterSnapshot cluster = SnapshotOf(
            "member2:state=down,region=us member3:state=down,region=us region1:name=us,members_connected=0,lag_seconds=38", null, null);

        string report = StatusReport.Create(cluster, TimeSpan.Zero).Format(asJson: false);

        Assert.Contains("Region us (nodes 2, 3) is unreachable from here", report);
        Assert.DoesNotMatchRegex("(?i)behind|remov|replac|down", report);
    }

    [TestMethod]
    [DataRow("", "absent3:replicated_through=60.9", "node 3 accepted after 1970-01-01 00:01:00Z is lost", "No partition loses")]
    [DataRow("cluster_partitions_at_risk:7", "", "node 3 accepted after 1970-01-01 00:02:00Z is lost", "7 partitions are on no serving")]
    [DataRow("", "absent3:replicated_through=0", "Every write that only node 3 has is lost", "moves its data to removed-")]
    public void Removal_NamesTheEarliestTime_AndTheLastReplicas(string first, string second, string writes, string rest)
    {
        ClusterSnapshot cluster = SnapshotOf($"member3:state=down absent3:replicated_through=120 {first}", second, null);

        string loss = string.Join('\n', new RemovalLoss(cluster, [3]).Describe());

        Assert.Contains(writes, loss);
        Assert.Contains(rest, loss);
    }

    private static ClusterSnapshot SnapshotOf(string first, string? second, string? third)
    {
        InfoFields entry = InfoOf(first);
        InfoFields?[] reports = [entry, second is null ? null : InfoOf(second), third is null ? null : InfoOf(third)];
        return new ClusterSnapshot(entry, [.. entry.Lines("member").Select(member => new ClusterNode(
            member.Number, member.Fields, new ServerAddress("node", member.Number), reports[member.Number - 1], "WRONGPASS"))]);
    }

    private static InfoFields InfoOf(string changes) =>
        InfoFields.Parse($"{Healthy} {changes}".Replace(" ", "\r\n", StringComparison.Ordinal).Replace('~', ' '));
}
