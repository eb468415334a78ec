using System.Globalization;
using System.Runtime.InteropServices;
using System.Text.Json;
using System.Text.Json.Nodes;
using Marekvs.Abstractions.Cluster;
using Marekvs.Host.Settings;

namespace Marekvs.Host.Builtins;

/// <summary>What <c>GET /status</c> answers. Names stay as they are; further ones may come.</summary>
internal static class StatusDocument
{
    private static readonly JsonSerializerOptions Indented = new() { WriteIndented = true };

    public static string Write(ServerContext server)
    {
        NodeStatus status = NodeStatus.Read(server);
        ClusterView view = status.Cluster.View;
        JsonObject document = new()
        {
            ["node"] = new JsonObject
            {
                ["id"] = server.Settings.Get(SettingTable.NodeId),
                ["role"] = status.Cluster.IsDistributed ? "member" : "alone",
                ["state"] = server.Lifetime.IsStopping ? "stopping"
                    : server.Lifetime.IsDraining ? "draining"
                    : LoadingInfo.IsLoading(server) ? "loading"
                    : "serving",
                ["refusal"] = status.Cluster.Refusal,
                ["writeRefusal"] = status.Cluster.WriteRefusal,
                ["runId"] = server.RunId,
                ["uptimeSeconds"] = (long)server.Uptime.TotalSeconds,
            },
            ["versions"] = new JsonObject
            {
                ["marekvs"] = NodeVersion.Marekvs,
                ["redis"] = ConnectionAccess.RedisVersion,
                ["runtime"] = RuntimeInformation.FrameworkDescription,
                ["storage"] = server.Settings.Storage.Name,
                ["cluster"] = server.Settings.Cluster.Name,
            },
            ["cluster"] = new JsonObject
            {
                ["id"] = status.Cluster.Id,
                ["replicas"] = view.Replicas,
                ["members"] = new JsonArray([.. view.Members.Select(member => Describe(member, status.Cluster))]),
                ["regions"] = new JsonArray([.. status.Cluster.Regions.Select(Describe)]),
            },
        };
        foreach ((StatusFact fact, double value) in status.Values)
        {
            string[] path = fact.Path.Split('.');
            if (document[path[0]] is not JsonObject group)
            {
                document[path[0]] = group = new JsonObject();
            }

            group[path[1]] = Number(value);
        }

        document["following"] = ReplicaReport.Describe(server.Replica);
        document["drain"] = new JsonObject
        {
            ["handover"] = server.Drain.Handover,
            ["checkpoint"] = server.Drain.Checkpoint,
            ["confirmed"] = server.Drain.IsConfirmed,
        };
        document["errors"] = new JsonArray([.. server.Errors.All.Select(Describe)]);
        return document.ToJsonString(Indented) + "\n";
    }

    private static JsonObject Describe(RecentError error) =>
        new() { ["at"] = error.At, ["level"] = error.Level, ["source"] = error.Source, ["message"] = error.Message };

    /// <summary>A member, with what is counted of it: <c>peer_lag_bytes</c> is its <c>lagBytes</c>.</summary>
    private static JsonObject Describe(ClusterMember member, ClusterStatus cluster)
    {
        JsonObject described = new()
        {
            ["node"] = member.Origin.Node,
            ["id"] = member.Id,
            ["self"] = member.IsSelf,
            ["state"] = member.State.ToString().ToLowerInvariant(),
            ["compatible"] = member.IsCompatible,
            ["address"] = string.Create(CultureInfo.InvariantCulture, $"{member.Host}:{member.RespPort}"),
            ["zone"] = member.Zone,
            ["region"] = member.Region,
        };
        return WithFigures(described, cluster.Figures.Where(figure => figure.Peer == member.Origin.Node));
    }

    private static JsonObject Describe(IGrouping<string, ClusterFigure> region) => WithFigures(new() { ["name"] = region.Key }, region);

    private static JsonObject WithFigures(JsonObject described, IEnumerable<ClusterFigure> figures)
    {
        foreach (ClusterFigure figure in figures)
        {
            described[NameOf(figure)] = Number(figure.Value);
        }

        return described;
    }

    private static string NameOf(ClusterFigure figure)
    {
        string[] words = [.. figure.Name.Split('_').Where(word => word is not ("peer" or "region" or "total"))];
        return words[0] + string.Concat(words.Skip(1).Select(word => char.ToUpperInvariant(word[0]) + word[1..]));
    }

    private static JsonValue Number(double value) =>
        value == Math.Truncate(value) ? JsonValue.Create((long)value) : JsonValue.Create(Math.Round(value, 3));
}
