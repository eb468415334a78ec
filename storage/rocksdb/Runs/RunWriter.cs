using System.Runtime.InteropServices;
using Marekvs.Abstractions.Crdt;

namespace Marekvs.Storage.RocksDb.Runs;

/// <summary>Writes one run from rows in ascending key order. Disposed before <see cref="Finish"/>, it deletes its file.</summary>
internal sealed class RunWriter(RunTable table, bool hasFilters, bool compresses) : IDisposable
{
    private const int BlockBytes = 4096;
    private const int SectionBytes = 128 * BlockBytes;
    private const int WriteBytes = 64 * 1024;

    /// <summary>A long run is synced on the way, so that the journal's syncs never queue behind much of it.</summary>
    private const long SyncBytes = 16 * 1024 * 1024;

    /// <summary>After a block that did not compress, so many are not tried.</summary>
    private const int PlainBlocks = 7;

    private readonly long _id = table.TakeId();
    private readonly RecordWriter _block = new(BlockBytes);
    private readonly RecordWriter _output = new(WriteBytes + (4 * BlockBytes), kept: 4 * WriteBytes);
    private readonly List<(UInt128 First, int End)> _blocks = [];
    private readonly List<ulong> _hashes = [];
    private readonly List<Section> _sections = [];
    private IRunFile? _file;
    private UInt128 _blockFirst;
    private UInt128 _last;
    private long _sectionAt;
    private long _written;
    private long _synced;
    private long _rows;
    private long _tombstones;
    private int _plainBlocks;

    /// <summary>The length after which <see cref="EndsBefore"/> cuts the run.</summary>
    public long TargetBytes { get; init; } = long.MaxValue;

    /// <summary>The length of the finished frames.</summary>
    private long Bytes => _written + _output.Length;

    /// <summary>Whether a key belongs into the next run. Keys with one prefix stay together, because a range cannot divide them.</summary>
    public bool EndsBefore(ReadOnlySpan<byte> key) => Bytes > TargetBytes && KeyPrefix.Of(key) != _last;

    public void Add(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, bool isTombstone)
    {
        if (_block.Length > 0 && (long)_block.Length + key.Length + value.Length > BlockBytes)
        {
            EndBlock();
        }

        _last = KeyPrefix.Of(key);
        _blockFirst = _block.Length == 0 ? _last : _blockFirst;
        BlockRow.Write(_block, key, value, isTombstone);
        (_rows, _tombstones) = (_rows + 1, _tombstones + (isTombstone ? 1 : 0));
        if (hasFilters)
        {
            _hashes.Add(SectionIndex.HashOf(key));
        }
    }

    /// <summary>Completes and syncs the file, but not its name.</summary>
    /// <param name="deleted">See <see cref="RunFooter.Deleted"/>.</param>
    /// <returns>The run, with one reference for the caller; null if it would say nothing.</returns>
    public Run? Finish(KeyInterval[] deleted)
    {
        if (_rows > 0)
        {
            EndBlock();
            EndSection();
        }
        else if (deleted.Length == 0)
        {
            return null;
        }

        var footer = new RunFooter(_rows, _tombstones, hasFilters, _last, [.. _sections], deleted);
        footer.Write(_block);
        WriteFrame(compress: false);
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

    private void EndBlock()
    {
        bool isTried = compresses && _plainBlocks-- <= 0;
        _plainBlocks = !WriteFrame(isTried) && isTried ? PlainBlocks : Math.Max(0, _plainBlocks);
        _blocks.Add((_blockFirst, (int)(Bytes - _sectionAt)));
        if (Bytes - _sectionAt >= SectionBytes || _blocks.Count == SectionBytes / BlockBytes)
        {
            EndSection();
        }

        if (_output.Length >= WriteBytes && WriteOutput() is var file && _written - _synced >= SyncBytes)
        {
            file.Sync();
            _synced = _written;
        }
    }

    private void EndSection()
    {
        if (_blocks.Count == 0)
        {
            return;
        }

        long indexAt = Bytes;
        SectionIndex.Write(_block, CollectionsMarshal.AsSpan(_blocks), CollectionsMarshal.AsSpan(_hashes));
        WriteFrame(compress: false);
        _sections.Add(new Section(_blocks[0].First, _sectionAt, (int)(indexAt - _sectionAt), (int)(Bytes - indexAt)));
        _sectionAt = Bytes;
        _blocks.Clear();
        _hashes.Clear();
    }

    private bool WriteFrame(bool compress)
    {
        bool isCompressed = Frame.Write(_output, _block.Written, Frame.SeedOf(_id, Bytes), compress);
        _block.Clear();
        return isCompressed;
    }

    private IRunFile WriteOutput()
    {
        (_file ??= table.Files.Create(_id)).Write(_output.Written, _written);
        _written += _output.Length;
        _output.Clear();
        return _file;
    }
}
