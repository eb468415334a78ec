using Marekvs.Abstractions;
using Marekvs.Abstractions.Storage;
using Microsoft.Extensions.Logging;

namespace Marekvs.Storage.RocksDb.Runs;

/// <summary>Keeps the rows of some tables in runs, and all others in another store. A batch is committed when that store has its
/// other rows and the new manifest. See ../DESIGN.md.</summary>
internal sealed class RunStore : IStore
{
    /// <summary>Deletes are reclaimed when they have left one in this many bytes of a range.</summary>
    private const int GarbageShare = 8;

    /// <summary>While nothing is written, a range is merged if newer rows may replace one in this many of its bytes.</summary>
    private const int IdleReplacedShare = 3;

    /// <summary>Replaces both on a full disk.</summary>
    private const int FullDiskShare = 64;

    private readonly IStore _others;
    private readonly RunTable _table;
    private readonly Compactor _compactor;
    private readonly RunSettings _settings;
    private readonly ILogger _logger;
    private bool _isIdle;
    private bool _isDisposed;

    /// <summary>Takes over the other store, and the rows that it has of the tables.</summary>
    /// <exception cref="StorageException">The runs cannot be opened; the other store has been disposed.</exception>
    public RunStore(IStore others, IRunFiles files, LookupTables tables, RunSettings settings, ILogger logger)
    {
        (_others, _settings, _logger) = (others, settings, logger);
        try
        {
            _table = new RunTable(others, files, tables, logger);
            RunMigration.Complete(others, _table, settings, logger);
            _compactor = new Compactor(_table, settings, logger);
        }
        catch (Exception e) when (RunFailure.Is(e) || e is StorageException)
        {
            _table?.Dispose();
            others.Dispose();
            throw e as StorageException ?? RunFailure.At("cannot be opened", files, e);
        }
    }

    public ulong Watermark => _others.Watermark;

    public ulong DurableWatermark => _others.DurableWatermark;

    public long SizeBytes => _others.SizeBytes + _table.Current.Bytes + _table.ObsoleteBytes;

    public long CompactionBytes => Math.Max(_others.CompactionBytes, Math.Min(_table.Current.Bytes, _table.Current.Ranges.Max(static range => range.Bytes)));

    public long BatchBytes => _others.BatchBytes;

    public bool IsReclaiming => _compactor.IsReclaiming || _others.IsReclaiming;

    public bool IsWriting => _compactor.IsBusy || _others.IsWriting;

    public bool CanLoad => _others.CanLoad;

    /// <summary>Whether a store has been given runs, and cannot be read without them.</summary>
    public static bool IsInUse(IStore others, LookupTables tables) => others.Get([tables.First]) is not null;

    public byte[]? Get(ReadOnlySpan<byte> key)
    {
        if (!IsInTable(key))
        {
            return _others.Get(key);
        }

        using RunLayout layout = _table.Acquire();
        return Get(layout, key, budget: null);
    }

    public bool TryGetAtOnce(ReadOnlySpan<byte> key, out byte[]? value)
    {
        if (!IsInTable(key))
        {
            return _others.TryGetAtOnce(key, out value);
        }

        using RunLayout layout = _table.AcquireCommitted();
        return TryGet(layout, key, out value);
    }

    /// <remarks>The first pass asks the disk for all blocks that the page cache lacks, so the waits of the second overlap.</remarks>
    public byte[]?[] MultiGet(IReadOnlyList<byte[]> keys)
    {
        if (!keys.All(key => IsInTable(key)))
        {
            return [.. keys.Select(key => Get(key))];
        }

        using RunLayout layout = _table.Acquire();
        byte[]?[] values = new byte[]?[keys.Count];
        int[] missed = [.. Enumerable.Range(0, keys.Count).Where(i => !TryGet(layout, keys[i], out values[i]))];
        Array.ForEach(missed, i => values[i] = Get(layout, keys[i], budget: null));
        return values;
    }

    public IStoreScan Scan(ReadOnlySpan<byte> from, ReadOnlySpan<byte> to, bool reverse = false) =>
        IsOutsideTable(from, to) ? _others.Scan(from, to, reverse) : Open(from, to, reverse, (low, high) => _others.Scan(low, high, reverse));

    public IStoreScan ScanOnce(ReadOnlySpan<byte> from, ReadOnlySpan<byte> to) =>
        IsOutsideTable(from, to) ? _others.ScanOnce(from, to) : Open(from, to, reverse: false, (low, high) => _others.ScanOnce(low, high));

    public IStoreScan? TryScanAtOnce(ReadOnlySpan<byte> from, ReadOnlySpan<byte> to, bool reverse) => IsInTable(from) && IsInTable(to)
        ? new RunScan(_table.AcquireCommitted(), _table.Files, WalkOver(new KeyInterval(from.ToArray(), to.ToArray()), reverse, new ReadBudget()))
        : null;

    public IReadOnlyList<(byte[] From, byte[] To)> FindDamage() =>
        _table.Current is var layout && Array.Exists(layout.Runs, static run => !run.Damage.IsEmpty)
            ? [.. layout.Ranges.SelectMany(static range => range.FindDamage()).Select(static keys => (keys.From, keys.To))]
            : [];

    public void Commit(WriteBatch batch) => Write(batch, _others.Commit);

    public void Load(WriteBatch batch) => Write(batch, _others.Load);

    public void EndLoads() => WriteOthers(_others.EndLoads);

    public void Flush() => _table.Flush();

    public void Reclaim() => Reclaim(_others.Reclaim, FullDiskShare, FullDiskShare, isUrgent: true);

    public void ReclaimDeleted()
    {
        (bool wasIdle, _isIdle) = (_isIdle, true);
        Reclaim(_others.ReclaimDeleted, GarbageShare, wasIdle ? IdleReplacedShare : 0, isUrgent: false);
    }

    /// <remarks>The indexes are on the managed heap, and may take half as much as the other store's cache.</remarks>
    public StoreMemory Resize(StoreMemory offer)
    {
        StoreMemory taken = _others.Resize(offer);
        _table.Memory.BytesMax = taken.CacheBytes / 2;
        if (_table.Memory.Bytes > _table.Memory.BytesMax)
        {
            _table.ForgetIndexes();
        }

        return taken;
    }

    public void ClearCache()
    {
        _others.ClearCache();
        _table.ForgetIndexes();
    }

    public void Dispose()
    {
        if (_isDisposed)
        {
            return;
        }

        _isDisposed = true;
        try
        {
            _compactor.Dispose();
            DeleteObsolete();
        }
        catch (StorageException e)
        {
            _logger.LogWarning(e, "The last merges in {Path} are lost, and will be repeated", _table.Files.Path);
        }
        finally
        {
            _table.Dispose();
            _others.Dispose();
        }
    }

    private bool IsInTable(ReadOnlySpan<byte> key) => key is [byte table, ..] && table >= _table.Tables.First && table <= _table.Tables.Last;

    private bool IsOutsideTable(ReadOnlySpan<byte> from, ReadOnlySpan<byte> to) =>
        from.SequenceCompareTo(_table.Keys.To) >= 0 || (!to.IsEmpty && to.SequenceCompareTo(_table.Keys.From) <= 0);

    private Walk WalkOver(KeyInterval keys, bool reverse, ReadBudget? budget) =>
        new(keys, reverse, _table.GroupOf(keys.From) is [_, ..] group && keys.To.AsSpan().StartsWith(group) ? SectionIndex.HashOf(group) : null, budget);

    private bool TryGet(RunLayout layout, ReadOnlySpan<byte> key, out byte[]? value)
    {
        var budget = new ReadBudget();
        value = Get(layout, key, budget);
        return !budget.HasStalled;
    }

    private byte[]? Get(RunLayout layout, ReadOnlySpan<byte> key, ReadBudget? budget)
    {
        try
        {
            return layout.Get(key, budget);
        }
        catch (Exception e) when (RunFailure.Is(e))
        {
            throw RunFailure.At("cannot be read", _table.Files, e);
        }
    }

    private IStoreScan Open(ReadOnlySpan<byte> from, ReadOnlySpan<byte> to, bool reverse, Func<byte[], byte[], IStoreScan> openOthers)
    {
        KeyInterval table = _table.Keys;
        Walk own = WalkOver(table.Intersect(new KeyInterval(from.ToArray(), to.IsEmpty ? table.To : to.ToArray())), reverse, budget: null);
        (bool hasLower, bool hasUpper) = (from.SequenceCompareTo(table.From) < 0, to.IsEmpty || to.SequenceCompareTo(table.To) > 0);
        if (!hasLower && !hasUpper)
        {
            return new RunScan(_table.Acquire(), _table.Files, own);
        }

        // No commit may come between the parts of the snapshot.
        lock (_table.Changing)
        {
            List<IStoreScan> scans = hasLower ? [openOthers(from.ToArray(), table.From)] : [];
            scans.Add(new RunScan(_table.AcquireCommitted(), _table.Files, own));
            scans.AddRange(hasUpper ? [openOthers(table.To, to.ToArray())] : []);
            return new ChainedScan(reverse ? [.. Enumerable.Reverse(scans)] : scans);
        }
    }

    private void Write(WriteBatch batch, Action<WriteBatch> write)
    {
        ArgumentNullException.ThrowIfNull(batch);
        ObjectDisposedException.ThrowIf(_isDisposed, this);
        _compactor.WaitForRoom();
        try
        {
            Run[] runs = WriteRuns(batch.Parts);
            if (runs.Length == 0)
            {
                WriteOthers(() => write(batch));
                return;
            }

            long fullBytes = _settings.Policy.RangeBytes(_table.Current.Bytes) / 2;
            _table.Commit(
                runs,
                range => runs.Aggregate<Run, IEnumerable<RunRange>>([range], (parts, run) => parts.SelectMany(part => part.With(run, fullBytes))),
                manifest => write(OtherRows(batch, manifest)));
        }
        catch (Exception e) when (RunFailure.Is(e))
        {
            throw RunFailure.At("cannot be written", _table.Files, e);
        }

        _isIdle = false;
        OutOfMemoryGuard.Run(_compactor.Start);
    }

    /// <summary>Writes a run for each part that concerns the tables, in parallel.</summary>
    private Run[] WriteRuns(IReadOnlyList<WriteBatch> parts)
    {
        Task<Run?>[] writes = [.. parts.Select(part => new Task<Run?>(() => WriteRun(part)))];
        int elsewhere = _settings.Threads == 0 ? 0 : writes.Length - 1;
        Array.ForEach(writes[..elsewhere], static write => write.Start(TaskScheduler.Default));
        Array.ForEach(writes[elsewhere..], static write => write.RunSynchronously(TaskScheduler.Default));
        try
        {
            return [.. Task.WhenAll(writes).GetAwaiter().GetResult().OfType<Run>()];
        }
        catch
        {
            writes.Where(static done => done.IsCompletedSuccessfully).Select(static done => done.Result).OfType<Run>().ToList().ForEach(_table.Discard);
            throw;
        }
    }

    private Run? WriteRun(WriteBatch part)
    {
        if (!part.IsSorted)
        {
            part.Sort();
        }

        using var writer = new RunWriter(_table, hasFilters: true, compresses: false);
        List<KeyInterval> deleted = [];
        foreach (BatchRow row in part)
        {
            if (row.Operation == BatchOperation.DeleteRange)
            {
                deleted.Add(_table.Keys.Intersect(new KeyInterval(row.Key.ToArray(), row.Value.ToArray())));
            }
            else if (IsInTable(row.Key))
            {
                writer.Add(row.Key, row.Value, isTombstone: row.Operation == BatchOperation.Delete);
            }
            else if (row.Key.SequenceCompareTo(_table.Keys.To) >= 0)
            {
                break;
            }
        }

        return writer.Finish(KeyInterval.Union(deleted));
    }

    /// <summary>The manifest comes last, because a range delete may cover its key.</summary>
    private WriteBatch OtherRows(WriteBatch batch, byte[] manifest)
    {
        var instead = new WriteBatch();
        instead.Put(_table.ManifestKey, manifest);
        WriteBatch last = batch.Parts[^1].Replace(_table.Tables, instead);
        last.Watermark = batch.Watermark;
        return WriteBatch.Join([.. batch.Parts.SkipLast(1).Select(part => part.Replace(_table.Tables, instead: null)).Where(static part => part.Count > 0), last]);
    }

    private void WriteOthers(Action write)
    {
        lock (_table.Changing)
        {
            write();
        }
    }

    private void Reclaim(Action reclaimOthers, int garbageShare, int replacedShare, bool isUrgent)
    {
        try
        {
            DeleteObsolete();
        }
        finally
        {
            // That needs room for a flush, which these may make.
            WriteOthers(reclaimOthers);
            _compactor.Reclaim(garbageShare, replacedShare, isUrgent);
        }
    }

    private void DeleteObsolete()
    {
        if (_table.ObsoleteBytes > 0)
        {
            _table.Flush();
        }
    }
}
