using System.Buffers.Binary;
using Marekvs.Abstractions.Crdt;
using static Marekvs.Storage.Engine.ElementBundle;

namespace Marekvs.Storage.Engine;

/// <content>Encodes an <see cref="EditedBundle"/> column by column. Unchanged rows keep their codings, so only their numbers are read.</content>
internal sealed partial class BundleWriter
{
    /// <summary>Stands for the section of a tag that only edits have.</summary>
    private static readonly BundleSection NoSection = new();

    private readonly ulong[] _spliced = new ulong[RowsMax];

    // The new row of each row of the old bundle, or NoSource.
    private readonly ulong[] _moved = new ulong[RowsMax];

    /// <returns>False if an edit does not fit the coding of its column.</returns>
    private bool TrySplice(KeyTypeCatalog types, EditedBundle edited)
    {
        ReadOnlySpan<BundlePiece> pieces = edited.Pieces;
        (_newest, int count) = (edited.Base.Newest, 0);
        foreach (BundlePiece piece in pieces)
        {
            if (piece.IsEdit)
            {
                _newest = _newest with { Stamp = Stamp.Max(_newest.Stamp, Collect(edited.Edits, piece.Place, ref _rows[count++]).Stamp) };
            }
        }

        WriteHeader();
        bool fits = true;
        for (int first = 0, end = 0, row = 0, edit = 0; fits && first < pieces.Length; first = end)
        {
            (byte tag, int rows, int edits, BundleSection old) = (pieces[first].Tag, 0, 0, NoSection);
            for (; end < pieces.Length && pieces[end].Tag == tag; end++)
            {
                rows += pieces[end].Count;
                edits += pieces[end].IsEdit ? 1 : 0;
                old = pieces[end].IsEdit ? old : edited.Base.SectionOf(pieces[end].Start);
            }

            var section = new SplicedSection(edited.Base.Padded, old, pieces[first..end], _spliced.AsSpan(0, rows));
            int partsAt = BeginSection(tag, rows);
            int? parts = types.IsDerived(tag)
                ? TrySpliceIndex(types, edited, section, row)
                : TrySpliceElements(Describe(types.KindOf(tag), _rows.AsSpan(edit, edits)), edits, section, edited.Base.Newest);
            BinaryPrimitives.WriteUInt16LittleEndian(_bundle.At(partsAt, sizeof(ushort)), (ushort)(parts ?? 0));
            (fits, row, edit) = (parts is not null, row + rows, edit + edits);
        }

        _rows.AsSpan(0, count).Clear();
        return fits;
    }

    /// <returns>The parts of the section.</returns>
    private int? TrySpliceElements(int parts, int edits, in SplicedSection section, Dot oldNewest)
    {
        BundleSection old = section.Old;
        parts |= old.Has(Ordered) ? Ordered : 0;
        ulong elapsed = (ulong)(_newest.Stamp.UnixMilliseconds - oldNewest.Stamp.UnixMilliseconds);
        for (Column column = 0; column < Column.Source; column++)
        {
            bool isInserted = column is Column.InsertedAge or Column.InsertedLogical;
            if ((parts & Ordered) != 0 || !isInserted)
            {
                // Without insertion timestamps, each element was inserted when it was written.
                Column from = isInserted && !old.Has(Ordered) ? column - (int)Column.InsertedAge : column;
                BundleColumn kept = old.Numbers[(int)from].Plus(column is Column.Age or Column.InsertedAge ? elapsed : 0);
                parts |= BundleColumn.TryWrite(section.Merge(kept, _numbers.AsSpan(edits * (int)column, edits)), _bundle) ? 1 << (int)column : 0;
            }
        }

        Span<ulong> scratch = _numbers.AsSpan(0, edits);
        return parts | (old.Names.TrySplice(section, _names.Written, _nameBounds, scratch, _bundle) << NamesShift) |
            (old.Payloads.TrySplice(section, _payloads.Written, _payloadBounds, scratch, _bundle) << PayloadsShift);
    }

    /// <summary>Renumbers the sources of unchanged entries, and looks up the entries of edited elements.</summary>
    /// <returns>The parts of the section.</returns>
    private int? TrySpliceIndex(KeyTypeCatalog types, EditedBundle edited, in SplicedSection section, int firstRow)
    {
        if (!section.Old.Has(Derived))
        {
            return null;
        }

        Span<ulong> moved = _moved.AsSpan(0, edited.Base.Count);
        moved.Fill(NoSource);
        int row = 0;
        foreach (BundlePiece piece in edited.Pieces)
        {
            for (int i = 0; i < piece.Count && !piece.IsEdit; i++)
            {
                moved[piece.Start + i] = (ulong)(row + i);
            }

            row += piece.Count;
        }

        Span<ulong> unknown = _numbers.AsSpan(0, section.Pieces.Length);
        unknown.Fill(NoSource);
        Span<ulong> sources = section.Gather(section.Old.Numbers[(int)Column.Source], unknown);
        foreach (ref ulong source in sources)
        {
            source = source < (ulong)moved.Length ? moved[(int)source] : NoSource;
        }

        (row, int edit) = (0, 0);
        foreach (BundlePiece piece in edited.Pieces)
        {
            if (piece.IsEdit && TryDerive(types, _rows[edit++], section.Old.Tag) && edited.Search(_entry.Written) is >= 0 and int found)
            {
                sources[found - firstRow] = (ulong)row;
            }

            row += piece.Count;
        }

        return TryWriteSources(sources);
    }
}

/// <summary>The pieces of an <see cref="EditedBundle"/> that become one section.</summary>
/// <param name="bundle">The old bundle, with padding.</param>
/// <param name="old">The section that the unchanged rows are in.</param>
/// <param name="pieces">The pieces.</param>
/// <param name="numbers">Room for a number for each row.</param>
internal readonly ref struct SplicedSection(byte[] bundle, BundleSection old, ReadOnlySpan<BundlePiece> pieces, Span<ulong> numbers)
{
    public byte[] Bundle { get; } = bundle;

    public BundleSection Old { get; } = old;

    public ReadOnlySpan<BundlePiece> Pieces { get; } = pieces;

    public Span<ulong> Numbers { get; } = numbers;

    /// <summary>The numbers of a column: those of unchanged rows, with those of the edits in between.</summary>
    public Span<ulong> Gather(scoped in BundleColumn kept, scoped ReadOnlySpan<ulong> edits)
    {
        (int row, int edit) = (0, 0);
        foreach (BundlePiece piece in Pieces)
        {
            if (piece.IsEdit)
            {
                Numbers[row] = edits[edit++];
            }
            else
            {
                kept.Read(Bundle, piece.Start - Old.First, Numbers.Slice(row, piece.Count));
            }

            row += piece.Count;
        }

        return Numbers;
    }

    /// <summary>The same, but a single number if the column stays constant: <see cref="BundleColumn"/> encodes both alike.</summary>
    public Span<ulong> Merge(scoped in BundleColumn kept, scoped ReadOnlySpan<ulong> edits)
    {
        if (!kept.IsConstant || edits.ContainsAnyExcept(Numbers[0] = kept.Read(Bundle, row: 0)))
        {
            return Gather(kept, edits);
        }

        return Numbers[..1];
    }
}
