using System.Numerics;
using Marekvs.Abstractions;
using Marekvs.Storage.RocksDb.Native;

namespace Marekvs.Storage.RocksDb;

/// <summary>Switches automatic compaction on and off, and fits compactions to the free disk space. After one has run out of space it
/// stays off, since each retry would fill the disk again and make flushes fail. While it is off, level 0 does not stall writes.</summary>
internal sealed class CompactionControl : IDisposable
{
    /// <summary>The least input of a compaction, and the least gain in space that is worth another attempt.</summary>
    private const long StepBytesMin = 8 * 1024 * 1024;

    /// <summary>Writes wait for compaction when level 0 has this many files.</summary>
    private const int UsualFilesMax = 20;
    private const int TightFilesMax = RocksDbSettings.NewFilesMerged + 1;

    private const int EarlyFilesMerged = 2;

    private readonly Database _db;
    private readonly string _path;
    private readonly Lock _lock = new();
    private (long Step, long Base, long File) _limits = LimitsOf(RocksDbSettings.CompactionBytesMax, RocksDbSettings.BufferBytes);
    private long? _spaceAtFailure;
    private bool _isWanted;
    private bool _isSuspended;
    private bool _isEarly;
    private bool _isDisposed;

    // What RocksDB was told last; null if it reported an error.
    private bool? _isOn = false;

    public CompactionControl(Database db, string path)
    {
        (_db, _path) = (db, path);
        db.Compactions.OutOfSpace += NoteOutOfSpace;
    }

    /// <summary>Whether automatic compaction is to run, space permitting. At first it is not.</summary>
    public bool IsWanted
    {
        get => _isWanted;
        set => Change(() => _isWanted = value);
    }

    /// <summary>Whether the last compaction ran out of space, and there is no more of it now.</summary>
    public bool IsOutOfSpace
    {
        get
        {
            lock (_lock)
            {
                return _spaceAtFailure is not null;
            }
        }
    }

    /// <summary>The size of a write buffer, which those of levels and files follow. It takes effect with <see cref="FitToDisk"/>.</summary>
    public long BufferBytes { get; set; } = RocksDbSettings.BufferBytes;

    /// <summary>Whether compactions are smaller than usual for lack of space.</summary>
    public bool IsDiskTight => _limits.Step < RocksDbSettings.CompactionBytesMax;

    /// <summary>What the largest compaction needs, less what a running one has written.</summary>
    public long NeededBytes => Math.Max(0, CompactionSize.Largest(_db) - (Measure(UnfinishedBytes) ?? 0));

    /// <summary>Unlimited if the file system does not tell.</summary>
    public static long FreeBytesOf(string path) => Measure(() => new DriveInfo(path).AvailableFreeSpace) ?? long.MaxValue;

    /// <summary>Keeps automatic compactions from starting until <see cref="Resume"/>.</summary>
    /// <returns>False if RocksDB reports an error.</returns>
    public bool TrySuspend() => Change(() => _isSuspended = true);

    public void Resume() => Change(() => _isSuspended = false);

    /// <summary>Sets whether level 0 is compacted although it has few files. That has no effect while the disk is tight.</summary>
    public void CompactEarly(bool isWanted) => Change(() =>
    {
        if (_isEarly != (isWanted && !IsDiskTight))
        {
            _isEarly = !_isEarly;
            _db.TrySetOptions(("level0_file_num_compaction_trigger", _isEarly ? EarlyFilesMerged : RocksDbSettings.NewFilesMerged));
        }
    });

    /// <summary>A manual compaction has succeeded, so the next automatic one may have less to write.</summary>
    public void NoteCompacted() => Change(() => _spaceAtFailure = null);

    /// <summary>Limits a compaction to half of the free space, and ends the pause if that has grown. Until then, manual ones take the smallest steps.</summary>
    /// <remarks>Level 0 is compacted as a whole, with the level below, so those two have to be kept small instead. So do files.</remarks>
    public void FitToDisk() => Change(() =>
    {
        long free = FreeBytesOf(_path);
        _spaceAtFailure = free > _spaceAtFailure + StepBytesMin ? null : _spaceAtFailure;

        // Rounded, because setting an option writes a file.
        long half = 1L << BitOperations.Log2((ulong)free / 2);
        long step = _spaceAtFailure is null ? Math.Clamp(half, StepBytesMin, RocksDbSettings.CompactionBytesMax) : StepBytesMin;
        (long Step, long Base, long File) limits = LimitsOf(step, BufferBytes);
        if (limits != _limits)
        {
            _limits = limits;
            _db.TrySetOptions(
                ("max_compaction_bytes", limits.Step),
                ("max_bytes_for_level_base", limits.Base),
                ("target_file_size_base", limits.File),
                ("level0_slowdown_writes_trigger", IsDiskTight ? TightFilesMax : UsualFilesMax));
        }
    });

    public void Dispose() => Change(() => _isDisposed = true);

    private static (long Step, long Base, long File) LimitsOf(long step, long bufferBytes) => (
        step,
        Math.Min(bufferBytes * RocksDbSettings.NewFilesMerged, step < RocksDbSettings.CompactionBytesMax ? step / 2 : long.MaxValue),
        RocksDbSettings.FileBytes(Math.Min(bufferBytes, step / 16)));

    private static long? Measure(Func<long> bytes)
    {
        try
        {
            return bytes();
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }

    /// <summary>Too low a figure costs one more attempt.</summary>
    private void NoteOutOfSpace() => OutOfMemoryGuard.Run(() => Change(() => _spaceAtFailure = Measure(SpaceOfFailedCompaction) ?? 0));

    /// <summary>Includes its unfinished files, if they are still there.</summary>
    private long SpaceOfFailedCompaction() => UnfinishedBytes() + new DriveInfo(_path).AvailableFreeSpace;

    private long UnfinishedBytes() => Math.Max(0, new DirectoryInfo(_path).EnumerateFiles("*.sst").Sum(static file => file.Length) - _db.FileBytes);

    private bool Change(Action change)
    {
        lock (_lock)
        {
            if (_isDisposed)
            {
                return false;
            }

            change();
            bool isOn = _isWanted && !_isSuspended && _spaceAtFailure is null;
            _isOn = _isOn == isOn || _db.TrySetOptions(("disable_auto_compactions", isOn ? 0 : 1)) ? isOn : null;
            return _isOn is not null;
        }
    }
}
