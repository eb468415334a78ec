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
    private const long NoFailure = -1;

    private static readonly (byte[] From, byte[] To) Everything = (RowKey.Watermark.ToArray(), RowKey.End);

    private readonly Database _db;
    private readonly CompactionControl _control;
    private readonly RangeCompactor _compactor;
    private readonly GarbageEstimate?[] _tables = new GarbageEstimate?[byte.MaxValue + 1];
    private readonly BlockingCollection<(byte[] From, byte[] To)> _ranges = [];
    private readonly Thread _thread;
    private int _unfinished;
    private bool _hasOldFiles;

    // The garbage of all commits so far, and what it was at the start of the last failed compaction.
    private long _garbageBytes;
    private long _garbageAtFailure = NoFailure;
    private long _callsSinceFailure;

    public SpaceReclaimer(Database db, CompactionControl control, RangeCompactor compactor)
    {
        (_db, _control, _compactor) = (db, control, compactor);
        _hasOldFiles = StoredBytes >= LargeRangeBytes;
        _thread = new Thread(() => OutOfMemoryGuard.Run(Run)) { IsBackground = true, Name = "rocksdb-reclaimer" };
        _thread.Start();
    }

    /// <summary>Whether a range waits or is being compacted.</summary>
    public bool IsBusy => Volatile.Read(ref _unfinished) > 0;

    private long StoredBytes => _db.SizeOf(Everything.From, Everything.To);

    private bool HasFailed => Volatile.Read(ref _garbageAtFailure) != NoFailure;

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
        Interlocked.Add(ref _garbageBytes, largeRanges.Sum(static range => range.Bytes) + _tables.Sum(static table => table?.BatchBytes ?? 0));
        largeRanges.ForEach(AddDeleted);
        Array.ForEach(_tables, static table => table?.EndBatch(isCommitted: true));
    }

    /// <summary>Queues the ranges that hold much garbage, or compacts everything if a compaction has failed.</summary>
    public void AddWorthwhile()
    {
        if (IsBusy)
        {
            return;
        }

        Array.ForEach(_tables, static table => table?.RestartSampling());
        _callsSinceFailure = HasFailed || _control.IsOutOfSpace ? _callsSinceFailure + 1 : 0;
        if (_callsSinceFailure > 0)
        {
            // Something else may have held the space for a moment, so it is repeated in any case, ever less often.
            AddAllUnlessFutile(newGarbageBytesMin: long.IsPow2(_callsSinceFailure) ? 0 : GarbageBytesMin);
            return;
        }

        long oldBytes = _hasOldFiles ? EstimateFromFiles() : 0;
        _hasOldFiles = false;
        AddIfWorthwhile(Everything, oldBytes);
        foreach (ref GarbageEstimate? table in _tables.AsSpan())
        {
            if (table is { First: { } first } && AddIfWorthwhile((RowKey.ToArray(first), RowKey.ToArray(table.Last)), table.Bytes))
            {
                table = null;
            }
        }
    }

    /// <summary>Compacts everything, once what waits is done: single deleted rows take their space until
    /// then. After a failure it takes much new garbage, as this may be called for every checkpoint.</summary>
    public void AddAll() => AddAllUnlessFutile(newGarbageBytesMin: StoredBytes / GarbageShare);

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

    /// <summary>After a manual compaction has run out of space, another needs more space or less to write.</summary>
    private void AddAllUnlessFutile(long newGarbageBytesMin)
    {
        if (!HasFailed || !_control.IsOutOfSpace || _garbageBytes - Volatile.Read(ref _garbageAtFailure) >= newGarbageBytesMin)
        {
            Array.Clear(_tables);
            Add(Everything);
        }
    }

    /// <summary>Queues the compaction of a large deleted range. If too many wait, what is left of the range counts as garbage.</summary>
    private void AddDeleted(DeletedRange range)
    {
        if (Volatile.Read(ref _unfinished) < RangesWaitingMax)
        {
            Add((range.From, range.To));
        }
        else
        {
            TableOf(RowKey.KeyOf(range.From)).Add(RowKey.KeyOf(range.From), RowKey.KeyOf(range.To), _db.SizeOf(range.From, range.To));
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
                long garbage = Volatile.Read(ref _garbageBytes);
                if (!_compactor.TryCompact(from, to))
                {
                    Volatile.Write(ref _garbageAtFailure, garbage);
                }
                else if ((from, to) == Everything)
                {
                    Volatile.Write(ref _garbageAtFailure, NoFailure);
                }
            }
            finally
            {
                Interlocked.Decrement(ref _unfinished);
            }
        }
    }
}
