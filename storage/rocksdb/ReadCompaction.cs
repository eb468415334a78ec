using Marekvs.Abstractions;
using Marekvs.Storage.RocksDb.Native;

namespace Marekvs.Storage.RocksDb;

/// <summary>Compacts level 0 before it is full, once reads have spent as much CPU time on its files as that compaction takes.
/// Otherwise the files that the last writes left would slow down every later read.</summary>
/// <remarks>Costs are in bytes of compaction input, at about 8 ns each.</remarks>
internal sealed class ReadCompaction(Database db, CompactionControl control) : IDisposable
{
    public const int ScansPerCheck = 4096;

    /// <summary>A scan seeks in each file.</summary>
    private const int ScanCost = 512;

    /// <summary>A lookup probes the filter of each file.</summary>
    private const int LookupCost = 32;

    private const int CheckEvery = ScansPerCheck * ScanCost;

    private readonly Lock _lock = new();
    private long _uncheckedCost;
    private int _files;
    private long _spent;
    private bool _isDisposed;

    public void NoteScan() => Note(ScanCost);

    public void NoteLookups(int count) => Note((long)count * LookupCost);

    public void Dispose()
    {
        lock (_lock)
        {
            _isDisposed = true;
        }
    }

    /// <summary>Accounts for the reads since the last call.</summary>
    public void Check()
    {
        lock (_lock)
        {
            long costPerFile = Interlocked.Exchange(ref _uncheckedCost, 0);
            if (_isDisposed)
            {
                return;
            }

            // One file may remain, as when RocksDB merges level 0 within itself.
            int files = db.LevelZeroFiles;
            _spent = (files < _files ? 0 : _spent) + (costPerFile * Math.Max(0, files - 1));
            _files = files;
            bool isDue = files > 1 && _spent >= CompactionSize.OfLevelZero(db);
            _spent = isDue ? 0 : _spent;
            control.CompactEarly(isDue);
        }
    }

    private void Note(long cost)
    {
        // The reader may hold a lock shard, and changing an option writes a file.
        long total = Interlocked.Add(ref _uncheckedCost, cost);
        if (total / CheckEvery != (total - cost) / CheckEvery)
        {
            ThreadPool.UnsafeQueueUserWorkItem(static self => OutOfMemoryGuard.Run(self.Check), this, preferLocal: false);
        }
    }
}
