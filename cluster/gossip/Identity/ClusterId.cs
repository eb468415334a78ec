using System.Globalization;
using System.IO.Hashing;
using System.Text;

namespace Marekvs.Cluster.Gossip.Identity;

/// <summary>The identity of a cluster. Nodes with different IDs exchange neither members nor data.</summary>
/// <param name="Lineage">Drawn when the cluster is founded, and kept by restores.</param>
/// <param name="Timeline">0 until the cluster is restored from backups; each restore starts another timeline.</param>
internal readonly record struct ClusterId(ulong Lineage, ulong Timeline)
{
    /// <summary>Both parts travel in gossip counters, which have 62 bits.</summary>
    private const ulong PartMax = (1UL << 62) - 1;

    /// <summary>The ID of a cluster that was founded before there were IDs. Every node derives it by itself,
    /// so that the upgraded nodes form one cluster again.</summary>
    public static ClusterId Legacy(string clusterName) => new(PartOf(clusterName), 0);

    /// <summary>A lineage or timeline, never 0, from random bits.</summary>
    public static ulong PartOf(ulong bits) => Math.Max(1, bits & PartMax);

    /// <summary>A lineage or timeline that is the same on all nodes that are given the text.</summary>
    public static ulong PartOf(string text) => PartOf(XxHash3.HashToUInt64(Encoding.UTF8.GetBytes(text)));

    public static ClusterId? Parse(string text) =>
        text.Split('-') is [string first, string second] && ParsePart(first) is ulong lineage && ParsePart(second) is ulong timeline
            ? new ClusterId(lineage, timeline)
            : null;

    public override string ToString() => string.Create(CultureInfo.InvariantCulture, $"{Lineage:x16}-{Timeline:x16}");

    private static ulong? ParsePart(string text) =>
        text.Length == 16 && ulong.TryParse(text, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out ulong part) &&
        part <= PartMax
            ? part
            : null;
}
