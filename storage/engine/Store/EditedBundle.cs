using Marekvs.Abstractions;

namespace Marekvs.Storage.Engine;

/// <summary>
/// An <see cref="ElementBundle"/> with a few changes, as a piece table: each piece is a run of the bundle's rows, or one element in a
/// block of <see cref="PackedElements"/>. So a write decodes only the rows that it visits.
/// </summary>
/// <remarks>Each change makes a new table, so a walk that has begun is not disturbed.</remarks>
internal sealed class EditedBundle
{
    /// <summary>Beyond either of these, further changes are cheaper in a tree.</summary>
    private const int PiecesMax = 32;
    private const int EditBytesMax = 2 * PackedElements.BytesMax;

    private readonly BundlePiece[] _pieces;

    /// <summary>A table without changes.</summary>
    public EditedBundle(BundleReader bundle)
    {
        (Base, Edits, Count, Bytes) = (bundle, PackedElements.Empty, bundle.Count, bundle.ExpandedBytes);
        _pieces = new BundlePiece[bundle.Sections.Length];
        for (int i = 0; i < _pieces.Length; i++)
        {
            BundleSection section = bundle.Sections[i];
            _pieces[i] = new BundlePiece(section.Tag, section.First, section.Count);
        }
    }

    private EditedBundle(BundleReader bundle, BundlePiece[] pieces, byte[] edits, int count, int bytes) =>
        (Base, _pieces, Edits, Count, Bytes) = (bundle, pieces, edits, count, bytes);

    public BundleReader Base { get; }

    /// <summary>The elements that were written, in that order. Replaced ones stay in the block.</summary>
    public byte[] Edits { get; }

    /// <summary>In the order of their suffixes.</summary>
    public ReadOnlySpan<BundlePiece> Pieces => _pieces;

    public int Count { get; }

    /// <inheritdoc cref="BundleReader.ExpandedBytes"/>
    public int Bytes { get; }

    public bool IsOutgrown => _pieces.Length > PiecesMax || Edits.Length > EditBytesMax;

    /// <summary>Where a row is: in the bundle, or among the edits.</summary>
    public ElementTree.Position this[int row]
    {
        get
        {
            int at = 0;
            for (; row >= _pieces[at].Count; at++)
            {
                row -= _pieces[at].Count;
            }

            return _pieces[at].IsEdit ? new(Edits, _pieces[at].Place) : new(Base, _pieces[at].Start + row);
        }
    }

    /// <summary>Where an edited row is in <see cref="Edits"/>.</summary>
    public int PlaceOf(int row) => this[row] is { IsInBundle: false } edit ? edit.Index : throw new InvariantException("only edits lie in a block");

    /// <inheritdoc cref="BundleReader.Search"/>
    public int Search(ReadOnlySpan<byte> suffix)
    {
        (int low, int high) = (0, -1);
        for (int i = 0; i < _pieces.Length && !suffix.IsEmpty; i++)
        {
            low += _pieces[i].Tag < suffix[0] ? _pieces[i].Count : 0;
            high += _pieces[i].Tag <= suffix[0] ? _pieces[i].Count : 0;
        }

        for (high = suffix.Length == 1 ? Math.Min(low, high) : high; low <= high;)
        {
            int middle = (low + high) >>> 1;
            int order = suffix.SequenceCompareTo(this[middle].SuffixBytes);
            if (order == 0)
            {
                return middle;
            }

            (low, high) = order < 0 ? (low, middle - 1) : (middle + 1, high);
        }

        return ~low;
    }

    /// <summary>A table in which an element takes the place of some rows: none or one. A block must be able to hold its record.</summary>
    public EditedBundle Put(int row, int replaced, ReadOnlySpan<byte> suffix, in RecordState state, ElementMarks marks) => Splice(
        row,
        replaced,
        [new BundlePiece(suffix[0], ~Edits.Length, 1)],
        PackedElements.Insert(Edits, Edits.Length, suffix, state, marks),
        BundleReader.ExpandedRowBytes + suffix.Length + state.Visible.Length);

    /// <summary>A table without a row.</summary>
    public EditedBundle Remove(int row) => Splice(row, removed: 1, [], Edits, addedBytes: 0);

    private EditedBundle Splice(int row, int removed, ReadOnlySpan<BundlePiece> added, byte[] edits, int addedBytes)
    {
        Span<BundlePiece> pieces = stackalloc BundlePiece[_pieces.Length + 2];
        int count = 0;
        for (int i = 0, left = row; left > 0; left -= _pieces[i++].Count)
        {
            pieces[count++] = _pieces[i] with { Count = Math.Min(left, _pieces[i].Count) };
        }

        added.CopyTo(pieces[count..]);
        count += added.Length;
        for (int i = 0, skipped = row + removed; i < _pieces.Length; skipped = Math.Max(0, skipped - _pieces[i++].Count))
        {
            if (skipped < _pieces[i].Count)
            {
                pieces[count++] = new BundlePiece(_pieces[i].Tag, _pieces[i].Start + skipped, _pieces[i].Count - skipped);
            }
        }

        int removedBytes = removed == 0 ? 0 : BundleReader.ExpandedRowBytes + (int)this[row].Length;
        return new EditedBundle(Base, pieces[..count].ToArray(), edits, Count + added.Length - removed, Math.Max(1, Bytes + addedBytes - removedBytes));
    }
}

/// <summary>Adjacent rows of an <see cref="EditedBundle"/> that have one tag.</summary>
/// <param name="Tag">That tag.</param>
/// <param name="Start">The first row in the bundle, or the complement of <see cref="Place"/>.</param>
/// <param name="Count">The rows; one for an edit.</param>
internal readonly record struct BundlePiece(byte Tag, int Start, int Count)
{
    public bool IsEdit => Start < 0;

    /// <summary>Where an edit is in <see cref="EditedBundle.Edits"/>.</summary>
    public int Place => ~Start;
}
