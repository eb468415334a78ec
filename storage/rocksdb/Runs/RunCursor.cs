using Marekvs.Abstractions.Crdt;

namespace Marekvs.Storage.RocksDb.Runs;

/// <summary>Walks the rows of a run within bounds, tombstones too, in either direction.</summary>
/// <param name="run">The run, which the caller keeps open.</param>
/// <param name="bounds">The keys to visit.</param>
/// <param name="hidden">A <see cref="KeyInterval.Union"/> of what newer runs delete. It is passed without being read.</param>
/// <param name="reverse">From the greatest key down.</param>
internal sealed class RunCursor(Run run, KeyInterval bounds, KeyInterval[] hidden, bool reverse)
{
    /// <summary>Each read of a forward walk is twice as long as the last, up to this. The buffer stays off the large object heap.</summary>
    private const int ReadBytesMax = 32 * 1024;

    private const int ReadsAhead = 8;

    private readonly UInt128 _endPrefix = KeyPrefix.Of(reverse ? bounds.From : bounds.To);
    private readonly RecordWriter _indexFrame = new(capacity: 0);
    private readonly RecordWriter _index = new(capacity: 0);
    private readonly RecordWriter _frames = new(capacity: 0, kept: 2 * ReadBytesMax);
    private readonly RecordWriter _block = new(capacity: 0);
    private readonly List<BlockRow> _rows = [];
    private long _framesAt;
    private int _sectionAt = -1;
    private int _blockAt;
    private int _rowAt;
    private BlockRow _row;

    public ReadOnlySpan<byte> Key => _block.Written[_row.KeyAt.._row.ValueAt];

    public ReadOnlySpan<byte> Value => _block.Written[_row.ValueAt.._row.End];

    public bool IsTombstone => _row.IsTombstone;

    public UInt128 Prefix { get; private set; }

    private int Direction => reverse ? -1 : 1;

    private SectionIndex Index => new(_index.Written, run.Footer.Sections[_sectionAt].First);

    /// <summary>Goes to the first row.</summary>
    public bool Start() => Move(reverse ? bounds.To : bounds.From);

    public bool MoveNext() => Move(from: null);

    /// <summary>A damaged frame is passed if none of its rows would be visited.</summary>
    private bool Move(byte[]? from)
    {
        while (true)
        {
            try
            {
                return Settle(from is null ? Step() : Seek(from));
            }
            catch (RunDamageException e) when (!bounds.Intersect(e.Keys).Except(hidden).Any())
            {
                from = reverse ? e.Keys.From : e.Keys.To;
                if (from.Length == 0)
                {
                    return false;
                }
            }
        }
    }

    private bool Settle(bool hasRow)
    {
        while (hasRow)
        {
            Prefix = KeyPrefix.Of(Key);
            if ((reverse ? Prefix <= _endPrefix : Prefix >= _endPrefix) && Key.SequenceCompareTo(reverse ? bounds.From : bounds.To) < 0 == reverse)
            {
                return false;
            }

            if (KeyInterval.Find(hidden, Key) is not { } passed)
            {
                return true;
            }

            hasRow = Seek(reverse ? passed.From : passed.To);
        }

        return false;
    }

    /// <summary>Goes to the first row from a key on, or in reverse to the last row before it.</summary>
    private bool Seek(byte[] key)
    {
        key = KeyInterval.Find(hidden, key) is { } passed ? (reverse ? passed.From : passed.To) : key;
        UInt128 prefix = KeyPrefix.Of(key);
        if (!(reverse ? run.HasRowsIn(_endPrefix, prefix) && prefix >= _endPrefix : run.HasRowsIn(prefix, _endPrefix) && prefix <= _endPrefix))
        {
            return false;
        }

        // Keys with this prefix or fence may begin before the first section or block that begins with one.
        OpenSection(run.LastSectionThrough(reverse || prefix == 0 ? prefix : prefix - 1));
        uint fence = Index.FenceOf(prefix);
        OpenBlock(reverse ? Index.LastThrough(fence) : fence == 0 ? 0 : Index.LastThrough(fence - 1));
        bool hasRow = true;
        while (hasRow && Key.SequenceCompareTo(key) < 0 != reverse)
        {
            hasRow = Step();
        }

        return hasRow;
    }

    private bool Step()
    {
        if ((uint)(_rowAt += Direction) < (uint)_rows.Count)
        {
            _row = _rows[_rowAt];
        }
        else if ((uint)(_blockAt + Direction) < (uint)Index.Fences.Length)
        {
            OpenBlock(_blockAt + Direction);
        }
        else if ((uint)(_sectionAt + Direction) < (uint)run.Footer.Sections.Length)
        {
            OpenSection(_sectionAt + Direction);
            OpenBlock(reverse ? Index.Fences.Length - 1 : 0);
        }
        else
        {
            return false;
        }

        return true;
    }

    private void OpenSection(int section)
    {
        if (section != _sectionAt)
        {
            ReadOnlySpan<byte> index = run.ReadIndex(section, _indexFrame, mayWait: true, mayKeep: false);
            _index.Clear();
            _index.WriteBytes(index);
            _sectionAt = section;
        }
    }

    private void OpenBlock(int block)
    {
        (int start, int length) = Index.FrameOf(block);
        _block.Clear();
        ReadOnlySpan<byte> rows = run.OpenBlock(Read(run.Footer.Sections[_sectionAt].Start + start, length), _sectionAt, Index, block, _block);
        if (_block.Length == 0)
        {
            _block.WriteBytes(rows);
        }

        _rows.Clear();
        for (int at = 0; at < rows.Length; at = _rows[^1].End)
        {
            _rows.Add(BlockRow.Read(rows, at));
        }

        (_blockAt, _rowAt) = (block, reverse ? _rows.Count - 1 : 0);
        _row = _rows[_rowAt];
    }

    private ReadOnlySpan<byte> Read(long offset, int length)
    {
        if (offset < _framesAt || offset + length > _framesAt + _frames.Length)
        {
            int count = (int)Math.Clamp(reverse ? 0 : Math.Min(2L * _frames.Length, ReadBytesMax), length, run.Bytes - offset);
            _frames.Clear();
            run.File.Read(_frames.Reserve(count), _framesAt = offset);
            if (count == ReadBytesMax)
            {
                run.File.Prefetch(offset + count, ReadsAhead * ReadBytesMax);
            }
        }

        return _frames.Written.Slice((int)(offset - _framesAt), length);
    }
}
