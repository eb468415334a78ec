using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Services;
using Marekvs.Modules.Backup.Format;

namespace Marekvs.Modules.Backup.Node;

/// <summary>What backups and the archive record besides keys.</summary>
internal sealed class NodeView(ISnapshotSource source, IClusterTopology topology, ISharedMaps maps)
{
    /// <summary>The map with the time of the last backup.</summary>
    public const string StatusMap = "backups";

    /// <summary>These describe a cluster's nodes, and not its data.</summary>
    private static readonly string[] ClusterMaps = [StatusMap, "following", "ports"];

    /// <summary>Names this cluster's history; null until it has one.</summary>
    public string? Cluster => topology.IsDistributed ? topology.ReadStatus().Id : $"{source.JournalId:N}";

    public static bool IsUp(ClusterMember member) => member is { State: MemberState.Active or MemberState.Leaving, IsCompatible: true };

    public static bool IsRestored(string map) => map != MapCodec.Swaps && !ClusterMaps.Contains(map);

    /// <summary>The entries of a map are another object after each change.</summary>
    public (string Name, IReadOnlyDictionary<byte[], byte[]> Entries)[] ReadMaps() =>
        [.. source.SharedMaps.Except(ClusterMaps).Order(StringComparer.Ordinal).Select(name => (name, maps.Open(name).Entries))];
}
