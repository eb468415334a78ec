using System.Buffers.Binary;
using System.Runtime.CompilerServices;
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
        if (!elements.IsPacked)
        {
            // Leaves must not be kept alive.
            rows.Clear();
        }

        elements.NoteBundleBytes(writer._bundle.Length);
        return writer._bundle.Written;
    }

    /// <returns>The row of a suffix, or a negative number.</returns>
    [MethodImpl(MethodImplOptions.NoInlining)]
    private static int Search(ReadOnlySpan<Row> rows, ReadOnlySpan<ulong> prefixes, ReadOnlySpan<byte> suffix)
    {
        // Without branches, which the processor could not predict: the last row whose prefix is not greater.
        (ulong prefix, int last) = (PackedElements.PrefixOf(suffix), 0);
        for (int left = prefixes.Length; left > 1; left -= left >> 1)
        {
            last += (left >> 1) & -(prefixes[last + (left >> 1)] <= prefix ? 1 : 0);
        }

        return suffix.SequenceEqual(rows[last].Suffix) ? last : rows[..last].BinarySearch(new Sought(suffix));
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

    [MethodImpl(MethodImplOptions.NoInlining)]
    private void Collect(byte[] block, int place, ref Row row)
    {
        var element = new PackedElements.Element(block, place);
        if (row.Block != block)
        {
            row.Block = block;
        }

        row.Place = place;
        (row.Dot, row.Inserted, row.Total, row.IsCounter) = (element.Dot, element.Inserted, element.Total, element.IsCounter);
        (row.Tag, row.PayloadLength, row.End) = (element.Suffix[0], element.Payload.Length, PackedElements.Next(block, place));
        if (Stamp.Max(element.Dot.Stamp, element.Inserted) is var latest && latest > _newest.Stamp)
        {
            _newest = new Dot(latest, element.Dot.Origin);
        }
    }

    private void Collect(ElementTree elements, Span<Row> rows)
    {
        _newest = default;
        elements.Rows.Page.CopyTo(_page);
        for (int i = 0; i < rows.Length && elements.IsPacked; i++)
        {
            Collect(_page, elements.Rows.PlaceOf(i), ref rows[i]);
        }

        ElementTree.Position at = elements.IsPacked ? default : elements.First();
        for (int i = 0; at.IsValid; i++, at = at.Next())
        {
            Collect(at.Leaf!.Block, at.Place, ref rows[i]);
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
    [MethodImpl(MethodImplOptions.NoInlining)]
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
    [MethodImpl(MethodImplOptions.NoInlining)]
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
    [MethodImpl(MethodImplOptions.NoInlining)]
    private int? TryWriteIndex(KeyTypeCatalog types, ReadOnlySpan<Row> all, ReadOnlySpan<Row> entries)
    {
        Span<ulong> sources = _numbers.AsSpan(0, entries.Length);
        sources.Fill(NoSource);
        Span<ulong> prefixes = _numbers.AsSpan(entries.Length, entries.Length);
        for (int i = 0; i < entries.Length; i++)
        {
            prefixes[i] = PackedElements.PrefixOf(entries[i].Suffix);
        }

        for (int i = 0; i < all.Length; i++)
        {
            if (TryDerive(types, all[i], entries[0].Tag) && Search(entries, prefixes, _entry.Written) is >= 0 and int found)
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

    private readonly ref struct Sought(ReadOnlySpan<byte> suffix) : IComparable<Row>
    {
        private readonly ReadOnlySpan<byte> _suffix = suffix;

        public int CompareTo(Row other) => _suffix.SequenceCompareTo(other.Suffix);
    }

    /// <summary>An element in a block of <see cref="PackedElements"/>, and its decoded numbers.</summary>
    private struct Row
    {
        public byte[] Block;
        public int Place;
        public int End;
        public int PayloadLength;
        public byte Tag;
        public bool IsCounter;
        public Dot Dot;
        public Stamp Inserted;
        public long Total;

        public readonly ReadOnlySpan<byte> Suffix => PackedElements.SuffixAt(Block, Place);

        public readonly ReadOnlySpan<byte> Payload => Block.AsSpan(End - PayloadLength, PayloadLength);
    }
}
