using System.Buffers.Binary;
using Marekvs.Abstractions.Crdt;

namespace Marekvs.Abstractions.Records;

/// <summary>An element of an intermediate result of <see cref="Operands"/>.</summary>
internal readonly record struct ScoredElement(ulong Position, double Score, byte[] Name) : ISortItem<ScoredElement>
{
    /// <summary>The array's header, and a slot in a list.</summary>
    private const int OverheadBytes = 64;

    public long Bytes => OverheadBytes + Name.Length;

    /// <summary>The order of <see cref="ScoredCursor.Compare"/>.</summary>
    public static int Compare(ScoredElement left, ScoredElement right) => left.Position != right.Position
        ? left.Position.CompareTo(right.Position)
        : left.Name.AsSpan().SequenceCompareTo(right.Name);

    public static ScoredElement Read(ref RecordReader reader) => new(
        reader.ReadUInt64(),
        BinaryPrimitives.ReadDoubleLittleEndian(reader.ReadBytes(sizeof(double))),
        reader.ReadBytes(reader.ReadLength()).ToArray());

    public void Write(RecordWriter writer)
    {
        writer.WriteUInt64(Position);
        BinaryPrimitives.WriteDoubleLittleEndian(writer.Reserve(sizeof(double)), Score);
        writer.WriteLength(Name.Length);
        writer.WriteBytes(Name);
    }
}
