using Marekvs.Abstractions.Records;

namespace Marekvs.Modules.Streams;

/// <summary>Counts and removes the oldest entries of a stream by rank. They are a prefix of each origin's run.</summary>
internal static class OldestEntries
{
    /// <summary>Fewer entries are walked: the first rank in a paged stream has to count all entries before it.</summary>
    internal const int RankedFrom = 1024;

    internal static long CountBelow(Key key, StreamId id)
    {
        if (id == StreamId.Zero)
        {
            return 0;
        }

        long count = 0;
        for (EntryWalk walk = EntryWalk.Forward(key, StreamId.Zero, id.Previous); count < RankedFrom; count++)
        {
            if (!walk.MoveNext())
            {
                return count;
            }
        }

        count = 0;
        foreach (uint origin in EntryWalk.OriginsOf(key))
        {
            count += RankOf(key, origin, id) - RankOf(key, origin, StreamId.Zero);
        }

        return count;
    }

    /// <returns>False if they are few and of several origins: merging the runs is cheaper then.</returns>
    internal static bool TryRemove(Key key, long count)
    {
        List<uint> origins = EntryWalk.OriginsOf(key);
        if (origins.Count <= 1 || count == key.CountOf(StreamRecords.Entry))
        {
            key.RemoveRange(StreamRecords.Entry, new ElementRange(0, count));
            return true;
        }

        if (count < RankedFrom)
        {
            return false;
        }

        // The last run comes first, so that the ranks of the others stay valid.
        long[] starts = StartsOf(key, origins);
        long[] taken = Select(key, starts, count);
        for (int run = taken.Length - 1; run >= 0; run--)
        {
            key.RemoveRange(StreamRecords.Entry, new ElementRange(starts[run], taken[run]));
        }

        return true;
    }

    /// <summary>The ID of the entry after so many of the oldest; the largest ID if there is none.</summary>
    internal static StreamId IdAfter(Key key, long count)
    {
        long[] starts = StartsOf(key, EntryWalk.OriginsOf(key));
        long[] taken = Select(key, starts, Math.Min(count, starts[^1]));
        StreamId next = taken.Length > 0 ? StreamId.Max : StreamId.Zero;
        for (int run = 0; run < taken.Length; run++)
        {
            if (starts[run] + taken[run] < starts[run + 1])
            {
                ElementCursor probe = key.ScanAt(StreamRecords.Entry, starts[run] + taken[run]);
                next = StreamId.Min(next, probe.MoveNext() ? StreamRecords.IdOf(probe.Element) : StreamId.Zero);
            }
        }

        return next;
    }

    /// <returns>The number of entries removed.</returns>
    internal static long RemoveBelow(Key key, StreamId id)
    {
        long removed = 0;
        Span<byte> from = stackalloc byte[StreamRecords.EntryNameBytes];
        Span<byte> to = stackalloc byte[StreamRecords.EntryNameBytes];
        foreach (uint origin in EntryWalk.OriginsOf(key))
        {
            removed += key.RemoveRange(StreamRecords.Entry, StreamRecords.EntryName(from, origin, StreamId.Zero), StreamRecords.EntryName(to, origin, id));
        }

        return removed;
    }

    /// <summary>The rank at which each run starts, and then the number of entries.</summary>
    private static long[] StartsOf(Key key, List<uint> origins)
    {
        long[] starts = new long[origins.Count + 1];
        for (int run = 1; run <= origins.Count; run++)
        {
            starts[run] = run < origins.Count ? RankOf(key, origins[run], StreamId.Zero) : key.CountOf(StreamRecords.Entry);
        }

        return starts;
    }

    /// <summary>Finds how many of the oldest entries each run has. Each round probes every run an equal share of the rest ahead;
    /// the entries up to the smallest probe are certainly among the oldest.</summary>
    /// <returns>Empty if a part of the stream is not in memory, in which case the call runs again.</returns>
    private static long[] Select(Key key, long[] starts, long count)
    {
        long[] taken = new long[starts.Length - 1];
        while (count > 0)
        {
            (int Run, long Step, StreamId Id)? oldest = null;
            for (int run = 0; run < taken.Length; run++)
            {
                long next = starts[run] + taken[run];
                long step = Math.Min(Math.Max(1, count / taken.Length), starts[run + 1] - next);
                if (step > 0 && key.ScanAt(StreamRecords.Entry, next + step - 1) is var probe && probe.MoveNext() &&
                    StreamRecords.IdOf(probe.Element) is var id && (oldest is null || id < oldest.Value.Id))
                {
                    oldest = (run, step, id);
                }
            }

            if (oldest is not { } found)
            {
                return [];
            }

            taken[found.Run] += found.Step;
            count -= found.Step;
        }

        return taken;
    }

    private static long RankOf(Key key, uint origin, StreamId id) =>
        key.RankOf(StreamRecords.Entry, StreamRecords.EntryName(stackalloc byte[StreamRecords.EntryNameBytes], origin, id));
}
