namespace Marekvs.Abstractions.Crdt;

/// <summary>
/// A value with the patches that were joined into it: its bytes in one piece, and the revision of each block. Unlike all
/// else in a <see cref="Cell"/> it can be changed in place, which every copy of that cell then shows.
/// </summary>
/// <remarks>
/// Behind the payload of its dot stand the blocks that were touched:
/// <code>
/// n varint | n x { index u32 | revision: stamp u64, origin u32 }      sorted by index
/// </code>
/// </remarks>
public sealed class PatchedValue
{
    private const int RevisionBytes = 16;

    /// <summary>A value that grows gets room for this part of its length more.</summary>
    private const int SparePart = 4;

    // Whole blocks; zeros behind the end.
    private byte[] _bytes;
    private Dot[] _revisions;
    private int _length;

    // For each page, whether it may differ from that of the earlier state.
    private bool[] _isChanged;

    /// <summary>A copy of a value that no patch has touched yet, with room to grow to a length.</summary>
    internal PatchedValue(ReadOnlySpan<byte> value, int room = 0)
        : this(value.Length, room) => value.CopyTo(_bytes);

    /// <summary>A value of zeros.</summary>
    internal PatchedValue(int length, int room = 0)
    {
        _length = length;
        int blocks = ValueBlock.CountFor(length);
        _revisions = new Dot[room > blocks * ValueBlock.Size ? BlocksToGrowTo(room) : blocks];
        _bytes = new byte[_revisions.Length * ValueBlock.Size];
        _isChanged = new bool[ValuePage.CountFor(_bytes.Length)];
        Earlier = (length, null);
    }

    /// <summary>The length and the <see cref="CellDot.PatchDigest"/> of the state that <see cref="WritePages"/> can bring up to date.</summary>
    public (int Length, ulong? Digest) Earlier { get; internal set; }

    /// <summary>The value, at the beginning of its array; until the next change.</summary>
    public ArraySegment<byte> Bytes => new(_bytes, 0, _length);

    /// <summary>Bytes of memory that it takes besides that array.</summary>
    public int Overhead => _revisions.Length * RevisionBytes;

    /// <summary>A hash of the blocks that were touched.</summary>
    internal ulong Digest { get; private set; }

    internal ReadOnlySpan<Dot> Revisions => _revisions;

    /// <summary>Joins in a patch; nothing has changed when there is no memory for that.</summary>
    /// <param name="patch">The patch.</param>
    /// <returns>Takes it back, once all later ones were taken back.</returns>
    public Undo Apply(Patch patch)
    {
        ArgumentNullException.ThrowIfNull(patch);
        ValueBlock[] blocks = patch.Blocks;
        var replaced = new ValueBlock[blocks.Length];
        var undo = new Undo(this, replaced);
        Grow(patch.Length);
        for (int i = 0; i < blocks.Length; i++)
        {
            replaced[i] = Join(blocks[i]);
        }

        return undo;
    }

    /// <summary>Encodes pages as <see cref="PagedValue.WriteUnsaved"/> does, and makes the present state the <see cref="Earlier"/> one.</summary>
    /// <param name="changedOnly">Whether to leave out the pages that are as in the earlier state.</param>
    /// <param name="row">Holds the row of each page in turn.</param>
    /// <param name="written">Is called with the index of each.</param>
    public void WritePages(bool changedOnly, RecordWriter row, Action<int> written)
    {
        ArgumentNullException.ThrowIfNull(row);
        ArgumentNullException.ThrowIfNull(written);
        ValuePage.WriteAll(Bytes, _revisions, changedOnly ? _isChanged : null, row, written);
        Array.Clear(_isChanged);
        Earlier = (_length, Digest);
    }

    /// <summary>Joins two states of one dot, of which one at least is patched or a patch. Neither is changed.</summary>
    internal static CellDot Join(in CellDot left, in CellDot right)
    {
        if (left.Patch is not null && right.Patch is not null)
        {
            return left with { Patch = left.Patch.Join(right.Patch) };
        }

        (CellDot whole, CellDot other) = left.IsLive && (left.HasPatches || !right.IsLive || !right.HasPatches)
            ? (left, right)
            : (right, left);
        if (!whole.IsLive || !other.HasPatches || IsIncluded(other, whole))
        {
            return whole;
        }

        (whole, other) = (whole.Load(), other.Load());
        var joined = new PatchedValue(whole.Payload.Span, room: other.Patch?.Length ?? 0);
        joined.Join(whole.Patched);
        joined.Join(other.Patched);
        if (other.Patch is not null)
        {
            joined.Apply(other.Patch);
        }

        return whole with { Payload = default, Patched = joined };
    }

    internal static PatchedValue Read(ReadOnlySpan<byte> payload, ref RecordReader reader)
    {
        var value = new PatchedValue(payload);
        for (int n = reader.ReadLength(), previous = -1; n > 0; n--)
        {
            ValueBlock head = ValueBlock.ReadHead(ref reader, previous, payload.Length);
            value.Join(ValueBlock.Of(payload, head.Index, head.Revision));
            previous = head.Index;
        }

        return value;
    }

    /// <summary>Gives consecutive blocks, whose bytes are in place, their first revisions.</summary>
    internal void SetRevisions(int first, ReadOnlySpan<Dot> revisions)
    {
        revisions.CopyTo(_revisions.AsSpan(first));
        for (int i = 0; i < revisions.Length; i++)
        {
            Digest ^= revisions[i] == default ? 0 : BlockAt(first + i).Digest;
        }
    }

    internal Dot RevisionOf(int index) => index < _revisions.Length ? _revisions[index] : default;

    /// <summary>Whether a join would change nothing, as far as that can be told without loading a whole value.</summary>
    private static bool IsIncluded(in CellDot other, in CellDot whole) => other.Patch is null
        ? other.Paged == whole.Paged && other.Patched == whole.Patched
        : whole.Paged is not null && other.Patch.MissingFrom(whole) is null;

    private ValueBlock BlockAt(int index) => ValueBlock.Of(_bytes, index, _revisions[index]);

    private void Join(PatchedValue? other)
    {
        Grow(other?._length ?? 0);
        for (int index = 0; index < other?._revisions.Length; index++)
        {
            if (other._revisions[index] != default)
            {
                Join(other.BlockAt(index));
            }
        }
    }

    /// <returns>What the block was.</returns>
    private ValueBlock Join(in ValueBlock block)
    {
        ValueBlock was = BlockAt(block.Index);
        ValueBlock joined = was;
        joined.Join(block);
        Store(joined);
        Digest ^= was.Digest ^ joined.Digest;
        return was;
    }

    private void Store(in ValueBlock block)
    {
        block.Bytes[..].CopyTo(_bytes.AsSpan(block.Index * ValueBlock.Size));
        _revisions[block.Index] = block.Revision;
        _isChanged[block.Index / ValuePage.Blocks] = true;
    }

    private int BlocksToGrowTo(int length) =>
        ValueBlock.CountFor(Math.Max(length, Math.Min(Limits.ValueBytesMax, _length + (_length / SparePart))));

    private void Grow(int length)
    {
        if (length > _bytes.Length)
        {
            int blocks = BlocksToGrowTo(length);
            Array.Resize(ref _isChanged, Math.Max(_isChanged.Length, ValuePage.CountFor(blocks * ValueBlock.Size)));
            (byte[] bytes, Dot[] revisions) = (_bytes, _revisions);
            Array.Resize(ref bytes, blocks * ValueBlock.Size);
            Array.Resize(ref revisions, blocks);
            (_bytes, _revisions) = (bytes, revisions);
        }

        _length = Math.Max(_length, length);
    }

    /// <summary>What a value was before a patch.</summary>
    public sealed class Undo
    {
        // One of the two.
        private readonly PatchedValue? _value;
        private readonly PagedValue? _paged;
        private readonly (byte[] Bytes, Dot[] Revisions, int Length, ulong? Digest) _was;
        private readonly ValueBlock[] _replaced;

        internal Undo(PatchedValue value, ValueBlock[] replaced) =>
            (_value, _was, _replaced) = (value, (value._bytes, value._revisions, value._length, value.Digest), replaced);

        internal Undo(PagedValue value, ValueBlock[] replaced) => (_paged, _was, _replaced) = (value, ([], [], value.Length, value.Digest), replaced);

        /// <summary>The parts that may differ since, with the last byte of a value that has grown; they may reach beyond
        /// its end.</summary>
        public IReadOnlyList<Range> Ranges
        {
            get
            {
                List<Range> ranges = [];
                foreach (ref readonly ValueBlock block in _replaced.AsSpan())
                {
                    int from = block.Index * ValueBlock.Size;
                    if (ranges is [.., Range last] && last.End.Value == from)
                    {
                        ranges[^1] = last.Start..(from + ValueBlock.Size);
                    }
                    else
                    {
                        ranges.Add(from..(from + ValueBlock.Size));
                    }
                }

                int length = _value?._length ?? _paged!.Length;
                return length > Math.Max(_was.Length, ranges.LastOrDefault().End.Value) ? [.. ranges, (length - 1)..length] : ranges;
            }
        }

        /// <summary>Makes it so again, in the array that it had.</summary>
        public void Restore()
        {
            foreach (ref readonly ValueBlock block in _replaced.AsSpan())
            {
                _value?.Store(block);
                _paged?.Store(block);
            }

            _paged?.SetSummary(_was.Length, _was.Digest);
            if (_value is not null)
            {
                (_value._bytes, _value._revisions, _value._length, _value.Digest) = (_was.Bytes, _was.Revisions, _was.Length, _was.Digest ?? 0);
            }
        }
    }
}
