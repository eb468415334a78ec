using System.Buffers.Binary;
using System.Runtime.CompilerServices;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;
using static Marekvs.Storage.Engine.ElementBundle;

namespace Marekvs.Storage.Engine;

/// <summary>Random access to the rows of an <see cref="ElementBundle"/>. It decodes only what is asked for, and the spans that it
/// returns are valid until it opens the next bundle.</summary>
internal sealed class BundleReader
{
    /// <summary>About what an element takes in a tree besides its name and payload.</summary>
    public const int ExpandedRowBytes = 24;

    /// <summary>Room for the longest suffix or payload, and what decoding writes beyond it.</summary>
    private const int StringRoom = PackedElements.ElementBytesMax + 32;

    [ThreadStatic]
    private static BundleReader? _ofThread;

    private KeyTypeCatalog _types = null!;
    private byte[] _bundle = [];
    private int _length;
    private BundleSection[] _sections = [];
    private int _sectionCount;
    private ulong _newest;
    private uint _origin;

    // The decoded suffixes and payloads, and where those of each row are; a start of 0 means not decoded yet.
    private byte[] _strings = new byte[2 * StringRoom];
    private Slice[] _slices = [];
    private int _stringsEnd;

    private byte[]? _borrowed;
    private RecordWriter? _entry;

    /// <summary>A reader for work that ends before the thread opens another bundle.</summary>
    public static BundleReader OfThread => _ofThread ??= new BundleReader();

    /// <summary>The rows of all sections.</summary>
    public int Count { get; private set; }

    public ReadOnlySpan<byte> Bundle => _bundle.AsSpan(0, _length);

    /// <summary>The bundle, followed by <see cref="BundleColumn.Padding"/> at least.</summary>
    public byte[] Padded => _bundle;

    public ReadOnlySpan<BundleSection> Sections => _sections.AsSpan(0, _sectionCount);

    /// <summary>The timestamp and the origin that those of the rows are relative to.</summary>
    public Dot Newest => new(NewestIn(_bundle), new Origin(_origin));

    /// <summary>About how much memory the elements would take in a tree.</summary>
    public int ExpandedBytes
    {
        get
        {
            int bytes = Count * ExpandedRowBytes;
            foreach (BundleSection section in Sections)
            {
                bytes += section.Names.EstimateBytes(_bundle, section.Count) + section.Payloads.EstimateBytes(_bundle, section.Count);
            }

            return bytes;
        }
    }

    /// <summary>Copies a bundle and reads the headers of its sections.</summary>
    /// <exception cref="RecordFormatException">They do not add up.</exception>
    public BundleReader Open(KeyTypeCatalog types, ReadOnlySpan<byte> bundle)
    {
        Grow(ref _bundle, bundle.Length + BundleColumn.Padding);
        bundle.CopyTo(_bundle);
        (_types, _length, Count, _stringsEnd) = (types, bundle.Length, 0, 1);
        (_newest, _origin) = ((ulong)NewestIn(bundle).UnixMilliseconds, BinaryPrimitives.ReadUInt32LittleEndian(bundle[sizeof(ulong)..]));
        int at = HeaderBytes;
        for (int i = 0; at != bundle.Length || i == 0; i++)
        {
            Grow(ref _sections, _sectionCount = i + 1);
            BundleSection section = _sections[i] ??= new BundleSection();
            section.Read(_bundle, ref at, Count);
            Count = section.End > Count && section.End <= Limits.BundledRecordsMax && at <= bundle.Length ? section.End : throw Damaged();
            section.SharedDot = section.Has(Derived) ? default(Dot) : section.HasOneDot ? DecodeDot(section, row: 0) : null;
        }

        Grow(ref _slices, 2 * Count);
        _slices.AsSpan(0, 2 * Count).Clear();
        return this;
    }

    /// <summary>Whether all rows decode, are in order, and could have been written by their modules. Damage may also fail a bounds check.</summary>
    public bool IsValid()
    {
        // Elements first, because an index is derived only from valid ones.
        int tag = 0;
        foreach (BundleSection section in Sections)
        {
            if (section.Tag <= tag || !(section.Has(Derived) || AreElementsValid(section)))
            {
                return false;
            }

            tag = section.Tag;
        }

        foreach (BundleSection section in Sections)
        {
            if (section.Has(Derived) && !IsIndexValid(section))
            {
                return false;
            }
        }

        return true;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public BundleSection SectionOf(int row)
    {
        BundleSection section = _sections[0];
        for (int i = 1; row >= section.End; i++)
        {
            section = _sections[i];
        }

        return section;
    }

    public byte TagAt(int row) => SectionOf(row).Tag;

    /// <returns>The row of a suffix, or the complement of the row that would follow it.</returns>
    public int Search(ReadOnlySpan<byte> suffix)
    {
        int low = 0;
        while (low < Count && !suffix.IsEmpty && TagAt(low) < suffix[0])
        {
            low = SectionOf(low).End;
        }

        if (low == Count || suffix.IsEmpty || TagAt(low) != suffix[0])
        {
            return ~low;
        }

        for (int high = suffix.Length == 1 ? low : SectionOf(low).End - 1; low <= high;)
        {
            int middle = (low + high) >>> 1;
            int order = PackedElements.Compare(suffix, SuffixAt(middle));
            if (order == 0)
            {
                return middle;
            }

            (low, high) = order < 0 ? (low, middle - 1) : (middle + 1, high);
        }

        return ~low;
    }

    public ReadOnlySpan<byte> SuffixAt(int row)
    {
        BundleSection section = SectionOf(row);
        Span<byte> suffix = UnhashedSuffix(section, row);
        if (section.Has(Hashed) && ElementSuffix.HashIn(suffix) == 0)
        {
            ElementSuffix.WriteHash(suffix[1..], suffix[section.NameAt..]);
        }

        return suffix;
    }

    public ReadOnlySpan<byte> NameAt(int row)
    {
        BundleSection section = SectionOf(row);
        return UnhashedSuffix(section, row)[section.NameAt..];
    }

    public ReadOnlySpan<byte> PayloadAt(int row) => PayloadOf(SectionOf(row), row);

    public ElementValue ValueAt(int row)
    {
        BundleSection section = SectionOf(row);
        if (FormOf(section, row - section.First) == Form.Counter)
        {
            return CounterAt(row);
        }

        return new ElementValue(PayloadOf(section, row), hasCounter: false, default, Cell.NoDeadline, DotOf(section, row - section.First));
    }

    /// <summary>See <see cref="RecordState.Inserted"/>.</summary>
    public Stamp InsertedAt(int row)
    {
        BundleSection section = SectionOf(row);
        return section.Has(Derived) ? default : StampOf(section, section.Has(Ordered) ? Column.InsertedAge : Column.Age, row - section.First);
    }

    /// <summary>The record of a row with an empty payload.</summary>
    public RecordState HeadAt(int row)
    {
        BundleSection section = SectionOf(row);
        if (section.Has(Derived))
        {
            return RecordState.Derived;
        }

        (Dot dot, Stamp inserted) = (DotOf(section, row - section.First), InsertedAt(row));
        if (FormOf(section, row - section.First) != Form.Counter)
        {
            return new RecordState { Payload = [], Stamp = dot.Stamp, Origin = dot.Origin, Generation = inserted == dot.Stamp ? default : inserted };
        }

        return RecordState.Counter(dot, inserted, Varints.UnZigZag(Number(section, Column.Total, row - section.First)));
    }

    /// <summary>The record of a row; the next call overwrites its payload.</summary>
    public RecordState BorrowStateAt(int row)
    {
        RecordState state = HeadAt(row);
        if (SectionOf(row) is { HasPayloads: true } section && !state.IsCounter)
        {
            state.Payload = _borrowed ??= new byte[StringRoom];
            state.Length = section.Payloads.Read(_bundle, row - section.First, _borrowed);
        }

        return state;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static void Grow<T>(ref T[] array, int length)
    {
        if (array.Length < length)
        {
            Array.Resize(ref array, Math.Max(length, 2 * array.Length));
        }
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private ulong Number(BundleSection section, Column column, int row) => section.Numbers[(int)column].Read(_bundle, row);

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private Form FormOf(BundleSection section, int row) => (Form)Number(section, Column.Form, row);

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private Stamp StampOf(BundleSection section, Column age, int row) =>
        new(((_newest - Number(section, age, row)) << Stamp.LogicalBits) | Number(section, age + 1, row));

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private Span<byte> UnhashedSuffix(BundleSection section, int row)
    {
        (int start, int length) = _slices[2 * row];
        if (start == 0)
        {
            length = section.Has(Derived) ? DeriveEntry(section, row - section.First) : DecodeSuffix(section, row - section.First);
            start = Keep(2 * row, length);
        }

        return _strings.AsSpan(start, length);
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private Span<byte> PayloadOf(BundleSection section, int row)
    {
        (int start, int length) = _slices[(2 * row) + 1];
        if (start == 0 && section.HasPayloads)
        {
            length = section.Payloads.Read(_bundle, row - section.First, Room());
            start = Keep((2 * row) + 1, length);
        }

        return _strings.AsSpan(start, length);
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private ElementValue CounterAt(int row) => HeadAt(row).ToValue();

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private Dot DotOf(BundleSection section, int row) => section.SharedDot ?? DecodeDot(section, row);

    private Dot DecodeDot(BundleSection section, int row) => new(
        StampOf(section, Column.Age, row),
        new Origin(_origin ^ (uint)((Number(section, Column.OriginHigh, row) << 16) | Number(section, Column.OriginLow, row))));

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private Span<byte> Room()
    {
        Grow(ref _strings, _stringsEnd + StringRoom);
        return _strings.AsSpan(_stringsEnd, StringRoom);
    }

    /// <returns>The start of the string that was decoded last.</returns>
    private int Keep(int slice, int length)
    {
        _slices[slice] = new Slice(_stringsEnd, length);
        return (_stringsEnd += length) - length;
    }

    private bool AreElementsValid(BundleSection section)
    {
        RecordKind? kind = _types.KindOf(section.Tag);
        bool isValid = kind is null
            ? !KeyTypeCatalog.IsReserved(section.Tag)
            : kind != _types.Single?.Kind && section.Has(Hashed) == (kind.Order == ElementOrder.ByHash);
        Stamp newest = NewestIn(_bundle);
        ReadOnlySpan<byte> previous = [];
        for (int row = section.First; isValid && row < section.End; row++)
        {
            ReadOnlySpan<byte> suffix = SuffixAt(row);
            RecordState state = BorrowStateAt(row);
            isValid = suffix.SequenceCompareTo(previous) > 0 && PackedElements.CanHold(suffix, state) && state.Stamp <= newest &&
                (state.IsCounter || kind?.Test?.Invoke(suffix[section.NameAt..], state.Visible) != false);
            previous = suffix;
        }

        return isValid;
    }

    private bool IsIndexValid(BundleSection section)
    {
        bool isValid = !section.Has(Hashed) && _types.IsDerived(section.Tag);
        for (int row = section.First + 1; isValid && row < section.End; row++)
        {
            isValid = SuffixAt(row).SequenceCompareTo(SuffixAt(row - 1)) > 0;
        }

        return isValid && !SuffixAt(section.First).IsEmpty;
    }

    private int DecodeSuffix(BundleSection section, int row)
    {
        Span<byte> suffix = Room();

        // A hash of zero stands for one that nobody has asked for yet.
        BinaryPrimitives.WriteUInt64LittleEndian(suffix, section.Tag);
        Span<byte> name = suffix[section.NameAt..];
        Form form = FormOf(section, row);
        int omitted = form >= Form.DotInName ? DotBytes : 0;
        int length = omitted + section.Names.Read(_bundle, row, name[omitted..]);
        if (omitted > 0)
        {
            (Dot dot, ulong inversion) = (DotOf(section, row), form == Form.DotInName ? 0 : ulong.MaxValue);
            name[0] = name[omitted];
            BinaryPrimitives.WriteUInt64BigEndian(name[DotInNameAt..], dot.Stamp.Value ^ inversion);
            BinaryPrimitives.WriteUInt32BigEndian(name[(DotInNameAt + sizeof(ulong))..], dot.Origin.Value ^ (uint)inversion);
        }

        return section.NameAt + length;
    }

    private int DeriveEntry(BundleSection section, int row)
    {
        int source = (ushort)Number(section, Column.Source, row);
        if (source >= Count || SectionOf(source).Has(Derived) || _types.KindOf(TagAt(source)) is not { Index: { } index })
        {
            throw new RecordFormatException("no loaded module derives the index of a small collection");
        }

        (_entry ??= new RecordWriter(64)).Clear();
        _entry.WriteByte(section.Tag);
        index.WriteEntry(NameAt(source), ValueAt(source), _entry);
        _entry.Written.CopyTo(Room());
        return _entry.Length;
    }

    /// <summary>The start and length of a decoded string, in four bytes.</summary>
    private readonly struct Slice(int start, int length)
    {
        private const int LengthBits = 10;

        private readonly int _bits = (start << LengthBits) | length;

        public void Deconstruct(out int start, out int length) => (start, length) = (_bits >> LengthBits, _bits & ((1 << LengthBits) - 1));
    }
}
