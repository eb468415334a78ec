using System.Globalization;
using System.Runtime.InteropServices;
using System.Text.Json;
using System.Text.Json.Nodes;
using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Hosting;
using Marekvs.Abstractions.Services;

namespace Marekvs.Modules.Http;

/// <summary>What <c>GET /status</c> answers. Names stay as they are; further ones may come.</summary>
internal sealed class StatusDocument(
    INodeSettings settings, INodeState node, INodeDrain drain, INodeStatistics statistics, IClusterTopology topology, ILoadedExtensions extensions,
    RecentErrors errors)
{
    private static readonly JsonSerializerOptions Indented = new() { WriteIndented = true };

    public string Write()
    {
        ClusterStatus cluster = topology.ReadStatus();
        ClusterView view = cluster.View;
        JsonObject document = new()
        {
            ["protocol"] = PeerProtocol.Number,
            ["node"] = new JsonObject
            {
                ["id"] = settings.Read<int>("node.id"),
                ["role"] = cluster.IsDistributed ? "member" : "alone",
                ["state"] = node.IsStopping ? "stopping"
                    : node.IsDraining ? "draining"
                    : node.IsLoading ? "loading"
                    : "serving",
                ["open"] = node.IsOpen,
                ["refusal"] = cluster.Refusal,
                ["writeRefusal"] = cluster.WriteRefusal,
                ["runId"] = node.RunId,
                ["uptimeSeconds"] = (long)node.Uptime.TotalSeconds,
            },
            ["versions"] = new JsonObject
            {
                ["marekvs"] = node.Version,
                ["redis"] = node.RedisVersion,
                ["runtime"] = RuntimeInformation.FrameworkDescription,
                ["storage"] = settings.Read<string>("storage.provider"),
                ["cluster"] = settings.Read<string>("cluster.provider"),
            },
            ["cluster"] = new JsonObject
            {
                ["id"] = cluster.Id,
                ["replicas"] = view.Replicas,
                ["members"] = new JsonArray([.. view.Members.Select(member => Describe(member, cluster))]),
                ["absent"] = new JsonArray([.. cluster.Figures.Where(figure => figure.Name == "peer_absent_seconds")
                    .Select(figure => (JsonNode)figure.Peer!.Value)]),
                ["regions"] = new JsonArray([.. cluster.Regions.Select(Describe)]),
            },
        };
        foreach (NodeStatistic fact in statistics.ReadAll())
        {
            string[] path = fact.Path.Split('.');
            if (document[path[0]] is not JsonObject group)
            {
                document[path[0]] = group = new JsonObject();
            }

            group[path[1]] = Number(fact.Value);
        }

        foreach (IStatusSection section in extensions.OfType<IStatusSection>())
        {
            document.TryAdd(section.Member, section.ReadStatus());
        }

        document["drain"] = new JsonObject
        {
            ["handover"] = drain.Handover,
            ["checkpoint"] = drain.Checkpoint,
            ["confirmed"] = drain.IsConfirmed,
        };
        document["errors"] = new JsonArray([.. errors.All.Select(Describe)]);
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
