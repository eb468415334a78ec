using Marekvs.Abstractions.Crdt;

namespace Marekvs.Cluster.Gossip.Wire;

/// <summary>Where writes end in the journals of their nodes: <c>n u16 x { node u16 | position i64 }</c></summary>
internal static class JournalPositions
{
    public static void Write(RecordWriter writer, IReadOnlyList<(ushort Node, long Position)> writes)
    {
        writer.WriteUInt16((ushort)writes.Count);
        foreach ((ushort node, long position) in writes)
        {
            writer.WriteUInt16(node);
            writer.WriteInt64(position);
        }
    }

    public static List<(ushort Node, long Position)> Read(ref RecordReader reader)
    {
        var writes = new List<(ushort, long)>();
        for (int n = reader.ReadUInt16(); n > 0; n--)
        {
            writes.Add((reader.ReadUInt16(), reader.ReadInt64()));
        }

        return writes;
    }
}
