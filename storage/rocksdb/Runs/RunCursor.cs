namespace Marekvs.Storage.RocksDb.Runs;

/// <summary>What a walk over runs visits.</summary>
/// <param name="Bounds">The keys.</param>
/// <param name="Reverse">From the greatest key down.</param>
/// <param name="Group">The hash of the group that has all these keys, if there is one.</param>
/// <param name="Budget">Null to wait for the disk.</param>
internal sealed record Walk(KeyInterval Bounds, bool Reverse = false, ulong? Group = null, ReadBudget? Budget = null);

/// <summary>Walks the rows of a run, tombstones too. It ends early if the budget stalls.</summary>
/// <param name="run">The run, which the caller keeps open.</param>
/// <param name="walk">What to visit.</param>
/// <param name="hidden">A <see cref="KeyInterval.Union"/> of what newer runs delete. It is passed without being read.</param>
internal sealed class RunCursor(Run run, Walk walk, KeyInterval[] hidden) : IDisposable
{
    private FrameReader _indexFrames = new(walk.Budget);
    private FrameReader _blockFrames = new(walk.Budget);
    private FrameReader _valueFrames = new(walk.Budget);
    private ArraySegment<byte> _index;
    private ArraySegment<byte> _block;
    private ArraySegment<byte> _value;
    private int _sectionAt = -1;
    private int _blockAt;
    private BlockRow _row;

    /// <summary>Its place among the runs of a walk, from the newest on.</summary>
    public int Age { get; init; }

    public ReadOnlySpan<byte> Key => _row.KeyIn(_block);

    public ReadOnlySpan<byte> Value => _value;

    public bool IsTombstone => _row.Form == RowForm.Tombstone;

    private SectionIndex Index => new(_index);

    /// <summary>Sets <see cref="Value"/>, which is valid until the next step.</summary>
    public void LoadValue() => _value = run.ReadValue(_block, _row, ref _valueFrames);

    /// <summary>Goes to the first row.</summary>
    public bool Start() => Move(walk.Reverse ? walk.Bounds.To : walk.Bounds.From);

    public bool MoveNext()
    {
        if (_row.Form == RowForm.Reference)
        {
            _valueFrames.Dispose();
            _value = default;
        }

        return Move(from: null);
    }

    /// <summary>The compressed block at whose start a forward walk stands, if it visits all its rows, and they are inline.</summary>
    public WholeBlock? FindWholeBlock()
    {
        if (_row.Start > 0 || Frame.ExpandedLength(_blockFrames.Last) == 0)
        {
            return null;
        }

        (BlockRow last, int rows) = (_row, 1);
        for (; last.Form == RowForm.Inline && last.End < _block.Count; rows++)
        {
            last = BlockRow.Read(_block, last.End);
        }

        bool isWhole = last.Form == RowForm.Inline && walk.Bounds.Contains(last.KeyIn(_block)) &&
            (hidden.Length == 0 || KeyInterval.Within(hidden, new KeyInterval(Key.ToArray(), [.. last.KeyIn(_block), 0])).Length == 0);
        return isWhole ? new WholeBlock(_blockFrames.Last, _block, rows, last) : null;
    }

    /// <summary>Goes to the last row of that block.</summary>
    public void Pass(in WholeBlock block) => _row = block.Last;

    public void Dispose()
    {
        _indexFrames.Dispose();
        _blockFrames.Dispose();
        _valueFrames.Dispose();
    }

    /// <summary>A damaged frame is passed if none of its rows would be visited.</summary>
    private bool Move(byte[]? from)
    {
        for (bool isFirst = from is not null; ; isFirst = false)
        {
            try
            {
                return !(isFirst && LacksGroup()) && Settle(from is null ? Step() : Seek(from));
            }
            catch (RunDamageException e) when (!walk.Bounds.Intersect(e.Keys).Except(hidden).Any())
            {
                from = walk.Reverse ? e.Keys.From : e.Keys.To;
            }
        }
    }

    private bool LacksGroup()
    {
        if (walk.Group is not { } group || !run.Footer.HasFilters)
        {
            return false;
        }

        int section = run.Footer.Separators.PartOf(walk.Bounds.From);
        return section == run.Footer.Separators.PartBefore(walk.Bounds.To) && !(OpenSection(section) && SectionIndex.MayContain(_index, group));
    }

    private bool Settle(bool hasRow)
    {
        while (hasRow && Key.SequenceCompareTo(walk.Reverse ? walk.Bounds.From : walk.Bounds.To) < 0 != walk.Reverse)
        {
            if (KeyInterval.Find(hidden, Key) is not { } passed)
            {
                return true;
            }

            hasRow = Seek(walk.Reverse ? passed.From : passed.To);
        }

        return false;
    }

    /// <summary>Goes to the first row from a key on, or in reverse to the last row before it.</summary>
    private bool Seek(byte[] key)
    {
        key = KeyInterval.Find(hidden, key) is { } passed ? (walk.Reverse ? passed.From : passed.To) : key;
        if (!run.Footer.Keys.Overlaps(walk.Reverse ? walk.Bounds with { To = key } : walk.Bounds with { From = key }) ||
            !OpenSection(PartAt(run.Footer.Separators, key)) || !OpenBlock(PartAt(Index.Separators, key)))
        {
            return false;
        }

        _row = BlockRow.Gap(BlockRow.Seek(_block, key).Start);
        return Step();
    }

    private int PartAt(Separators separators, byte[] key) => walk.Reverse ? separators.PartBefore(key) : separators.PartOf(key);

    private bool Step()
    {
        if ((walk.Reverse ? _row.Start == 0 : _row.End == _block.Count) && !OpenNextBlock())
        {
            return false;
        }

        _row = walk.Reverse ? _row.PreviousIn(_block) : BlockRow.Read(_block, _row.End);
        return true;
    }

    private bool OpenNextBlock()
    {
        int direction = walk.Reverse ? -1 : 1;
        return (uint)(_blockAt + direction) < (uint)Index.Blocks.Length
            ? OpenBlock(_blockAt + direction)
            : (uint)(_sectionAt + direction) < (uint)run.Footer.Sections.Length &&
                OpenSection(_sectionAt + direction) && OpenBlock(walk.Reverse ? Index.Blocks.Length - 1 : 0);
    }

    /// <remarks>Only the first index may stay in memory: a long walk does not need its indexes again.</remarks>
    private bool OpenSection(int section)
    {
        if (section != _sectionAt)
        {
            // A failed read overwrites the last index.
            (bool isFirst, _sectionAt) = (_sectionAt < 0, -1);
            (_index, _sectionAt) = (run.ReadIndex(section, ref _indexFrames, mayKeep: isFirst), section);
        }

        return _index.Count > 0;
    }

    private bool OpenBlock(int block)
    {
        _block = run.ReadBlock(_sectionAt, Index, block, ref _blockFrames, isForwardWalk: !walk.Reverse);
        (_blockAt, _row) = (block, BlockRow.Gap(walk.Reverse ? _block.Count : 0));
        return _block.Count > 0;
    }
}
