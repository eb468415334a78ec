namespace Marekvs.Storage.RocksDb.Runs;

/// <summary>A request to free disk space. It concerns each range once.</summary>
/// <param name="LastId">Ranges whose oldest run is newer than this have been merged since.</param>
/// <param name="GarbageShare">A range is merged if deletes have left one in this many of its bytes.</param>
/// <param name="ReplacedShare">Or if newer rows may replace one in this many bytes of its oldest run.</param>
internal readonly record struct ReclaimGoal(long LastId, int GarbageShare, int ReplacedShare);

/// <summary>Chooses merges: full ones bound the disk space, and those of newer runs the number of filters that a lookup asks.</summary>
/// <param name="rangeBytesMin">A full merge splits a range only into pieces of at least this size.</param>
internal sealed class MergePolicy(long rangeBytesMin = 16 * 1024 * 1024)
{
    /// <summary>Commits wait for merges while a range has more runs.</summary>
    public const int RunsMax = 32;

    /// <summary>A full merge is due when newer rows may replace this part of the oldest run.</summary>
    private const double ReplacedPart = 0.7;

    /// <summary>Or when they take this multiple of its size, since they are not compressed.</summary>
    private const double NewerPart = 1.2;

    private const int FullMergeRunsMin = 4;
    private const int MergedRunsMin = 8;

    /// <summary>Runs are similar up to this multiple of the average of the newer ones, and all small ones are.</summary>
    private const int SimilarFactor = 3;
    private const long SmallBytes = 64 * 1024;

    /// <summary>A merge needs free space for its range, so the store has about this many, up to a size each.</summary>
    private const int Ranges = 32;
    private const long RangeBytesMax = 4L * 1024 * 1024 * 1024;

    public long RangeBytes(long storeBytes) => Math.Clamp(storeBytes / Ranges, rangeBytesMin, RangeBytesMax);

    /// <summary>The merges that are due, the most urgent first.</summary>
    /// <param name="layout">The runs.</param>
    /// <param name="others">Merges whose inputs are not available.</param>
    /// <param name="goal">What to reclaim.</param>
    /// <param name="freeBytes">The free disk space.</param>
    public IEnumerable<Merge> Choose(RunLayout layout, IReadOnlyList<Merge> others, ReclaimGoal goal, long freeBytes)
    {
        // A shared file stays whole until every range has merged it.
        Dictionary<Run, long> used = layout.Ranges.SelectMany(static range => range.Runs.Select(run => (Run: run, Bytes: range.BytesOf(run))))
            .AggregateBy(static part => part.Run, 0L, static (sum, part) => sum + part.Bytes).ToDictionary();
        foreach (RunRange range in layout.Ranges.Where(static range => range.Runs.Length > 0).OrderByDescending(static range => range.Runs.Length))
        {
            int free = Array.FindLastIndex(range.Runs, run => others.Any(merge => merge.Uses(range, run))) + 1;
            if (free == 0 && ChooseFull(range, used, goal, freeBytes) is { } full)
            {
                yield return full with { Pieces = (int)Math.Max(1, range.Bytes / RangeBytes(layout.Bytes)) };
            }

            if (ChooseNewer(range, Math.Max(1, free)) is { } newer && newer.Bytes < freeBytes)
            {
                yield return new Merge(newer, IsFull: false);
            }
        }
    }

    private Merge? ChooseFull(RunRange range, Dictionary<Run, long> used, ReclaimGoal goal, long freeBytes)
    {
        (Run oldest, Run[] newer, long bytes) = (range.Runs[0], range.Runs[1..], range.Bytes);
        double partOf(Run run) => (double)range.BytesOf(run) / Math.Max(1, run.Footer.Offset);
        double rowBytes = (double)oldest.Footer.Offset / Math.Max(1, oldest.Footer.Rows);
        double replaced = Math.Max(newer.Sum(range.BytesOf) * ReplacedPart / NewerPart, rowBytes * newer.Sum(run => partOf(run) * run.Footer.Rows));
        double deleted = (rowBytes * range.Runs.Sum(run => partOf(run) * run.Footer.Tombstones)) + DeletedBytes(range);
        double unused = range.Runs.Sum(run => (double)Math.Max(0, run.Footer.Offset - used[run]) * range.BytesOf(run) / Math.Max(1, used[run]));
        bool isDue = (range.Runs.Length >= FullMergeRunsMin && replaced + deleted >= ReplacedPart * range.BytesOf(oldest)) ||
            (oldest.Footer.HasFilters && bytes >= rangeBytesMin / 2);
        bool reclaims = oldest.Id <= goal.LastId &&
            ((deleted + unused) * goal.GarbageShare > bytes || replaced * goal.ReplacedShare > range.BytesOf(oldest));
        return (isDue || reclaims) && bytes - deleted < freeBytes ? new Merge(range, IsFull: true) { Reclaims = reclaims } : null;
    }

    /// <summary>About what the range deletes of its runs hide in older ones.</summary>
    private static long DeletedBytes(RunRange range) => range.Runs.Index().Sum(newer => KeyInterval.Within(newer.Item.Footer.Deleted, range.Keys)
        .Sum(keys => range.Runs.Take(newer.Index).Sum(older => older.BytesStartingIn(keys))));

    /// <summary>The newest stretch of runs of similar size, if it is long enough.</summary>
    private static RunRange? ChooseNewer(RunRange range, int first)
    {
        for (int end = range.Runs.Length; end - first >= MergedRunsMin; end--)
        {
            int start = end - 1;
            for (long sum = range.BytesOf(range.Runs[start]); start > first && range.BytesOf(range.Runs[start - 1]) <= SimilarBytesMax(sum, end - start); start--)
            {
                sum += range.BytesOf(range.Runs[start - 1]);
            }

            if (end - start >= MergedRunsMin)
            {
                return range with { Runs = range.Runs[start..end] };
            }
        }

        return range.Runs.Length > RunsMax && range.Runs.Length - first >= MergedRunsMin ? range with { Runs = range.Runs[^MergedRunsMin..] } : null;
    }

    private static long SimilarBytesMax(long bytes, int runs) => Math.Max(SmallBytes, SimilarFactor * bytes / runs);
}
