using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Records;
using Marekvs.Abstractions.Services;

namespace Marekvs.Modules.RedisCluster;

/// <summary>Any node serves any key, but only one that keeps a slot knows which keys it has.</summary>
internal static class SlotHolding
{
    /// <summary>Whether this node has a complete copy of a slot.</summary>
    public static bool Holds(this IClusterTopology cluster, int slot) => cluster.Owns(KeyAddress.PartitionOfSlot((ushort)slot));

    /// <summary>The first owner of a slot, if it has one.</summary>
    public static ClusterMember? OwnerOf(this ClusterView view, int slot) =>
        view.Owners.Of(KeyAddress.PartitionOfSlot((ushort)slot)) is [ushort first, ..] ? view.Find(first) : null;

    /// <summary>The answer to a command about all keys of a slot that this node cannot tell.</summary>
    public static Reply Redirect(this ClusterView view, int slot) => view.OwnerOf(slot) is { IsSelf: false } owner
        ? Reply.Error($"MOVED {slot} {owner.Host}:{owner.RespPort}")
        : Reply.Error("TRYAGAIN slots are on their way to this node"u8);
}
