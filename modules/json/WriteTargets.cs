using Marekvs.Abstractions;
using Marekvs.Modules.Json.Documents;

namespace Marekvs.Modules.Json;

/// <summary>Chooses the matches that a write applies to.</summary>
internal static class WriteTargets
{
    /// <summary>Each location once.</summary>
    public static List<JsonNode> Distinct(List<JsonNode> matches) =>
        matches.Count < 2 ? matches : [.. matches.DistinctBy(static node => node.Prefix, BytesComparer.Instance)];

    /// <summary>Each location once, without those inside another one. For writes that replace or remove what a value contains.</summary>
    public static List<JsonNode> Outermost(List<JsonNode> matches)
    {
        if (matches.Count < 2)
        {
            return matches;
        }

        var all = new HashSet<byte[]>(matches.Select(static node => node.Prefix), BytesComparer.Instance);
        bool isInside(JsonNode node) => node.Parent is { } parent && (all.Contains(parent.Prefix) || isInside(parent));
        return Distinct(matches).FindAll(node => !isInside(node));
    }
}
