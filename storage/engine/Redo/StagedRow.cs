using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;

namespace Marekvs.Storage.Engine.Redo;

/// <summary>An element or index entry, as a <see cref="StagedKey"/> has left it.</summary>
/// <param name="IsBelow">Whether the layer below has one of that name.</param>
/// <param name="Record">Null if it is removed.</param>
internal readonly record struct StagedRow(bool IsBelow, StagedRecord? Record)
{
    /// <summary>What it adds to the count and the ranks of the layer below.</summary>
    public int Weight => (Record is null ? 0 : 1) - (IsBelow ? 1 : 0);

    /// <summary>The <see cref="Weight"/> of an encoded row.</summary>
    public static int WeightOf(ReadOnlySpan<byte> bytes) => (bytes.Length > 1 ? 1 : 0) - bytes[0];

    public static StagedRow Decode(ReadOnlyMemory<byte> bytes)
    {
        var reader = new RecordReader(bytes.Span);
        bool isBelow = reader.ReadByte() != 0;
        if (reader.Remaining == 0)
        {
            return new StagedRow(isBelow, Record: null);
        }

        (long created, long deadline) = ((long)reader.ReadVarint(), Cell.NoDeadline - (long)reader.ReadVarint());
        var dot = new Dot(new Stamp((ulong)reader.ReadVarint()), new Origin((uint)reader.ReadVarint()));
        (CounterSum? counter, CounterSum? added, var state) = (ReadSum(ref reader), ReadSum(ref reader), (DotState)reader.ReadByte());
        int length = reader.ReadLength();
        ReadOnlyMemory<byte> rest = bytes[reader.Position..];
        return new StagedRow(isBelow, new StagedRecord(rest[length..], counter, deadline, dot, created, added, state, Amendment: rest[..length]));
    }

    public void Encode(RecordWriter writer)
    {
        writer.Clear();
        writer.WriteByte(IsBelow ? (byte)1 : (byte)0);
        if (Record is not { } record)
        {
            return;
        }

        writer.WriteVarint((ulong)record.Created);
        writer.WriteVarint((ulong)(Cell.NoDeadline - record.Deadline));
        writer.WriteVarint(record.Dot.Stamp.Value);
        writer.WriteVarint(record.Dot.Origin.Value);
        WriteSum(writer, record.Counter);
        WriteSum(writer, record.Added);
        writer.WriteByte((byte)record.State);
        writer.WriteLength(record.Amendment.Length);
        writer.WriteBytes(record.Amendment.Span);
        writer.WriteBytes(record.Payload.Span);
    }

    private static CounterSum? ReadSum(ref RecordReader reader) => reader.ReadByte() == 0 ? null : CounterSum.Read(ref reader);

    private static void WriteSum(RecordWriter writer, CounterSum? sum)
    {
        writer.WriteByte(sum is null ? (byte)0 : (byte)1);
        sum?.Write(writer);
    }
}

/// <summary>An <see cref="ElementValue"/> that can be kept.</summary>
/// <param name="Payload">The visible payload.</param>
/// <param name="Counter">The sum of its increments, if it has any.</param>
/// <param name="Deadline">Its own deadline.</param>
/// <param name="Dot">The visible write.</param>
/// <param name="Created">Its place among the elements that the transaction has created; 0 if the layer below has created it.</param>
/// <param name="Added">The sum of the transaction's increments; null if the whole record has to be written.</param>
/// <param name="State">How the transaction's write merges with concurrent ones.</param>
/// <param name="Amendment">The last amendment of a live element, if that is written instead of the payload.</param>
internal readonly record struct StagedRecord(
    ReadOnlyMemory<byte> Payload, CounterSum? Counter, long Deadline, Dot Dot, long Created = 0, CounterSum? Added = null, DotState State = DotState.Live,
    ReadOnlyMemory<byte> Amendment = default)
{
    public static StagedRecord Empty { get; } = new(default, Counter: null, Cell.NoDeadline, default);

    public ElementValue Value => new(Payload.Span, Counter is not null, Counter ?? default, Deadline, Dot);
}
