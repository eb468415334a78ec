using System.Buffers.Binary;
using System.Runtime.InteropServices;
using Marekvs.Abstractions.Crdt;

namespace Marekvs.Storage.RocksDb.Runs;

/// <summary>Writes one run from rows in ascending key order. Disposed before <see cref="Finish"/>, it deletes its file.</summary>
internal sealed class RunWriter(RunTable table, bool hasFilters, bool compresses) : IDisposable
{
    private const int BlockBytes = 4096;
    private const int SectionBytes = 128 * BlockBytes;
    private const int WriteBytes = 64 * 1024;
    private const int InlineValueBytesMax = 16 * 1024;

    /// <summary>The bounds of a run stay in memory, so they are rounded outwards to this length.</summary>
    private const int BoundBytesMax = 64;

    /// <summary>A long run is synced on the way, so that the journal's syncs never queue behind much of it.</summary>
    private const long SyncBytes = 16 * 1024 * 1024;

    /// <summary>After a frame that did not compress, so many are not tried.</summary>
    private const int PlainFrames = 7;

    private readonly long _id = table.TakeId();
    private readonly RecordWriter _block = new(BlockBytes);
    private readonly RecordWriter _output = new(WriteBytes + (4 * BlockBytes), kept: 4 * WriteBytes);

    // The frame of the block, if that was added whole.
    private readonly RecordWriter _copiedFrame = new(capacity: 0);
    private readonly List<BlockPlace> _blocks = [];
    private readonly List<byte[]> _blockSeparators = [];
    private readonly List<ulong> _hashes = [];
    private readonly List<Section> _sections = [];
    private readonly List<byte[]> _sectionSeparators = [];
    private IRunFile? _file;
    private byte[] _firstKey = [];
    private BlockRow _lastRow;
    private long _sectionAt;
    private long _written;
    private long _synced;
    private long _rows;
    private long _tombstones;
    private int _plainFrames;

    /// <summary>The length of the finished frames.</summary>
    private long Bytes => _written + _output.Length;

    private ReadOnlySpan<byte> LastKey => _lastRow.KeyIn(_block.Written);

    /// <summary>Where the next range begins if this run has enough bytes, and a key comes next; otherwise null.</summary>
    public byte[]? CutBefore(ReadOnlySpan<byte> key, long bytes) => _rows > 0 && Bytes > bytes ? Separators.Between(LastKey, key) : null;

    public void Add(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, bool isTombstone)
    {
        Begin(key, needsBlock: (long)_block.Length + key.Length + value.Length > BlockBytes);
        _rows++;
        if (hasFilters)
        {
            AddToFilter(key);
        }

        _tombstones += isTombstone ? 1 : 0;
        _lastRow = value.Length > InlineValueBytesMax ? WriteApart(key, value) : BlockRow.Write(_block, key, value, isTombstone ? RowForm.Tombstone : RowForm.Inline);
    }

    /// <summary>Adds the rows of a block without compressing them again. A short one is refused, so that it can join its neighbours.</summary>
    public bool TryAdd(in WholeBlock block)
    {
        if (!compresses || hasFilters || block.Content.Count < BlockBytes / 2)
        {
            return false;
        }

        Begin(BlockRow.Read(block.Content, 0).KeyIn(block.Content), needsBlock: true);
        _block.WriteBytes(block.Content);
        _copiedFrame.WriteBytes(block.Frame);
        (_rows, _lastRow) = (_rows + block.Rows, block.Last);
        return true;
    }

    /// <summary>Completes and syncs the file, but not its name.</summary>
    /// <param name="deleted">See <see cref="RunFooter.Deleted"/>.</param>
    /// <returns>The run, with one reference for the caller; null if it would say nothing.</returns>
    public Run? Finish(KeyInterval[] deleted)
    {
        var keys = new KeyInterval([], []);
        if (_rows > 0)
        {
            keys = new KeyInterval(_firstKey, LastKey.Length < BoundBytesMax ? [.. LastKey, 0] : KeyInterval.EndOfPrefix(LastKey[..BoundBytesMax]));
            EndBlock(separator: null);
        }
        else if (deleted.Length == 0)
        {
            return null;
        }

        var footer = new RunFooter(_rows, _tombstones, hasFilters, keys, Separators.Encode(_sectionSeparators), [.. _sections], deleted);
        footer.Write(_block);
        WriteBlock(mayCompress: false);
        WriteOutput().Sync();
        var run = new Run(_id, _file!, _written, footer, table.Memory);
        _file = null;
        return run;
    }

    public void Dispose()
    {
        if (_file is not null)
        {
            _file.Dispose();
            table.TryDelete(_id);
        }
    }

    private void Begin(ReadOnlySpan<byte> key, bool needsBlock)
    {
        if (_rows == 0)
        {
            _firstKey = key[..Math.Min(key.Length, BoundBytesMax)].ToArray();
        }
        else if (needsBlock || _lastRow.Form == RowForm.Reference || _copiedFrame.Length > 0)
        {
            EndBlock(Separators.Between(LastKey, key));
        }
    }

    private void AddToFilter(ReadOnlySpan<byte> key)
    {
        _hashes.Add(SectionIndex.HashOf(key));
        if (table.GroupOf(key) is [_, ..] group && (_block.Length == 0 || !LastKey.StartsWith(group)))
        {
            _hashes.Add(SectionIndex.HashOf(group));
        }
    }

    private BlockRow WriteApart(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        Span<byte> reference = stackalloc byte[BlockRow.ReferenceBytes];
        BinaryPrimitives.WriteInt64LittleEndian(reference, Bytes);
        BinaryPrimitives.WriteInt32LittleEndian(reference[sizeof(long)..], WriteFrame(value, mayCompress: true));
        return BlockRow.Write(_block, key, reference, RowForm.Reference);
    }

    /// <param name="separator">That of the next block; null after the last.</param>
    private void EndBlock(byte[]? separator)
    {
        _blocks.Add(new BlockPlace((int)(Bytes - _sectionAt), WriteBlock(mayCompress: true)));
        if (separator is not null && Bytes - _sectionAt < SectionBytes && _blocks.Count < SectionBytes / BlockBytes)
        {
            _blockSeparators.Add(separator);
        }
        else
        {
            EndSection();
            _sectionSeparators.AddRange(separator is null ? [] : [separator]);
        }

        if (_output.Length >= WriteBytes && WriteOutput() is var file && _written - _synced >= SyncBytes)
        {
            file.Sync();
            _synced = _written;
        }
    }

    private void EndSection()
    {
        SectionIndex.Write(_block, _blockSeparators, CollectionsMarshal.AsSpan(_blocks), CollectionsMarshal.AsSpan(_hashes));
        _sections.Add(new Section(_sectionAt, (int)(Bytes - _sectionAt), WriteBlock(mayCompress: false)));
        _sectionAt = Bytes;
        _blocks.Clear();
        _blockSeparators.Clear();
        _hashes.Clear();
    }

    private int WriteBlock(bool mayCompress)
    {
        int length = _copiedFrame.Length;
        if (length > 0)
        {
            Frame.Copy(_output, _copiedFrame.Written, Frame.SeedOf(_id, Bytes));
        }
        else
        {
            length = WriteFrame(_block.Written, mayCompress);
        }

        _block.Clear();
        _copiedFrame.Clear();
        return length;
    }

    /// <returns>The length of the frame.</returns>
    private int WriteFrame(ReadOnlySpan<byte> content, bool mayCompress)
    {
        (int start, bool isTried) = (_output.Length, mayCompress && compresses && _plainFrames-- <= 0);
        bool isCompressed = Frame.Write(_output, content, Frame.SeedOf(_id, Bytes), isTried);
        _plainFrames = isTried && !isCompressed ? PlainFrames : Math.Max(0, _plainFrames);
        return _output.Length - start;
    }

    private IRunFile WriteOutput()
    {
        (_file ??= table.Files.Create(_id)).Write(_output.Written, _written);
        _written += _output.Length;
        _output.Clear();
        return _file;
    }
}
