using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Storage;
using Microsoft.Extensions.Logging;

namespace Marekvs.Storage.Engine;

/// <summary>
/// Converts a store of format 1 or 2 in place, before the journal is replayed.
/// <list type="number">
/// <item>The cursor is written. Then the version is raised, so that older programs refuse the store.</item>
/// <item>Each further batch holds converted rows together with the cursor behind them.</item>
/// <item>Legacy records before the cursor are deleted along the way, and the store frees their disk space.</item>
/// <item>The remaining legacy rows are deleted, and then the cursor.</item>
/// </list>
/// A crash leaves a prefix of the batches, and the next start continues at its cursor. Journal and watermark are not touched.
/// </summary>
/// <param name="data">The empty keyspace, with its object IDs loaded.</param>
/// <param name="store">The store.</param>
/// <param name="advance">Is told estimated bytes done and in total; it may throw to stop the migration.</param>
/// <param name="time">The clock.</param>
/// <param name="logger">Receives the progress.</param>
internal sealed class StoreMigration(KeyspaceData data, IStore store, Action<long, long> advance, TimeProvider time, ILogger logger)
{
    /// <summary>Disk space is freed whenever one part in this many of the store is converted.</summary>
    private const int ReclaimSteps = 16;

    private const int HeapShare = 6;
    private const int LoadBytesMax = 64 * 1024 * 1024;
    private const int CommitBytesMin = 16 * 1024;
    private const int CommitBytesMax = 256 * 1024;

    /// <summary>About what a store with pages needs for a row besides its key and value.</summary>
    private const int RowOverheadBytes = 100;

    private static readonly TimeSpan LogInterval = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan ReportInterval = TimeSpan.FromMilliseconds(100);

    private readonly WriteBatch _batch = new();
    private MigrationCursor _cursor = new(Keys: 0, [LegacyLayout.Records], []);
    private long _totalKeys;
    private long _totalBytes;
    private long _rowsRead;
    private long _loggedAt;

    /// <summary>The size of a batch, which bounds the memory used. A bulk load makes files of this size, and the heap is still empty.</summary>
    public long BatchBytes { get; init; } = store.CanLoad
        ? Math.Min(data.Room.Capacity / HeapShare, LoadBytesMax)
        : Math.Clamp(store.SizeBytes / ReclaimSteps / 4, CommitBytesMin, CommitBytesMax);

    /// <summary>Starts or continues the migration, if the store needs it.</summary>
    /// <exception cref="StorageException">The store failed; the next start continues.</exception>
    public void Run(CheckpointState state)
    {
        if ((state.IsLegacy ? _cursor : MigrationCursor.Find(store)) is { } cursor)
        {
            ConvertFormat(state, cursor);
        }
    }

    private void ConvertFormat(CheckpointState state, MigrationCursor cursor)
    {
        long started = _loggedAt = time.GetTimestamp();
        SortedSet<int> spaces = [];
        (_cursor, _totalKeys, _totalBytes) = (cursor, Math.Max(cursor.Keys, CountKeys(spaces)), store.SizeBytes);
        Report();
        if (state.IsLegacy)
        {
            Begin(state, spaces);
        }

        logger.LogInformation(
            "Migrating the store to data format 3: {Done} of {Keys} keys done. Older versions cannot open it afterwards.", cursor.Keys, _totalKeys);
        Report();
        Convert((long)state.HashSeed);
        DeleteBefore([LegacyLayout.End]);
        _batch.Delete(MigrationCursor.Row);
        Commit();
        store.EndLoads();
        store.Flush();
        logger.LogInformation(
            "Migrated {Keys} keys to data format 3 in {Seconds:0.0} s.", _cursor.Keys, time.GetElapsedTime(started).TotalSeconds);
    }

    private long CountKeys(SortedSet<int> spaces)
    {
        long keys = 0;
        using IStoreScan scan = store.ScanOnce([LegacyLayout.Partitions], [LegacyLayout.Partitions + 1]);
        while (scan.MoveNext())
        {
            keys += LegacyLayout.ReadPartitionRow(scan.Value, spaces);
        }

        return keys;
    }

    private void Begin(CheckpointState state, SortedSet<int> spaces)
    {
        var row = new RecordWriter();
        _cursor.Write(_batch);

        // A node remembers that it has had keys in a space, even if none is left.
        new Slice().Write(row);
        foreach (int space in spaces)
        {
            _batch.Put(StorageKeys.Slice(space, partition: 0), row.Written);
        }

        Load(_batch);
        state.Write(row);
        _batch.Put(StorageKeys.State, row.Written);
        Commit();
    }

    private void Convert(long hashSeed)
    {
        // While pages are written, a batch of other rows may be waiting.
        var pager = new ValuePager(data, BatchBytes / 2, Load);
        var converter = new BatchConverter(data, store, hashSeed, _batch, pager, BatchBytes);
        for (long duplicated = 0, size = _totalBytes; _cursor.Next[0] != LegacyLayout.End; Report())
        {
            (_cursor, _rowsRead) = (converter.Fill(_cursor), converter.RowsRead);
            _cursor.Write(_batch);
            data.Objects.Write(_batch);
            duplicated += _batch.ByteCount + pager.Bytes;
            pager.Flush();
            Load(_batch);
            if (Math.Max(duplicated, store.SizeBytes - size) >= _totalBytes / ReclaimSteps)
            {
                DeleteBefore(_cursor.Next[0] == LegacyLayout.Records ? _cursor.Next : [LegacyLayout.Records + 1]);
                (duplicated, size) = (0, store.SizeBytes);
            }
        }

        if (converter.DamagedRows > 0)
        {
            logger.LogError("{Rows} stored records are damaged and were copied as they are. Reading their keys fails.", converter.DamagedRows);
        }
    }

    /// <summary>Deletes legacy rows, and waits until their disk space is free.</summary>
    /// <remarks>In a batch of its own: a file with both old and new keys would overlap, and be compacted with, the whole store.</remarks>
    private void DeleteBefore(byte[] end)
    {
        // Empties the store's log, if it has one.
        store.Flush();
        for (byte[]? to = null; to != end;)
        {
            to = store.CanLoad ? end : EndOfStep(end);
            _batch.DeleteRange([LegacyLayout.Records], to);
            Commit();
            Reclaim();
        }
    }

    /// <summary>A store that deletes row by row may log every page that it changes, so it gets a large range in steps.</summary>
    private byte[] EndOfStep(byte[] end)
    {
        using IStoreScan scan = store.ScanOnce([LegacyLayout.Records], end);
        for (long bytes = 0; scan.MoveNext(); bytes += scan.Key.Length + scan.Value.Length + RowOverheadBytes)
        {
            if (bytes > _totalBytes / ReclaimSteps)
            {
                return scan.Key.ToArray();
            }
        }

        return end;
    }

    private void Reclaim()
    {
        store.Flush();
        while (!SpinWait.SpinUntil(() => !store.IsReclaiming, ReportInterval))
        {
            Report();
        }
    }

    private void Load(WriteBatch batch)
    {
        batch.Sort();
        Action<WriteBatch> write = store.CanLoad ? store.Load : store.Commit;
        write(batch);
        batch.Clear();
    }

    private void Commit()
    {
        store.Commit(_batch);
        _batch.Clear();
    }

    private void Report()
    {
        double done = Math.Min(1, (double)_cursor.Keys / Math.Max(1, _totalKeys));
        advance((long)(done * _totalBytes), _totalBytes);
        if (time.GetElapsedTime(_loggedAt) >= LogInterval)
        {
            _loggedAt = time.GetTimestamp();
            logger.LogInformation("Migrating the store: {Percent:0}% of {Keys} keys, {Rows} rows read.", 100 * done, _totalKeys, _rowsRead);
        }
    }
}
