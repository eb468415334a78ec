using System.Globalization;
using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Services;
using Marekvs.Modules.Http;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.WebUtilities;

namespace Marekvs.Host.Tests.Http;

/// <summary>What <c>/caught-up</c> in region eu concludes from the metrics of region us.</summary>
[TestClass]
public sealed class CatchUpCheckTests
{
    private const string Current = "behind_seconds=1 staleness_seconds=2 takeover_lag_seconds=0";

    [TestMethod]
    [DataRow("", Current, 200, """{"ok":true,"reason":"caught up","regions":[{"name":"us","state":"caught-up","lagSeconds":1}]}""")]
    [DataRow("?strict", Current, 200, "\"lagSeconds\":2")]
    [DataRow("?strict&lag=1.5", Current, 503, "\"behind\"")]
    [DataRow("", "", 200, "\"state\":\"unreachable\",\"lagSeconds\":null")]
    [DataRow("?strict=1", "", 503, "a region is unreachable")]
    [DataRow("?strict=false", "behind_seconds=0 takeover_lag_seconds=0", 200, "\"caught-up\"")]
    [DataRow("?strict", "behind_seconds=0", 503, "\"unconfirmed\"")]
    [DataRow("", "behind_seconds=11 takeover_lag_seconds=1", 503, "another region can take the clients")]
    [DataRow("?lag=30", "behind_seconds=11 takeover_lag_seconds=1", 200, "\"caught-up\"")]
    [DataRow("", "behind_seconds=11 takeover_lag_seconds=12", 200, "no other region is better")]
    [DataRow("?lag=3600", "behind_seconds=0 returning=1 takeover_lag_seconds=0", 503, "\"returning\"")]
    [DataRow("", "behind_seconds=0 returning=1", 200, "no other region is better")]
    [DataRow("?strict", "behind_seconds=0 returning=1", 503, "\"returning\"")]
    public void Check_FollowsTheLagAndTheLimit(string query, string metrics, int status, string text)
    {
        (int Status, string Body) result = Parse(query)!.Run(StatusOf(metrics), isReady: true);

        Assert.AreEqual(status, result.Status);
        Assert.Contains(text, result.Body);
    }

    [TestMethod]
    public void UnseenMember_FailsOnlyTheStrictCheck()
    {
        ClusterStatus cluster = StatusOf(Current);
        cluster = cluster with { View = cluster.View with { Unmet = [3] } };

        Assert.AreEqual((200, 503), (Parse("")!.Run(cluster, isReady: true).Status, Parse("?strict")!.Run(cluster, isReady: true).Status));
    }

    [TestMethod]
    [DataRow("?lag=-1")]
    [DataRow("?lag=NaN")]
    [DataRow("?lag=")]
    [DataRow("?lag=1&lag=2")]
    [DataRow("?strict=maybe")]
    [DataRow("?strickt")]
    public void InvalidQuery_IsRefused(string query) => Assert.IsNull(Parse(query));

    private static CatchUpCheck? Parse(string query) => CatchUpCheck.Parse(new QueryCollection(QueryHelpers.ParseQuery(query)));

    private static ClusterStatus StatusOf(string metrics)
    {
        ClusterMember[] members =
        [
            new(new Origin(1, 1), IsSelf: true, MemberState.Active) { Region = "eu" },
            new(new Origin(2, 1), IsSelf: false, MemberState.Active) { Region = "us" },
        ];
        ClusterFigure[] figures =
        [
            new("region_members", "", 1) { Region = "eu" },
            .. $"lag_seconds=0 {metrics}".Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(metric => metric.Split('='))
                .Select(metric => new ClusterFigure($"region_{metric[0]}", "", double.Parse(metric[1], CultureInfo.InvariantCulture)) { Region = "us" }),
        ];
        return new ClusterStatus(true, new ClusterView(1, members, 1, OwnerTable.Empty, OwnerTable.Empty), null, null, 1, 0, figures);
    }
}
