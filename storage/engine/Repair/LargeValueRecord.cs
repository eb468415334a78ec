using Marekvs.Abstractions;
using Marekvs.Abstractions.Crdt;

namespace Marekvs.Storage.Engine;

/// <summary>
/// The forms that stand for the record of a large value in repair chunks, and under <see cref="Tag"/> in the receiver's journal.
/// No cell begins with their first bytes.
/// <code>
/// part        0x10 | ValuePart
/// summary     0x20 | n varint | n x { origin u32 | stamp u64 | length u32 } | the cell, with empty payloads for those dots
/// tombstones  0x30 | the cell without anything live, which says nothing about what it lacks
/// </code>
/// </summary>
internal static class LargeValueRecord
{
    /// <summary>Its tag in the journal.</summary>
    public const byte Tag = 28;

    private const byte Part = 0x10;
    private const byte Summary = 0x20;
    private const byte Tombstones = 0x30;

    public static bool Is(ReadOnlySpan<byte> record) => record is [Part or Summary or Tombstones, ..];

    public static bool IsPart(ReadOnlySpan<byte> record) => record is [Part, ..];

    public static bool IsTombstones(ReadOnlySpan<byte> record) => record is [Tombstones, ..];

    /// <summary>Whether a key's value is sent in these forms.</summary>
    public static bool IsNeeded(KeyspaceData data, in RecordState value) =>
        (value.Cell is not null || data.LargeKeys.IsSentInParts(value.Length, data.Memory.BytesMax)) &&
        value.WithDots(static dot => dot).Values.Any(dot => IsLarge(data, dot));

    /// <summary>Whether a dot of such a value is sent in parts.</summary>
    public static bool HasParts(KeyspaceData data, in CellDot dot) => dot.Paged is not null || IsLarge(data, dot);

    /// <summary>The record of the value in a chunk, in whatever form; empty if there is none.</summary>
    public static ReadOnlySpan<byte> ValueIn(KeyTypeCatalog types, scoped in KeyChunk chunk)
    {
        byte tag = types.Single?.Kind.Tag ?? 0;
        for (KeyChunk.Records records = chunk.Walk(); records.MoveNext() && records.Suffix[0] <= tag;)
        {
            if (records.Suffix[0] == tag)
            {
                return records.Record;
            }
        }

        return default;
    }

    /// <returns>The end of the part.</returns>
    public static int WritePart(RecordWriter writer, in CellDot value, int from)
    {
        writer.WriteByte(Part);
        return ValuePart.Write(value, from, writer);
    }

    /// <param name="writer">Where to.</param>
    /// <param name="cell">The record.</param>
    /// <param name="omitted">The dots whose payloads are left out, and how much of each the reader must have.</param>
    public static void WriteSummary(RecordWriter writer, Cell cell, Dictionary<Dot, int> omitted)
    {
        writer.WriteByte(Summary);
        writer.WriteLength(omitted.Count);
        foreach ((Dot dot, int length) in omitted)
        {
            writer.WriteUInt32(dot.Origin.Value);
            writer.WriteUInt64(dot.Stamp.Value);
            writer.WriteUInt32((uint)length);
        }

        cell.WithDots(dot => omitted.ContainsKey(dot.Dot) ? dot with { Payload = default, Patched = null, Paged = null } : dot).Write(writer);
    }

    public static void WriteTombstones(RecordWriter writer, in RecordState value)
    {
        writer.WriteByte(Tombstones);

        // Without the update, its tombstones would look like the removal of its root.
        bool isUpdate = value.Cell?.Dots.Any(static dot => dot.IsUpdate) == true;
        (isUpdate ? new Cell() : value.Tombstones.ToCell()).Write(writer);
    }

    /// <exception cref="RecordFormatException">It is no valid part.</exception>
    public static ValuePart ReadPart(ReadOnlySpan<byte> record) => ValuePart.Read(record[1..]);

    /// <summary>The cell in a record that is no part.</summary>
    /// <exception cref="RecordFormatException">It is truncated.</exception>
    public static ReadOnlySpan<byte> CellIn(ReadOnlySpan<byte> record) => CellIn(record, out _);

    /// <summary>The same, with the dots that a summary has omitted.</summary>
    public static ReadOnlySpan<byte> CellIn(ReadOnlySpan<byte> record, out Dictionary<Dot, int> omitted)
    {
        omitted = [];
        if (record is not [Summary, ..])
        {
            return IsTombstones(record) ? record[1..] : record;
        }

        var reader = new RecordReader(record[1..]);
        for (int n = reader.ReadLength(); n > 0; n--)
        {
            var origin = new Origin(reader.ReadUInt32());
            var dot = new Dot(new Stamp(reader.ReadUInt64()), origin);
            omitted[dot] = (int)Math.Min(reader.ReadUInt32(), Limits.ValueBytesMax);
        }

        return reader.ReadRest();
    }

    /// <summary>Checks a peer's record, like <see cref="RecordCheck.Delta"/>.</summary>
    /// <returns>The newest stamp in it.</returns>
    /// <exception cref="RecordFormatException">It is invalid.</exception>
    public static Stamp Check(KeyspaceData data, KnownOrigins origins, in KeyChunk chunk, ReadOnlySpan<byte> record)
    {
        RecordFormat.Require(data.ValuePages.CanPage(new CellDot { State = DotState.Live }), "a value cannot be sent in parts");
        RecordFormat.Require(record[0] == Summary || chunk.Count == 1, "a part of a value is not alone in its chunk");
        if (IsPart(record))
        {
            Dot written = ReadPart(record).Dot;
            if (written.Origin != default)
            {
                // The name of a fold has no origin.
                origins.Admit(written.Origin);
            }

            return written.Stamp;
        }

        ReadOnlySpan<byte> cell = CellIn(record, out Dictionary<Dot, int> omitted);
        int stubs = CellCodec.Read(cell).Values.Count(
            dot => omitted.ContainsKey(dot.Dot) && dot is { Length: 0, HasPatches: false } && data.ValuePages.CanPage(dot));
        RecordFormat.Require(stubs == omitted.Count, "a summary does not match its cell");
        return RecordCheck.Delta(data.Types, origins, data.Types.Single!.Kind.Tag, element: default, cell);
    }

    private static bool IsLarge(KeyspaceData data, in CellDot dot) =>
        data.ValuePages.CanPage(dot) && data.LargeKeys.IsSentInParts(dot.Length, data.Memory.BytesMax);
}
