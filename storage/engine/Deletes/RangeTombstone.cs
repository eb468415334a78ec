using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;

namespace Marekvs.Storage.Engine;

/// <summary>
/// Removes the elements of a collection that lie in a range, as far as a version vector covers them. The range is one of names, or of
/// the entries of an index. In the journal it is a record under <see cref="Tag"/> with the vector as its delta and this element:
/// <code>
/// length varint, from | length varint, to | digest u64 | count i64 | with counters u8
/// </code>
/// </summary>
/// <param name="from">The suffix of the first element or index entry.</param>
/// <param name="to">The suffix after the last.</param>
/// <param name="vector">What its writer had applied.</param>
internal sealed class RangeTombstone(byte[] from, byte[] to, VersionVector vector)
{
    /// <summary>Its tag in the journal.</summary>
    public const byte Tag = 26;

    [ThreadStatic]
    private static RecordWriter? _indexEntry;

    private volatile bool _isSwept;

    public byte[] From => from;

    public byte[] To => to;

    public VersionVector Vector => vector;

    /// <summary>The kind or index whose order the range follows.</summary>
    public byte OrderTag => from[0];

    /// <summary>The digest of the writer's collection. In one with the same digest, nothing in the range survives.</summary>
    public ulong Digest { get; init; }

    /// <summary>The number of elements that the writer had in the range.</summary>
    public long Count { get; init; }

    /// <summary>Whether it removes increments too. That is not a join, so only a standalone node writes such a tombstone.</summary>
    public bool WithCounters { get; init; }

    /// <summary>Whether this node has removed the elements that it had.</summary>
    public bool IsSwept
    {
        get => _isSwept;
        set => _isSwept = value;
    }

    /// <exception cref="RecordFormatException">It does not decode.</exception>
    public static RangeTombstone Read(in JournalEntry.RecordEnumerator record) => Read(record.Element, VersionVector.Read(record.Delta, out _));

    /// <exception cref="RecordFormatException">It does not decode.</exception>
    public static RangeTombstone Read(ReadOnlySpan<byte> element, VersionVector vector)
    {
        var reader = new RecordReader(element);
        (byte[] from, byte[] to) = (reader.ReadBytes(reader.ReadLength()).ToArray(), reader.ReadBytes(reader.ReadLength()).ToArray());
        var read = new RangeTombstone(from, to, vector)
        {
            Digest = reader.ReadUInt64(),
            Count = reader.ReadInt64(),
            WithCounters = reader.ReadByte() != 0,
        };
        return reader.Remaining == 0 && from.Length > 0 && from.AsSpan().SequenceCompareTo(to) < 0 && from[0] == to[0] && read.Count > 0
            ? read
            : throw new RecordFormatException("invalid range tombstone");
    }

    public RangeTombstone Clone() => (RangeTombstone)MemberwiseClone();

    /// <summary>Encodes everything but the vector.</summary>
    public byte[] ToElement()
    {
        var writer = new RecordWriter(from.Length + to.Length + 32);
        writer.WriteLength(from.Length);
        writer.WriteBytes(from);
        writer.WriteLength(to.Length);
        writer.WriteBytes(to);
        writer.WriteUInt64(Digest);
        writer.WriteInt64(Count);
        writer.WriteByte(WithCounters ? (byte)1 : (byte)0);
        return writer.ToArray();
    }

    /// <summary>The kind of the elements that it removes.</summary>
    /// <exception cref="RecordFormatException">No module has a kind with such ranges.</exception>
    public RecordKind KindIn(KeyTypeCatalog types) => types.KindOf(OrderTag) is { HasRanges: true } order && order != types.Single?.Kind
        ? order.Indexed ?? order
        : throw new RecordFormatException($"record kind {OrderTag} has no ranges");

    public bool Contains(ReadOnlySpan<byte> suffix) => suffix.SequenceCompareTo(from) >= 0 && suffix.SequenceCompareTo(to) < 0;

    /// <summary>Whether an element, or its index entry, lies in the range.</summary>
    public bool Contains(RecordKind kind, ReadOnlySpan<byte> name, in ElementValue value)
    {
        if (kind.Index?.Kind.Tag != OrderTag)
        {
            return kind.Tag == OrderTag && name.SequenceCompareTo(from.AsSpan(1)) >= 0 && name.SequenceCompareTo(to.AsSpan(1)) < 0;
        }

        RecordWriter entry = _indexEntry ??= new RecordWriter(64);
        entry.Clear();
        entry.WriteByte(OrderTag);
        kind.Index.WriteEntry(name, value, entry);
        return Contains(entry.Written);
    }

    public bool Overlaps(RangeTombstone other) => Contains(other.From) || other.Contains(from);

    /// <summary>Applies it to a record. The place in an index is that of the writes which the vector covers.</summary>
    /// <returns>False if the record stays as it is.</returns>
    public bool TryRemove(RecordKind kind, ReadOnlySpan<byte> suffix, in RecordState state, out RecordState left)
    {
        left = default;
        RecordState covered = CoveredPartOf(state.Unhidden());
        if (!covered.IsVisible || !Contains(kind, ElementSuffix.NameIn(kind, suffix), covered.ToValue()))
        {
            return false;
        }

        if (state.Cell is not null || !state.IsCoveredBy(vector))
        {
            // Its tombstones stay: the writes that they remove may lie elsewhere in the index.
            Cell rest = state.ToCell();
            rest.Clear(vector, WithCounters);
            rest.Join(state.Tombstones.ToCell());
            left = RecordState.From(rest);
        }

        return true;
    }

    private RecordState CoveredPartOf(in RecordState state)
    {
        if (state.Cell is not { } cell)
        {
            return vector.Covers(state.Dot) && (WithCounters || !state.IsCounter) ? state : default;
        }

        if (WithCounters)
        {
            // An element that was written later has either been removed before that, or lay outside the range.
            return state.LiveDots().Concat(cell.Slots.Select(static slot => new Dot(slot.Updated, slot.Origin))).All(vector.Covers) ? state : default;
        }

        var covered = new Cell();
        foreach (CellDot dot in cell.Dots.Where(dot => dot.IsLive && vector.Covers(dot.Dot)))
        {
            covered.AddDot(dot);
        }

        return RecordState.From(covered);
    }
}
