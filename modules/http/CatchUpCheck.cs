using System.Globalization;
using System.Text.Json.Nodes;
using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Services;
using Microsoft.AspNetCore.Http;

namespace Marekvs.Modules.Http;

/// <summary><c>GET /caught-up</c>: whether this node's region has caught up with the others.</summary>
/// <param name="LagSeconds">The lag up to which it has.</param>
/// <param name="IsStrict">Whether every node of every other region has to confirm that.</param>
internal sealed record CatchUpCheck(double LagSeconds, bool IsStrict)
{
    public const string Usage = "expected /caught-up?lag=SECONDS&strict, where both parameters are optional";

    /// <summary>The limit that <c>cluster_caught_up</c> uses too.</summary>
    private const double DefaultLagSeconds = 10;

    private const string CaughtUp = "caught-up";
    private const string Unreachable = "unreachable";

    /// <returns>Null for an invalid query. An unknown parameter is invalid, or a misspelt <c>strict</c> would pass.</returns>
    public static CatchUpCheck? Parse(IQueryCollection query)
    {
        var check = new CatchUpCheck(DefaultLagSeconds, IsStrict: false);
        foreach (string name in query.Keys)
        {
            check = (name, query[name].ToString()) switch
            {
                ("lag", var text) when double.TryParse(text, NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out double lag) &&
                    double.IsFinite(lag) => check with { LagSeconds = lag },
                ("strict", "" or "1" or "true") => check with { IsStrict = true },
                ("strict", "0" or "false") => check,
                _ => null,
            };
            if (check is null)
            {
                break;
            }
        }

        return check;
    }

    /// <returns>The status code and the JSON body.</returns>
    public (int Status, string Body) Run(ClusterStatus cluster, bool isReady)
    {
        Region[] regions = [.. cluster.Regions.Where(figures => ValueOf(figures, "region_lag_seconds") is not null).Select(Classify)];
        bool isBehind = regions.Any(region => region.State is not (CaughtUp or Unreachable));
        bool isAnyUnreachable = regions.Any(region => region.State == Unreachable);
        bool isAnyUnknown = cluster.View.Unmet.Count > 0 || cluster.View.Regions.Count() > regions.Length + 1;
        (bool isOk, string reason) =
            !isReady ? (false, "this node is not ready")
            : IsStrict && isAnyUnreachable ? (false, "a region is unreachable")
            : IsStrict && isAnyUnknown ? (false, "some members have not been seen since this node started")
            : IsStrict && isBehind ? (false, "not confirmed by every node")
            : isBehind && regions.Any(region => region.TakeoverLag <= LagSeconds) ? (false, "behind, and another region can take the clients")
            : isBehind ? (true, "behind, but no other region is better")
            : (true, isAnyUnreachable || isAnyUnknown ? "caught up with the reachable regions" : "caught up");
        var body = new JsonObject
        {
            ["ok"] = isOk,
            ["reason"] = reason,
            ["regions"] = new JsonArray([.. regions.Select(region => new JsonObject
            {
                ["name"] = region.Name,
                ["state"] = region.State,
                ["lagSeconds"] = region.Lag,
            })]),
        };
        return (isOk ? StatusCodes.Status200OK : StatusCodes.Status503ServiceUnavailable, body.ToJsonString() + "\n");
    }

    private static double? ValueOf(IEnumerable<ClusterFigure> figures, string name) => figures.FirstOrDefault(figure => figure.Name == name)?.Value;

    private Region Classify(IGrouping<string, ClusterFigure> figures)
    {
        double? behind = ValueOf(figures, "region_behind_seconds");
        double? lag = IsStrict ? ValueOf(figures, "region_staleness_seconds") : behind;
        bool isReturning = ValueOf(figures, "region_returning") > 0;
        string state = behind is null ? Unreachable
            : isReturning ? "returning"
            : lag is null ? "unconfirmed"
            : lag > LagSeconds ? "behind"
            : CaughtUp;
        return new Region(figures.Key, state, isReturning ? null : lag, ValueOf(figures, "region_takeover_lag_seconds"));
    }

    private sealed record Region(string Name, string State, double? Lag, double? TakeoverLag);
}
