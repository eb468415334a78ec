using System.Collections.Concurrent;
using System.Globalization;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Storage;
using Marekvs.Storage.RocksDb.Native;

namespace Marekvs.Storage.RocksDb;

/// <summary>A range of stored keys, and about how many bytes of files it took.</summary>
internal sealed record DeletedRange(byte[] From, byte[] To, long Bytes);

/// <summary>
/// Frees the disk space of deleted rows. RocksDB keeps them until a compaction happens to reach them, which may be never. Large
/// deleted ranges are compacted at once, and the rest when it adds up to a good part of the range that it lies in.
/// </summary>
internal sealed class SpaceReclaimer : IDisposable
{
    /// <summary>A deleted range of this size gets a compaction of its own, unless <see cref="RangesWaitingMax"/> wait.</summary>
    private const long LargeRangeBytes = 8 * 1024 * 1024;
    private const int RangesWaitingMax = 16;

    /// <summary>A range is compacted when one in this many of its bytes is garbage, which bounds the write amplification.</summary>
    private const int GarbageShare = 8;
    private const long GarbageBytesMin = 1024 * 1024;

    /// <summary>The disk space for one manual and one automatic compaction.</summary>
    private const long CompactionRoomBytes = 2 * RocksDbSettings.CompactionBytesMax;

    private static readonly (byte[] From, byte[] To) Everything = (RowKey.Watermark.ToArray(), RowKey.End);

    private readonly Database _db;
    private readonly string _path;
    private readonly RangeCompactor _compactor;
    private readonly GarbageEstimate?[] _tables = new GarbageEstimate?[byte.MaxValue + 1];
    private readonly BlockingCollection<(byte[] From, byte[] To)> _ranges = [];
    private readonly Thread _thread;
    private int _unfinished;
    private bool _hasOldFiles;

    public SpaceReclaimer(Database db, string path, RangeCompactor compactor)
    {
        (_db, _path, _compactor) = (db, path, compactor);
        _hasOldFiles = StoredBytes >= LargeRangeBytes;
        _thread = new Thread(() => OutOfMemoryGuard.Run(Run)) { IsBackground = true, Name = "rocksdb-reclaimer" };
        _thread.Start();
    }

    /// <summary>Whether a range waits or is being compacted.</summary>
    public bool IsBusy => Volatile.Read(ref _unfinished) > 0;

    private long FreeBytes => new DriveInfo(_path).AvailableFreeSpace;

    private long StoredBytes => _db.SizeOf(Everything.From, Everything.To);

    /// <summary>Once RocksDB has run out of room, it compacts only files that fit twice, however little would be left of them.</summary>
    private bool RefusesToCompact => _db.BackgroundErrors != 0 && FreeBytes < 2 * Math.Min(StoredBytes, CompactionRoomBytes);

    /// <summary>Estimates the garbage that a batch is about to leave.</summary>
    /// <returns>The ranges for <see cref="NoteCommitted"/> once it is written.</returns>
    public List<DeletedRange> Inspect(WriteBatch batch)
    {
        Array.ForEach(_tables, static table => table?.EndBatch(isCommitted: false));
        List<DeletedRange> large = [];
        try
        {
            foreach (BatchRow row in batch)
            {
                if (row.Operation == BatchOperation.DeleteRange)
                {
                    InspectRange(row.Key, row.Value, large);
                }
                else if (GarbageEstimate.MayShrink(row))
                {
                    TableOf(row.Key).Add(row);
                }
            }
        }
        catch (RocksDbException)
        {
            // A damaged row must not prevent the write that replaces it.
        }

        return large;
    }

    /// <summary>The batch that was inspected last is in the store.</summary>
    public void NoteCommitted(List<DeletedRange> largeRanges)
    {
        largeRanges.ForEach(AddDeleted);
        Array.ForEach(_tables, static table => table?.EndBatch(isCommitted: true));
    }

    /// <summary>Queues the ranges that hold much garbage.</summary>
    /// <param name="isDiskFull">Whether to try even if the result may not fit, provided that much is to be gained.</param>
    /// <returns>False if much is to be gained, but the database has to be reopened first.</returns>
    public bool TryAddWorthwhile(bool isDiskFull)
    {
        if (IsBusy)
        {
            return true;
        }

        long newBytes = _tables.Sum(static table => table?.Bytes ?? 0);
        long muchBytes = Math.Max(GarbageBytesMin, StoredBytes / GarbageShare);
        Array.ForEach(_tables, static table => table?.RestartSampling());
        if (RefusesToCompact)
        {
            // The estimate from the files does not count, because it would be the same after reopening.
            return newBytes < muchBytes;
        }

        long oldBytes = _hasOldFiles ? EstimateFromFiles() : 0;
        if (!HasDiskRoom(oldBytes + newBytes) && !(isDiskFull && oldBytes + newBytes >= muchBytes))
        {
            return true;
        }

        _hasOldFiles = false;
        AddIfWorthwhile(Everything, oldBytes);
        foreach (ref GarbageEstimate? table in _tables.AsSpan())
        {
            if (table is { First: { } first } && AddIfWorthwhile((RowKey.ToArray(first), RowKey.ToArray(table.Last)), table.Bytes))
            {
                table = null;
            }
        }

        return true;
    }

    /// <summary>Compacts everything, once what waits is done: single deleted rows take their space until
    /// then.</summary>
    public void AddAll() => Add(Everything);

    /// <summary>Ends the compaction under way, if there is one.</summary>
    public void Dispose()
    {
        _ranges.CompleteAdding();
        _db.StopCompacting();
        _thread.Join();
        _ranges.Dispose();
    }

    private void Add((byte[] From, byte[] To) range)
    {
        Interlocked.Increment(ref _unfinished);
        _ranges.Add(range);
    }

    /// <summary>Queues the compaction of a large deleted range. If that cannot run, what is left of the range counts as garbage.</summary>
    private void AddDeleted(DeletedRange range)
    {
        bool isQueued = Volatile.Read(ref _unfinished) < RangesWaitingMax;
        if (!isQueued || RefusesToCompact)
        {
            TableOf(RowKey.KeyOf(range.From)).Add(RowKey.KeyOf(range.From), RowKey.KeyOf(range.To), _db.SizeOf(range.From, range.To));
        }

        if (isQueued)
        {
            Add((range.From, range.To));
        }
    }

    private GarbageEstimate TableOf(ReadOnlySpan<byte> key) => _tables[key.IsEmpty ? 0 : key[0]] ??= new GarbageEstimate(_db);

    private void InspectRange(ReadOnlySpan<byte> first, ReadOnlySpan<byte> end, List<DeletedRange> large)
    {
        (byte[] from, byte[] to) = (RowKey.ToArray(first), RowKey.ToArray(end));
        long bytes = first.SequenceCompareTo(end) < 0 ? _db.SizeOf(from, to) : 0;
        if (bytes >= LargeRangeBytes)
        {
            large.Add(new DeletedRange(from, to, bytes));
        }
        else if (bytes > 0)
        {
            TableOf(first).Add(first, end, bytes);
        }
    }

    private bool AddIfWorthwhile((byte[] From, byte[] To) range, long garbageBytes)
    {
        if (garbageBytes < GarbageBytesMin || garbageBytes < _db.SizeOf(range.From, range.To) / GarbageShare)
        {
            return false;
        }

        Add(range);
        return true;
    }

    /// <summary>A compaction that fills the disk stops writes.</summary>
    private bool HasDiskRoom(long garbageBytes) => FreeBytes >= Math.Min(StoredBytes - garbageBytes, CompactionRoomBytes);

    /// <summary>Estimates do not survive a restart. Then each delete in the files counts as a row of twice the average size, since it
    /// is a row itself, and each deleted range as <see cref="GarbageBytesMin"/>.</summary>
    private long EstimateFromFiles()
    {
        string[] words = _db.GetProperty("rocksdb.aggregated-table-properties").Split([';', '='], StringSplitOptions.TrimEntries);
        long Count(string name) => Array.IndexOf(words, name) is >= 0 and int at ? long.Parse(words[at + 1], CultureInfo.InvariantCulture) : 0;
        long rowBytes = StoredBytes / Math.Max(1, Count("# entries"));
        return (Count("# deletions") * 2 * rowBytes) + (Count("# range deletions") * GarbageBytesMin);
    }

    private void Run()
    {
        foreach ((byte[] from, byte[] to) in _ranges.GetConsumingEnumerable())
        {
            try
            {
                _compactor.Compact(from, to);
            }
            finally
            {
                Interlocked.Decrement(ref _unfinished);
            }
        }
    }
}
