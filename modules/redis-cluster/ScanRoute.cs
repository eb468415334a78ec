using System.Security.Cryptography;
using System.Text;
using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Services;

namespace Marekvs.Modules.RedisCluster;

/// <summary>The way of a scan from node to node under one view: in the order of their lowest slots, each with all the
/// slots that it is the first owner of.</summary>
internal sealed class ScanRoute
{
    public ScanRoute(ClusterView view)
    {
        View = view;
        SlotRange[] ranges = [.. SlotRanges.Of(view)];
        SlotRange[] fromHere = [.. ranges.DistinctBy(range => range.Owner.Origin.Node).SkipWhile(r => !r.Owner.IsSelf)];
        Entrance = fromHere is [var own, ..] ? own.First : 0;
        NextEntrance = fromHere is [_, var next, ..] ? next.First : null;
        Own = new SlotSet(SlotRanges.OfSelf(view));
        string owners = string.Join(' ', ranges.Select(range => $"{range.First}:{range.Owner.Origin.Node}"));
        Fingerprint = Convert.ToHexStringLower(SHA256.HashData(Encoding.ASCII.GetBytes(owners)).AsSpan(0, 6));
    }

    public ClusterView View { get; }

    /// <summary>The same on all nodes that know the same first owners.</summary>
    public string Fingerprint { get; }

    /// <summary>This node's slots.</summary>
    public SlotSet Own { get; }

    /// <summary>A slot that leads clients to this node, if it has any.</summary>
    public int Entrance { get; }

    /// <summary>One that leads to the next node; null when this is the last.</summary>
    public int? NextEntrance { get; }
}
