using System.Buffers.Binary;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;
using static Marekvs.Storage.Engine.ElementBundle;

namespace Marekvs.Storage.Engine;

/// <summary>Encodes an <see cref="ElementBundle"/>.</summary>
internal sealed class BundleWriter
{
    private const int RowsMax = Limits.BundledRecordsMax;
    private const ulong NoSource = ulong.MaxValue;

    [ThreadStatic]
    private static BundleWriter? _ofThread;

    private readonly RecordWriter _bundle = new();
    private readonly RecordWriter _names = new();
    private readonly RecordWriter _payloads = new();
    private readonly RecordWriter _entry = new(64);
    private readonly byte[] _page = new byte[BlockSlabs.BlockBytesMax];
    private readonly Row[] _rows = new Row[RowsMax];
    private readonly ulong[] _numbers = new ulong[Columns * RowsMax];
    private readonly int[] _nameBounds = new int[RowsMax + 1];
    private readonly int[] _payloadBounds = new int[RowsMax + 1];
    private Dot _newest;

    /// <summary>Encodes elements for which <see cref="ElementTree.CanEncode"/> holds, however many bytes that takes.</summary>
    /// <returns>The bundle, valid until the thread encodes or opens another.</returns>
    public static ReadOnlySpan<byte> Encode(KeyTypeCatalog types, ElementTree elements)
    {
        Invariant.That(elements.CanEncode, "a bundle holds few and simple elements");
        if (elements.ViewedBundle is { IsEmpty: false } unchanged)
        {
            return unchanged;
        }

        BundleWriter writer = _ofThread ??= new BundleWriter();
        Span<Row> rows = writer._rows.AsSpan(0, elements.Count);
        writer.Collect(elements, rows);
        writer.Write(types, rows);
        rows.Clear();
        elements.NoteBundleBytes(writer._bundle.Length);
        return writer._bundle.Written;
    }

    /// <returns>The row of a suffix, or -1.</returns>
    private static int Search(ReadOnlySpan<Row> rows, ReadOnlySpan<byte> suffix)
    {
        ulong prefix = PackedElements.PrefixOf(suffix);
        for ((int low, int high) = (0, rows.Length - 1); low <= high;)
        {
            int middle = (low + high) >>> 1;
            int order = prefix == rows[middle].Prefix ? suffix.SequenceCompareTo(rows[middle].Suffix) : prefix < rows[middle].Prefix ? -1 : 1;
            if (order == 0)
            {
                return middle;
            }

            (low, high) = order < 0 ? (low, middle - 1) : (middle + 1, high);
        }

        return -1;
    }

    private static Form FormOf(ReadOnlySpan<byte> name, Dot dot)
    {
        if (name.Length < DotInNameAt + DotBytes)
        {
            return Form.Value;
        }

        ulong stamp = BinaryPrimitives.ReadUInt64BigEndian(name[DotInNameAt..]) ^ dot.Stamp.Value;
        uint origin = BinaryPrimitives.ReadUInt32BigEndian(name[(DotInNameAt + sizeof(ulong))..]) ^ dot.Origin.Value;
        return (stamp, origin) switch
        {
            (0, 0) => Form.DotInName,
            (ulong.MaxValue, uint.MaxValue) => Form.InvertedDotInName,
            _ => Form.Value,
        };
    }

    /// <returns>The latest timestamp of the element, with its origin.</returns>
    private static Dot Collect(byte[] block, int place, ref Row row)
    {
        var element = new PackedElements.Element(block, place);
        (row.Block, row.Place) = (block, place);
        (row.Dot, row.Inserted, row.Total, row.IsCounter) = (element.Dot, element.Inserted, element.Total, element.IsCounter);
        (row.Tag, row.PayloadLength, row.End) = (element.Suffix[0], element.Payload.Length, PackedElements.Next(block, place));
        row.Prefix = PackedElements.PrefixOf(element.Suffix);
        return new Dot(Stamp.Max(row.Dot.Stamp, row.Inserted), row.Dot.Origin);
    }

    private void Collect(ElementTree elements, Span<Row> rows)
    {
        _newest = default;
        elements.Rows.Page.CopyTo(_page);
        ElementTree.Position at = elements.First();
        foreach (ref Row row in rows)
        {
            if (Collect(at.Leaf?.Block ?? _page, at.Place, ref row) is var latest && latest.Stamp > _newest.Stamp)
            {
                _newest = latest;
            }

            at = at.Next();
        }
    }

    private void WriteHeader()
    {
        _bundle.Clear();
        _bundle.WriteUInt64(_newest.Stamp.Value);
        _bundle.WriteUInt32(_newest.Origin.Value);
    }

    /// <returns>Where its parts are to be written.</returns>
    private int BeginSection(byte tag, int rows)
    {
        _bundle.WriteByte(tag);
        _bundle.WriteLength(rows);
        _bundle.WriteUInt16(0);
        return _bundle.Length - sizeof(ushort);
    }

    private void Write(KeyTypeCatalog types, ReadOnlySpan<Row> rows)
    {
        WriteHeader();
        for (int first = 0, end = 0; first < rows.Length; first = end)
        {
            byte tag = rows[first].Tag;
            while (end < rows.Length && rows[end].Tag == tag)
            {
                end++;
            }

            int partsAt = BeginSection(tag, end - first);
            ReadOnlySpan<Row> section = rows[first..end];
            int parts = (types.IsDerived(tag) ? TryWriteIndex(types, rows, section) : null) ?? WriteElements(types.KindOf(tag), section);
            BinaryPrimitives.WriteUInt16LittleEndian(_bundle.At(partsAt, sizeof(ushort)), (ushort)parts);
        }
    }

    /// <summary>Splits rows into their numbers, names and payloads.</summary>
    /// <returns>The flags that their section needs.</returns>
    private int Describe(RecordKind? kind, ReadOnlySpan<Row> rows)
    {
        (int count, int parts) = (rows.Length, kind?.Order == ElementOrder.ByHash ? Hashed : 0);
        Span<ulong> numbers = _numbers;
        _names.Clear();
        _payloads.Clear();
        for (int i = 0; i < count; i++)
        {
            ref readonly Row row = ref rows[i];
            ReadOnlySpan<byte> name = ElementSuffix.NameIn(kind, row.Suffix);
            Form form = row.IsCounter ? Form.Counter : FormOf(name, row.Dot);
            if (form >= Form.DotInName)
            {
                _names.WriteBytes(name[..DotInNameAt]);
                name = name[(DotInNameAt + DotBytes)..];
            }

            _names.WriteBytes(name);
            _payloads.WriteBytes(row.Payload);
            (_nameBounds[i + 1], _payloadBounds[i + 1]) = (_names.Length, _payloads.Length);
            parts |= row.Inserted != row.Dot.Stamp ? Ordered : 0;
            uint origin = row.Dot.Origin.Value ^ _newest.Origin.Value;
            Span<ulong> own = numbers[i..];
            own[count * (int)Column.Age] = (ulong)(_newest.Stamp.UnixMilliseconds - row.Dot.Stamp.UnixMilliseconds);
            own[count * (int)Column.Logical] = (ushort)row.Dot.Stamp.Value;
            own[count * (int)Column.InsertedAge] = (ulong)(_newest.Stamp.UnixMilliseconds - row.Inserted.UnixMilliseconds);
            own[count * (int)Column.InsertedLogical] = (ushort)row.Inserted.Value;
            own[count * (int)Column.OriginHigh] = origin >> 16;
            own[count * (int)Column.OriginLow] = (ushort)origin;
            own[count * (int)Column.Form] = (ulong)form;
            own[count * (int)Column.Total] = Varints.ZigZag(row.Total);
        }

        return parts;
    }

    /// <returns>The parts of the section.</returns>
    private int WriteElements(RecordKind? kind, ReadOnlySpan<Row> rows)
    {
        (int count, int parts) = (rows.Length, Describe(kind, rows));
        Span<ulong> numbers = _numbers;
        for (int column = 0; column < (int)Column.Source; column++)
        {
            bool isUsed = (parts & Ordered) != 0 || (Column)column is not (Column.InsertedAge or Column.InsertedLogical);
            parts |= isUsed && BundleColumn.TryWrite(numbers.Slice(count * column, count), _bundle) ? 1 << column : 0;
        }

        parts |= BundleStrings.Write(_names.Written, _nameBounds, numbers[..count], _bundle) << NamesShift;
        return parts | (BundleStrings.Write(_payloads.Written, _payloadBounds, numbers[..count], _bundle) << PayloadsShift);
    }

    /// <returns>The parts of the section; null if some entry cannot be derived from an element.</returns>
    private int? TryWriteIndex(KeyTypeCatalog types, ReadOnlySpan<Row> all, ReadOnlySpan<Row> entries)
    {
        Span<ulong> sources = _numbers.AsSpan(0, entries.Length);
        sources.Fill(NoSource);
        for (int i = 0; i < all.Length; i++)
        {
            if (TryDerive(types, all[i], entries[0].Tag) && Search(entries, _entry.Written) is >= 0 and int found)
            {
                sources[found] = (ulong)i;
            }
        }

        return TryWriteSources(sources);
    }

    /// <summary>Writes the suffix of an element's entry in an index, if it has one there.</summary>
    private bool TryDerive(KeyTypeCatalog types, in Row row, byte indexTag)
    {
        if (types.KindOf(row.Tag) is not { Index: { } index } kind || index.Kind.Tag != indexTag)
        {
            return false;
        }

        _entry.Clear();
        _entry.WriteByte(indexTag);
        index.WriteEntry(ElementSuffix.NameIn(kind, row.Suffix), PackedElements.ValueOf(row.Payload, row.Dot, row.IsCounter, row.Total), _entry);
        return true;
    }

    private int? TryWriteSources(Span<ulong> sources) =>
        sources.Contains(NoSource) ? null : Derived | (BundleColumn.TryWrite(sources, _bundle) ? 1 << (int)Column.Source : 0);

    /// <summary>An element in a block of <see cref="PackedElements"/>, and its decoded numbers.</summary>
    private struct Row
    {
        public byte[] Block;
        public int Place;
        public int End;
        public int PayloadLength;
        public ulong Prefix;
        public byte Tag;
        public bool IsCounter;
        public Dot Dot;
        public Stamp Inserted;
        public long Total;

        public readonly ReadOnlySpan<byte> Suffix => PackedElements.SuffixAt(Block, Place);

        public readonly ReadOnlySpan<byte> Payload => Block.AsSpan(End - PayloadLength, PayloadLength);
    }
}
