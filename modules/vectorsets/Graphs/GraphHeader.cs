using Marekvs.Abstractions.Crdt;
using Marekvs.Modules.VectorSets.Records;

namespace Marekvs.Modules.VectorSets.Graphs;

internal enum GraphState : byte
{
    /// <summary>It has to be compared with all elements.</summary>
    Incomplete,

    /// <summary>It is right for every element that is not pending in the change feed.</summary>
    Complete,

    /// <summary>Its rows may be gone.</summary>
    Dropped,
}

/// <summary>Stored as <c>shape | number u64 | nodes i64 | state u8</c>.</summary>
/// <param name="Shape">Of its vectors.</param>
/// <param name="Number">Names the graph's rows, and is never reused.</param>
/// <param name="Nodes">How many it has.</param>
/// <param name="State">Whether it may be searched.</param>
internal sealed record GraphHeader(VectorShape Shape, ulong Number, long Nodes, GraphState State)
{
    public static GraphHeader Read(byte[] row)
    {
        var reader = new RecordReader(row);
        return new GraphHeader(VectorShape.Read(reader.ReadBytes(VectorShape.Bytes)), reader.ReadUInt64(), reader.ReadInt64(), (GraphState)reader.ReadByte());
    }

    public byte[] ToRow()
    {
        var writer = new RecordWriter(capacity: 32);
        writer.WriteBytes(Shape.ToBytes());
        writer.WriteUInt64(Number);
        writer.WriteInt64(Nodes);
        writer.WriteByte((byte)State);
        return writer.ToArray();
    }
}
