using Marekvs.Abstractions.Storage;
using Microsoft.Extensions.Logging;

namespace Marekvs.Storage.LiteDb;

/// <summary>
/// Readers share, the writer is alone: LiteDB ties snapshots to threads and to open cursors, so the store keeps
/// every use of it short and gives scans their snapshot itself (see <see cref="LiteDbScan"/>).
/// </summary>
internal sealed class LiteDbStore : IStore
{
    /// <summary>What a short row may add to the log: the pages of its document and of the index around it.</summary>
    private const long RowBytesMax = 16 * 1024;

    private const long RoomKept = 1024 * 1024;

    /// <summary>The file is compacted when this share of it is free, which bounds the write amplification.</summary>
    private const double FreeShareMin = 0.25;
    private const long FreeBytesMin = 1024 * 1024;

    private readonly ReaderWriterLockSlim _gate = new();
    private readonly List<LiteDbScan> _scans = [];
    private readonly DirectoryLock _lock;
    private readonly ILogger _logger;
    private readonly string _path;
    private readonly string _logPath;
    private LiteDbFile? _file;
    private StoreState _state;
    private ulong _durable;
    private Task _compaction = Task.CompletedTask;

    // The copy that commits are repeated on; null once it has missed one.
    private volatile CompactedCopy? _copy;
    private long? _inspectedCommits;
    private volatile bool _mustReopen;
    private volatile bool _isClosing;
    private volatile bool _isDisposed;

    public LiteDbStore(StorageContext context, DirectoryLock held)
    {
        _lock = held;
        _logger = context.Logger;
        _path = Path.Combine(context.Path, "rows.db");
        _logPath = Path.Combine(context.Path, "rows-log.db");
        _file = OpenFile(isRepair: false);
        _state = _file.State;
        _durable = _state.Watermark;
    }

    public ulong Watermark => Volatile.Read(ref _state).Watermark;

    public ulong DurableWatermark => Volatile.Read(ref _durable);

    public long SizeBytes => LengthOf(_path) + LengthOf(_logPath) + LengthOf(CompactedCopy.PathOf(_path));

    public bool IsReclaiming => !_compaction.IsCompleted;

    public byte[]? Get(ReadOnlySpan<byte> key)
    {
        // The span cannot be captured, and reading needs more copies of the key than this one anyway.
        byte[] copy = key.ToArray();
        return Read(file => file.Rows.Get(copy));
    }

    public IStoreScan Scan(ReadOnlySpan<byte> from, ReadOnlySpan<byte> to, bool reverse = false)
    {
        ObjectDisposedException.ThrowIf(_isDisposed, this);
        var scan = new LiteDbScan(this, from.ToArray(), to.ToArray(), reverse);

        // Not while a commit runs: it has to know which scans it must keep old rows for.
        _gate.EnterReadLock();
        try
        {
            lock (_scans)
            {
                _scans.Add(scan);
            }
        }
        finally
        {
            _gate.ExitReadLock();
        }

        return scan;
    }

    public void Commit(WriteBatch batch)
    {
        ArgumentNullException.ThrowIfNull(batch);
        Write("cannot be written; nothing of the batch was applied", file =>
        {
            long bytes = (2L * batch.ByteCount) + (batch.Count * RowBytesMax);
            if (!HasRoom(file.LogBytes + bytes))
            {
                EmptyLog(file);
            }

            EnsureRoom(file.LogBytes + bytes);
            ulong watermark = batch.Watermark ?? file.State.Watermark;
            KeepForScans(file.Rows, batch);
            file.Commit(rows => rows.Apply(batch), watermark);
            RepeatOnCopy(batch);
        });
    }

    public void Flush() => Write("cannot be flushed", EmptyLog);

    public void ReclaimDeleted()
    {
        if (IsReclaiming || _inspectedCommits == _state.Commits)
        {
            return;
        }

        // A delete also writes each of its pages to the log.
        Flush();
        (double share, long bytes) = (Read(static file => file.FreeShare), LengthOf(_path));
        if (share < FreeShareMin || share * bytes < FreeBytesMin)
        {
            _inspectedCommits = _state.Commits;
        }
        else if (FreeDiskBytes() >= (2 * (1 - share) * bytes) + CompactedCopy.WorkingBytes)
        {
            _inspectedCommits = _state.Commits;
            _compaction = Task.Factory.StartNew(Compact, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
        }
    }

    public void Dispose()
    {
        if (_isDisposed)
        {
            return;
        }

        _isClosing = true;
        Task.WaitAny(_compaction);
        try
        {
            Flush();
        }
        catch (StorageException e)
        {
            _logger.LogError(e, "Rows committed after watermark {Watermark} may not be in {Path}", _durable, _path);
        }
        finally
        {
            _isDisposed = true;
            CloseFile();
            _gate.Dispose();
            _lock.Dispose();
        }
    }

    /// <summary>Runs a short use of the database beside other readers.</summary>
    internal T Read<T>(Func<LiteDbFile, T> use)
    {
        ObjectDisposedException.ThrowIf(_isDisposed, this);
        ReopenIfNeeded();
        _gate.EnterReadLock();
        try
        {
            return use(_file ?? throw Failed("cannot be read", null));
        }
        catch (Exception e) when (e is not StorageException)
        {
            _mustReopen = true;
            throw Failed("cannot be read", e);
        }
        finally
        {
            _gate.ExitReadLock();
        }
    }

    internal void Forget(LiteDbScan scan)
    {
        lock (_scans)
        {
            _scans.Remove(scan);
        }
    }

    private static long LengthOf(string path) => new FileInfo(path) is { Exists: true } file ? file.Length : 0;

    private long FreeDiskBytes() => new DriveInfo(_path).AvailableFreeSpace;

    /// <summary>Fills a copy beside readers and commits, and switches to it. A failure leaves the store as it was.</summary>
    private void Compact()
    {
        try
        {
            using var copy = new CompactedCopy(_path);
            _copy = copy;
            try
            {
                while (!_isClosing && Read(file => _copy is not null && copy.CopyNext(file.Rows)))
                {
                    EnsureRoom(LengthOf(_logPath) + CompactedCopy.WorkingBytes);
                }

                SwitchTo(copy);
            }
            finally
            {
                _gate.EnterWriteLock();
                _copy = null;
                _gate.ExitWriteLock();
            }
        }
        catch (Exception e) when (e is StorageException or IOException or UnauthorizedAccessException or LiteDB.LiteException or OutOfMemoryException)
        {
            _logger.LogWarning(e, "{Path} could not be compacted", _path);
        }
    }

    private void SwitchTo(CompactedCopy copy)
    {
        _gate.EnterWriteLock();
        try
        {
            if (_isClosing || _copy is null)
            {
                return;
            }

            EnsureRoom(LengthOf(_logPath) + CompactedCopy.WorkingBytes);
            copy.Finish(_state);

            // Both files have the same rows from here on, so after a failure either may be opened.
            (_copy, _mustReopen) = (null, true);
            _file!.Checkpoint();
            Volatile.Write(ref _durable, _state.Watermark);
            CloseFile();
            copy.Replace();
            Reopen();
        }
        finally
        {
            _gate.ExitWriteLock();
        }
    }

    private void RepeatOnCopy(WriteBatch batch)
    {
        try
        {
            _copy?.Follow(batch);
        }
        catch (Exception e) when (e is not StorageException)
        {
            _copy = null;
            _logger.LogWarning(e, "{Path} could not be compacted", _path);
        }
    }

    /// <summary>Only new pages need room for that. A log of deletes may be far longer than the free space.</summary>
    private void EmptyLog(LiteDbFile file)
    {
        EnsureRoom(file.MissingBytes);
        file.Checkpoint();
        Volatile.Write(ref _durable, file.State.Watermark);
    }

    private bool HasRoom(long bytes) => FreeDiskBytes() >= bytes + RoomKept;

    /// <summary>LiteDB writes its log in the background and forgets a failure there, so room has to be certain before:
    /// for what is written now, and for moving all of the log into the file later.</summary>
    private void EnsureRoom(long bytes)
    {
        if (!HasRoom(bytes))
        {
            throw new StorageException(
                $"litedb in {_path} cannot be written: {FreeDiskBytes()} bytes are free on the disk; make room, writing goes on " +
                "by itself");
        }
    }

    private void Write(string failure, Action<LiteDbFile> use)
    {
        ObjectDisposedException.ThrowIf(_isDisposed, this);
        ReopenIfNeeded();
        _gate.EnterWriteLock();
        try
        {
            long before = _state.Commits;
            LiteDbFile file = _file ?? throw Failed(failure, null);
            try
            {
                use(file);
            }
            catch (Exception e) when (e is not StorageException)
            {
                // What LiteDB did before it failed is only sure after opening it again.
                Reopen();
                if (_state.Commits == before)
                {
                    throw Failed(failure, e);
                }

                _logger.LogWarning(e, "{Path} reported a failure, but the batch is in it", _path);
                return;
            }

            Volatile.Write(ref _state, file.State);
        }
        finally
        {
            _gate.ExitWriteLock();
        }
    }

    private void ReopenIfNeeded()
    {
        if (!_mustReopen)
        {
            return;
        }

        _gate.EnterWriteLock();
        try
        {
            if (_mustReopen)
            {
                Reopen();
            }
        }
        finally
        {
            _gate.ExitWriteLock();
        }
    }

    private void Reopen()
    {
        (_copy, _mustReopen) = (null, true);
        CloseFile();
        LiteDbFile file = OpenFile(isRepair: true);
        if (file.State.Commits < _state.Commits)
        {
            file.Dispose();
            throw new StorageException(
                $"litedb in {_path} lost batches that were not flushed; the node writes them again from its journal")
            {
                MustReopen = true,
            };
        }

        _file = file;
        _mustReopen = false;
        Volatile.Write(ref _state, file.State);
    }

    private LiteDbFile OpenFile(bool isRepair)
    {
        try
        {
            if (!isRepair)
            {
                CompactedCopy.Delete(_path);
            }

            return new LiteDbFile(_path, isRepair);
        }
        catch (Exception e) when (e is not StorageException)
        {
            throw Failed("cannot be opened", e);
        }
    }

    private void CloseFile()
    {
        try
        {
            _file?.Dispose();
        }
        catch (Exception e) when (e is not StorageException)
        {
            _logger.LogWarning(e, "{Path} was not closed cleanly", _path);
        }

        _file = null;
    }

    private void KeepForScans(RowTree rows, WriteBatch batch)
    {
        lock (_scans)
        {
            foreach (LiteDbScan scan in _scans)
            {
                scan.KeepOldRows(rows, batch);
            }
        }
    }

    private StorageException Failed(string what, Exception? cause)
    {
        string advice = cause switch
        {
            UnauthorizedAccessException => "give the user of this process write access to the directory",
            IOException io when io.Message.Contains("space", StringComparison.OrdinalIgnoreCase) =>
                "make room on the disk",
            IOException => "check the disk",
            null => "see the failure reported before",
            _ => "its files are damaged or missing: restore the directory from a backup or from another node",
        };
        return new StorageException($"litedb in {_path} {what} ({cause?.Message ?? "closed"}); {advice}", cause);
    }
}
