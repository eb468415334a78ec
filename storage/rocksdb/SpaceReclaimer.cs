using System.Collections.Concurrent;
using Marekvs.Abstractions;
using Marekvs.Storage.RocksDb.Native;

namespace Marekvs.Storage.RocksDb;

/// <summary>
/// Gives the disk back that deleted ranges take. To RocksDB a deleted range is one more row until a compaction happens
/// to come by, which may be never when nothing is written there any more; so large ones are compacted, on a thread of
/// its own, one after the other.
/// </summary>
/// <remarks>RocksDB may otherwise never give back the space of a large deleted range. Deleting its files outright
/// could lose data in a crash.</remarks>
internal sealed class SpaceReclaimer : IDisposable
{
    /// <summary>Less is left to compactions that happen by themselves.</summary>
    private const ulong RangeBytesAtLeast = 8 * 1024 * 1024;

    /// <summary>So many ranges of one batch are looked at: collections that are deleted by the thousand are small.</summary>
    private const int RangesPerBatchMax = 64;

    private readonly Database _db;
    private readonly BlockingCollection<(byte[] From, byte[] To)> _ranges = [];
    private readonly Thread _thread;
    private int _unfinished;

    public SpaceReclaimer(Database db)
    {
        _db = db;
        _thread = new Thread(() => OutOfMemoryGuard.Run(Run)) { IsBackground = true, Name = "rocksdb-reclaimer" };
        _thread.Start();
    }

    /// <summary>Whether a range waits or is being compacted.</summary>
    public bool IsBusy => Volatile.Read(ref _unfinished) > 0;

    /// <summary>Takes note of ranges that the batch just written has deleted.</summary>
    public void Add(List<(byte[] From, byte[] To)> ranges)
    {
        foreach ((byte[] from, byte[] to) in ranges.Take(RangesPerBatchMax))
        {
            if (_db.SizeOf(from, to) >= RangeBytesAtLeast)
            {
                Add(from, to);
            }
        }
    }

    /// <summary>Compacts everything, once what waits is done: single deleted rows take their space until
    /// then.</summary>
    public void AddAll() => Add(RowKey.Watermark.ToArray(), RowKey.End);

    /// <summary>Ends the compaction under way, if there is one.</summary>
    public void Dispose()
    {
        _ranges.CompleteAdding();
        _db.StopCompacting();
        _thread.Join();
        _ranges.Dispose();
    }

    private void Add(byte[] from, byte[] to)
    {
        Interlocked.Increment(ref _unfinished);
        _ranges.Add((from, to));
    }

    private void Run()
    {
        foreach ((byte[] from, byte[] to) in _ranges.GetConsumingEnumerable())
        {
            try
            {
                _db.Compact(from, to);
            }
            finally
            {
                Interlocked.Decrement(ref _unfinished);
            }
        }
    }
}
