using Marekvs.Abstractions.Storage;
using Microsoft.Extensions.Logging;

namespace Marekvs.Storage.RocksDb.Runs;

/// <summary>Moves the rows that the other store still has of the table into runs, a range at a time. Each step deletes them there in the
/// batch with the manifest, so an interrupted migration simply goes on with what is left.</summary>
internal static class RunMigration
{
    /// <summary>A step needs room for this many ranges: its run, and the compaction that frees its rows.</summary>
    private const int RoomRanges = 3;

    /// <summary>Whether the disk has room to begin.</summary>
    public static bool HasRoom(IStore others, IRunFiles files, RunSettings settings) =>
        files.FreeBytes >= RoomRanges * Math.Min(others.SizeBytes, settings.Policy.RangeBytes(others.SizeBytes));

    public static void Complete(IStore others, RunTable table, RunSettings settings, ILogger logger)
    {
        long rangeBytes = settings.Policy.RangeBytes(others.SizeBytes + table.Current.Bytes);
        for (byte[] from = [.. table.ManifestKey, 0]; WriteNext(others, table, from, rangeBytes, settings.Compresses) is var (run, end); from = end)
        {
            // Only the last range is empty, since nothing is committed before the migration has ended.
            UInt128 last = run.Footer.Last;
            table.Commit([run], range => range.Last < UInt128.MaxValue ? [range] : [new(range.First, last, [run]), range with { First = last + 1 }], manifest =>
            {
                var batch = new WriteBatch();
                batch.DeleteRange(from, end);
                batch.Put(table.ManifestKey, manifest);
                others.Commit(batch);
            });
            table.Flush();
            logger.LogInformation("Moving keys into runs: {Megabytes} MB written", table.Current.Bytes >> 20);
            SpinWait.SpinUntil(() => HasRoom(others, table.Files, settings) || !others.IsReclaiming);
        }
    }

    /// <returns>The run and the key behind it; null if no rows are left.</returns>
    private static (Run Run, byte[] End)? WriteNext(IStore others, RunTable table, byte[] from, long bytes, bool compresses)
    {
        using IStoreScan rows = others.ScanOnce(from, table.Keys.To);
        using var writer = new RunWriter(table, hasFilters: false, compresses) { TargetBytes = bytes };
        bool hasRow = rows.MoveNext();
        for (; hasRow && !writer.EndsBefore(rows.Key); hasRow = rows.MoveNext())
        {
            writer.Add(rows.Key, rows.Value, isTombstone: false);
        }

        return writer.Finish([]) is { } run ? (run, hasRow ? rows.Key.ToArray() : table.Keys.To) : null;
    }
}
