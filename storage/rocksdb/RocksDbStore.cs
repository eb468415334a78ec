using System.Buffers.Binary;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Storage;
using Marekvs.Storage.RocksDb.Native;
using Microsoft.Extensions.Logging;

namespace Marekvs.Storage.RocksDb;

/// <summary>
/// One column family without a write-ahead log: a batch lies in memory until a flush writes it to a file. Flushes
/// happen in commit order and a batch never spans two of them, so what a crash leaves is always a whole prefix of the
/// batches; the watermark is a row of each batch, so it always fits what is there. A large batch
/// becomes files at once, after all before it have.
/// </summary>
internal sealed class RocksDbStore : IStore
{
    /// <summary>What a native batch adds: its head with the watermark's row, and for each row an operation, two lengths
    /// and the prefix of its key.</summary>
    private const int NativeHeaderBytes = 64;
    private const int NativeRowBytesMax = 1 + 5 + 5 + 1;

    /// <summary>What a write buffer adds to a row: lengths, a sequence number and the links of its skip list.</summary>
    private const int BufferRowBytes = 24;

    /// <summary>While loads come, new files are merged only when they are so many. Each load leaves a small one whose rows lie between
    /// all those before; and while a merge runs, large ones do not get past it to the last level.</summary>
    private const int LoadedFilesMax = 128;

    /// <summary>A batch that deletes this many write buffers' worth drops whole files. Less is not worth interrupting a compaction.</summary>
    private const int DroppedBuffersMin = 32;

    private readonly Database _db;
    private readonly string _path;
    private readonly ILogger _logger;
    private readonly CompactionControl _control;
    private readonly RangeCompactor _compactor;
    private readonly SpaceReclaimer _reclaimer;
    private readonly ReadCompaction _reads;
    private readonly SortedFiles _files;
    private readonly long? _givenCacheBytes;
    private readonly long? _givenBufferBytes;
    private readonly int? _givenThreads;
    private readonly long _processFilesMax = OpenFiles.Max;
    private int _openFilesMax;
    private long _bufferBytes;
    private long _wantedBufferBytes;
    private long _errorsBefore;
    private ulong _watermark;
    private ulong _durable;

    // Files are merged from when the first checkpoint is in one; see RocksDbSettings.
    private bool _hasCheckpoint;
    private bool _isLoading;
    private readonly Lock _closing = new();
    private volatile bool _isDisposed;

    public RocksDbStore(StorageContext context)
    {
        _path = context.Path;
        _logger = context.Logger;
        _givenCacheBytes = RocksDbSettings.Size(context.Settings, "blockCache");
        _givenBufferBytes = RocksDbSettings.Size(context.Settings, "writeBuffer");
        _givenThreads = RocksDbSettings.CompactionThreads(context.Settings);
        _bufferBytes = RocksDbSettings.OpeningBufferBytes(context.Settings);
        _wantedBufferBytes = _givenBufferBytes ?? RocksDbSettings.BufferBytes;
        BatchBytes = 2 * _wantedBufferBytes;
        _openFilesMax = OpenFiles.ShareOfStore(_processFilesMax);
        try
        {
            _db = new Database(context.Path, RocksDbSettings.Build(context.Settings), _givenCacheBytes ?? RocksDbSettings.CacheBytes);
            try
            {
                _watermark = WatermarkOf(_db.Get(RowKey.Watermark));
                _durable = _watermark;
                _files = new SortedFiles(_db, _path);
                _control = new CompactionControl(_db, _path) { BufferBytes = _wantedBufferBytes };
                _compactor = new RangeCompactor(_db, _control, _givenThreads ?? 1);
                _reclaimer = new SpaceReclaimer(_db, _control, _compactor);
                _reads = new ReadCompaction(_db, _control);
            }
            catch
            {
                _db.Dispose();
                throw;
            }
        }
        catch (RocksDbException e)
        {
            throw RocksDbFailure.At("cannot be opened", _path, e);
        }
    }

    public ulong Watermark => Volatile.Read(ref _watermark);

    /// <remarks>Full write buffers reach files without a <see cref="Flush"/>; reading the watermark's row from files
    /// only tells how far that went.</remarks>
    public ulong DurableWatermark
    {
        get
        {
            ObjectDisposedException.ThrowIf(_isDisposed, this);
            try
            {
                Volatile.Write(ref _durable, WatermarkOf(_db.GetPersisted(RowKey.Watermark)));
            }
            catch (RocksDbException e)
            {
                // What was durable stays so; a lower figure only makes the caller keep its journal longer.
                _logger.LogWarning(e, "The durable watermark of {Path} cannot be read", _path);
            }

            return Volatile.Read(ref _durable);
        }
    }

    /// <remarks>Figures are asked for from anywhere at any time, so also while the store is being closed.</remarks>
    public long SizeBytes
    {
        get
        {
            lock (_closing)
            {
                return _isDisposed ? 0 : _db.FileBytes;
            }
        }
    }

    /// <inheritdoc cref="SizeBytes"/>
    public long CompactionBytes
    {
        get
        {
            lock (_closing)
            {
                return _isDisposed ? 0 : _control.NeededBytes;
            }
        }
    }

    public long BatchBytes { get; }

    public bool IsReclaiming => _reclaimer.IsBusy;

    /// <inheritdoc cref="SizeBytes"/>
    public bool IsWriting
    {
        get
        {
            lock (_closing)
            {
                return !_isDisposed && (IsReclaiming || _db.IsWriting);
            }
        }
    }

    public bool CanLoad => true;

    /// <summary>The failures that stop writes. A compaction that runs out of space does not.</summary>
    private long StoppingErrors => _db.BackgroundErrors - _db.Compactions.Failures;

    public byte[]? Get(ReadOnlySpan<byte> key)
    {
        ObjectDisposedException.ThrowIf(_isDisposed, this);
        _reads.NoteLookups(1);
        var row = new RowKey(key, stackalloc byte[RowKey.StackBytes]);
        try
        {
            return _db.Get(row.Bytes);
        }
        catch (RocksDbException e)
        {
            throw RocksDbFailure.At("cannot be read", _path, e);
        }
    }

    public byte[]?[] MultiGet(IReadOnlyList<byte[]> keys)
    {
        ObjectDisposedException.ThrowIf(_isDisposed, this);
        _reads.NoteLookups(keys.Count);
        try
        {
            return _db.MultiGet(RowKey.Concatenate(keys, out nint[] lengths), lengths);
        }
        catch (RocksDbException e)
        {
            throw RocksDbFailure.At("cannot be read", _path, e);
        }
    }

    public IStoreScan Scan(ReadOnlySpan<byte> from, ReadOnlySpan<byte> to, bool reverse = false) =>
        Open(from, to, reverse ? ScanKind.Reverse : ScanKind.Forward);

    public IStoreScan ScanOnce(ReadOnlySpan<byte> from, ReadOnlySpan<byte> to) => Open(from, to, ScanKind.Once);

    public void Commit(WriteBatch batch)
    {
        ArgumentNullException.ThrowIfNull(batch);
        ObjectDisposedException.ThrowIf(_isDisposed, this);

        if (!_control.IsWanted && _hasCheckpoint && !_isLoading)
        {
            Flush();
        }

        ResizeBuffers();
        _control.FitToDisk();
        _control.CompactEarly(isWanted: false);
        List<DeletedRange> largeRanges = _reclaimer.Inspect(batch);
        if (largeRanges.Sum(static range => range.Bytes) >= DroppedBuffersMin * _bufferBytes)
        {
            _compactor.DropFiles(largeRanges, () => WriteToBuffer(batch));
        }
        else if (!batch.Parts.All(static part => part.IsSorted) || BufferedBytes(batch) < _bufferBytes / 2 || !TryWriteFile(batch))
        {
            // Smaller files would be merged with the large ones more often than those of full buffers are.
            WriteToBuffer(batch);
        }

        Volatile.Write(ref _watermark, batch.Watermark ?? _watermark);
        _hasCheckpoint |= batch.Watermark is not null;
        _reclaimer.NoteCommitted(largeRanges);
    }

    public void Load(WriteBatch batch)
    {
        ArgumentNullException.ThrowIfNull(batch);
        _isLoading = true;
        Flush();
        try
        {
            _control.IsWanted = _files.NewFiles >= (_control.IsWanted ? RocksDbSettings.NewFilesMerged : LoadedFilesMax);
            _files.Load(batch);
        }
        catch (RocksDbException e)
        {
            throw RocksDbFailure.AtWriting("cannot be written", _path, e);
        }
    }

    public void EndLoads()
    {
        _isLoading = false;
        Flush();
    }

    public void Flush()
    {
        ObjectDisposedException.ThrowIf(_isDisposed, this);
        try
        {
            _db.Flush();
            _errorsBefore = Math.Max(_errorsBefore, StoppingErrors);
            _control.IsWanted |= !_isLoading;
        }
        catch (RocksDbException e)
        {
            throw RocksDbFailure.AtWriting("cannot be flushed", _path, e);
        }
    }

    public void Reclaim() => Reclaim(_reclaimer.AddAll);

    public void ReclaimDeleted()
    {
        if (!_isLoading)
        {
            Reclaim(_reclaimer.AddWorthwhile);

            // A node that is only read never flushes, and only a tight disk needs compaction to wait for that.
            _control.IsWanted |= !_control.IsDiskTight;
        }
    }

    public StoreMemory Resize(StoreMemory offer)
    {
        long choose(long? given, long offered) => given is long bytes && (bytes < offered || !offer.IsLimit) ? bytes : offered;
        long cache = choose(_givenCacheBytes, offer.CacheBytes);
        long buffer = choose(_givenBufferBytes, offer.WriteBufferBytes / RocksDbSettings.WriteBuffersMax);
        long givenAdditional = Math.Clamp((offer.ThreadBytesMax ?? long.MaxValue) / Limits.CompactionThreadBytes, 0, (_givenThreads ?? 1) - 1);
        int autoAdditional = _givenThreads is null ? RocksDbSettings.AutoCompactionThreads(Environment.ProcessorCount, cache) - 1 : 0;
        Volatile.Write(ref _wantedBufferBytes, buffer);
        lock (_closing)
        {
            if (!_isDisposed)
            {
                _db.Cache.Resize(cache - ((long)autoAdditional * Limits.CompactionThreadBytes));
                _compactor.SetThreads(1 + (int)givenAdditional + autoAdditional);
                RaiseOpenFiles(RocksDbSettings.OpenFilesMax(cache, _processFilesMax));
            }
        }

        return new StoreMemory(cache, buffer * RocksDbSettings.WriteBuffersMax) { ThreadBytes = givenAdditional * Limits.CompactionThreadBytes };
    }

    public void ClearCache()
    {
        lock (_closing)
        {
            if (!_isDisposed)
            {
                _db.Cache.Clear();
            }
        }
    }

    public void Dispose()
    {
        if (_isDisposed)
        {
            return;
        }

        try
        {
            Flush();
        }
        catch (StorageException e)
        {
            _logger.LogError(e, "Rows committed after watermark {Watermark} are not in the files", DurableWatermark);
        }
        finally
        {
            _reads.Dispose();
            _reclaimer.Dispose();
            _control.Dispose();
            lock (_closing)
            {
                _isDisposed = true;
                _db.Dispose();
            }
        }
    }

    private void Reclaim(Action addCompactions)
    {
        ObjectDisposedException.ThrowIf(_isDisposed, this);
        try
        {
            _control.FitToDisk();
            addCompactions();
        }
        catch (RocksDbException e)
        {
            throw RocksDbFailure.At("cannot be compacted", _path, e);
        }
    }

    private RocksDbScan Open(ReadOnlySpan<byte> from, ReadOnlySpan<byte> to, ScanKind kind)
    {
        ObjectDisposedException.ThrowIf(_isDisposed, this);
        _reads.NoteScan();
        byte[] end = to.Length == 0 ? RowKey.End : RowKey.ToArray(to);
        return new RocksDbScan(_db, _path, RowKey.ToArray(from), end, kind);
    }

    /// <summary>It is never lowered: the cache shrinks when memory is short, and that must not wait for the options file.</summary>
    private void RaiseOpenFiles(int files)
    {
        if (files > _openFilesMax)
        {
            _db.SetDatabaseOption("max_open_files", _openFilesMax = files);
        }
    }

    /// <summary>Setting an option writes a file, so it is left to the thread that commits.</summary>
    private void ResizeBuffers()
    {
        long bytes = Volatile.Read(ref _wantedBufferBytes);
        if (bytes == _bufferBytes)
        {
            return;
        }

        _bufferBytes = bytes;
        _db.TrySetOptions(("write_buffer_size", bytes));
        _control.BufferBytes = bytes;
    }

    private bool TryWriteFile(WriteBatch batch)
    {
        if (_files.AreTooMany || _control.IsDiskTight)
        {
            if (batch.ByteCount < _bufferBytes)
            {
                return false;
            }

            // The buffer would hold two more copies of this batch. An empty write waits for compaction just the same.
            WriteToBuffer(new WriteBatch());
        }

        try
        {
            _db.Flush();
            return _files.TryIngest(batch);
        }
        catch (RocksDbException e)
        {
            throw RocksDbFailure.AtWriting("cannot be written", _path, e);
        }
    }

    private void WriteToBuffer(WriteBatch batch)
    {
        // The native batch and the write buffer each take a copy.
        HeapRoom.OfProcess.Pace(2 * batch.ByteCount);
        using NativeBatch native = WithRoomFor(batch);
        Span<byte> buffer = stackalloc byte[RowKey.StackBytes];
        foreach (BatchRow row in batch)
        {
            Append(native, row, buffer);
        }

        if (batch.Watermark is { } watermark)
        {
            Span<byte> encoded = stackalloc byte[sizeof(ulong)];
            BinaryPrimitives.WriteUInt64LittleEndian(encoded, watermark);
            native.Put(RowKey.Watermark, encoded);
        }

        SpinWait wait = default;
        while (!TryWrite(native))
        {
            wait.SpinOnce();
        }
    }

    private static long BufferedBytes(WriteBatch batch) => batch.ByteCount + ((long)batch.Count * BufferRowBytes);

    /// <summary>A native batch with room for all rows, as one that grows is copied each time. None is kept: it would never
    /// give back what the largest took.</summary>
    private static NativeBatch WithRoomFor(WriteBatch batch)
    {
        long bytes = NativeHeaderBytes + batch.ByteCount + ((long)batch.Count * NativeRowBytesMax);
        return new NativeBatch(bytes);
    }

    /// <summary>Writes a batch.</summary>
    /// <returns>False when it has to wait, since much is on its way to files.</returns>
    private bool TryWrite(NativeBatch native)
    {
        try
        {
            _db.Write(native);
            return true;
        }
        catch (RocksDbException e) when (RocksDbFailure.IsWait(e) && StoppingErrors <= _errorsBefore)
        {
            return false;
        }
        catch (RocksDbException e)
        {
            throw RocksDbFailure.AtWriting("cannot be written", _path, e);
        }
    }

    private static void Append(NativeBatch native, in BatchRow row, Span<byte> buffer)
    {
        ReadOnlySpan<byte> key = new RowKey(row.Key, buffer).Bytes;
        if (row.Operation == BatchOperation.Put)
        {
            native.Put(key, row.Value);
        }
        else if (row.Operation == BatchOperation.Delete)
        {
            native.Delete(key);
        }
        else if (row.Key.SequenceCompareTo(row.Value) < 0)
        {
            native.DeleteRange(key, RowKey.ToArray(row.Value));
        }
    }

    private static ulong WatermarkOf(byte[]? row) =>
        row is { Length: sizeof(ulong) } ? BinaryPrimitives.ReadUInt64LittleEndian(row) : 0;
}
