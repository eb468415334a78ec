using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Crdt;

namespace Marekvs.Modules.Backup.Format;

/// <summary>The reply to <c>SNAPSHOT INFO</c>.</summary>
/// <param name="Cluster">See <see cref="Manifest.Cluster"/>.</param>
/// <param name="Node">The node's ID.</param>
/// <param name="Databases">The number of databases.</param>
/// <param name="Held">The partitions that it can copy; see <see cref="PartitionCodec"/>.</param>
/// <param name="Peers">The other members that may have accepted writes.</param>
internal sealed record NodeFacts(string Cluster, ushort Node, int Databases, byte[] Held, Peer[] Peers);

/// <summary>Another member, with the port for clients like the one that asks.</summary>
internal sealed record Peer(uint Origin, string Host, int Port, bool IsUp, bool IsInRegion);

internal static class PartitionCodec
{
    public static byte[] Write(PartitionSet partitions)
    {
        var bytes = new RecordWriter();
        partitions.Write(bytes);
        return bytes.ToArray();
    }

    public static PartitionSet Read(ReadOnlySpan<byte> bytes)
    {
        var reader = new RecordReader(bytes);
        return PartitionSet.Read(ref reader);
    }
}
