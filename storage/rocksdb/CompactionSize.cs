using Marekvs.Storage.RocksDb.Native;

namespace Marekvs.Storage.RocksDb;

/// <summary>Measures the compactions that RocksDB cannot divide. Each needs as much free space as its input, which is deleted at its end.</summary>
internal static class CompactionSize
{
    /// <summary>The largest of them: level 0 with the level that it is merged into, or a lower file with those that it overlaps in the next level.</summary>
    public static long Largest(Database db)
    {
        using LiveFiles files = db.ListFiles();
        ILookup<int, int> levels = Enumerable.Range(0, files.Count).ToLookup(files.LevelOf);
        long largest = levels.Contains(0) ? OfLevelZero(files, db.BaseLevel) : 0;
        foreach (IGrouping<int, int> level in levels.Where(static level => level.Key > 0))
        {
            largest = Math.Max(largest, LargestOverlap(files, level, [.. levels[level.Key + 1]]));
        }

        return largest;
    }

    /// <summary>Level 0 with the level that it is merged into.</summary>
    public static long OfLevelZero(Database db)
    {
        using LiveFiles files = db.ListFiles();
        return OfLevelZero(files, db.BaseLevel);
    }

    private static long OfLevelZero(LiveFiles files, int baseLevel) =>
        Enumerable.Range(0, files.Count).TakeWhile(file => files.LevelOf(file) <= baseLevel).Sum(files.BytesOf);

    private static long LargestOverlap(LiveFiles files, IEnumerable<int> upper, int[] lower)
    {
        (long largest, int first) = (0, 0);
        foreach (int file in upper)
        {
            while (first < lower.Length && files.LastKeyOf(lower[first]).SequenceCompareTo(files.FirstKeyOf(file)) < 0)
            {
                first++;
            }

            long below = lower.Skip(first).TakeWhile(other => files.Overlaps(other, files.FirstKeyOf(file), files.LastKeyOf(file))).Sum(files.BytesOf);
            largest = Math.Max(largest, files.BytesOf(file) + below);
        }

        return largest;
    }
}
