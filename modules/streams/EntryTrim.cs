using Marekvs.Abstractions.Records;

namespace Marekvs.Modules.Streams;

/// <summary>An entry that a trim has walked over.</summary>
/// <param name="Origin">Who wrote it.</param>
/// <param name="Id">Its ID.</param>
/// <param name="IsHeld">Whether a group still needs it.</param>
internal record struct VisitedEntry(uint Origin, StreamId Id, bool IsHeld = false);

/// <summary>A trim that cannot go by rank alone. It walks the oldest entries, checks them against the groups in
/// batches, and then removes each run of consecutive entries of an origin as one range.</summary>
/// <param name="key">The stream.</param>
/// <param name="trim">The options.</param>
internal readonly ref struct EntryTrim(Key key, TrimOptions trim)
{
    private const int BatchLengthMax = 256;

    private readonly Key _key = key;
    private readonly EntryReferences _references = new(key.Call, key, trim.Policy);
    private readonly List<VisitedEntry> _batch = [];
    private readonly List<VisitedEntry> _referenced = [];
    private readonly List<Run> _runs = [];

    /// <summary>By origin, the index of the run that its next entry continues.</summary>
    private readonly Dictionary<uint, int> _openRuns = [];

    /// <summary>Removes up to a number of entries.</summary>
    /// <returns>How many went.</returns>
    internal long Remove(long count)
    {
        StreamId start = count < OldestEntries.RankedFrom
            ? StreamId.Zero
            : StreamId.Min(_references.FindFirst(), OldestEntries.IdAfter(_key, count));
        long removed = start == StreamId.Zero ? 0 : OldestEntries.RemoveBelow(_key, start);
        StreamId last = trim.Strategy == TrimStrategy.MinId ? trim.MinId.Previous : StreamId.Max;
        EntryWalk walk = EntryWalk.Forward(_key, start, StreamId.Min(_references.LastRemovable, last));
        for (long held = 0; removed < count && TryRead(walk, Math.Max(count - removed, held));)
        {
            int read = _batch.Count;
            Take(count - removed);
            (removed, held) = (removed + _batch.Count, held + read - _batch.Count);
            if (_key.Call.HasMissed)
            {
                // Without that data, held entries seem removable. The call runs again.
                return 0;
            }

            _key.Call.ExpectWrites(_runs.Count + _referenced.Count, bytes: 0);
        }

        // A write would have disturbed the walk.
        _references.Drop(_referenced);
        foreach (Run run in _runs)
        {
            Remove(run);
        }

        return removed;
    }

    private bool TryRead(EntryWalk walk, long count)
    {
        _batch.Clear();
        while (_batch.Count < Math.Min(count, BatchLengthMax) && walk.MoveNext())
        {
            _batch.Add(new VisitedEntry(walk.Origin, walk.Id));
        }

        return _batch.Count > 0;
    }

    /// <summary>Adds entries that are not held to the runs, and leaves only those in the batch.</summary>
    private void Take(long atMost)
    {
        _references.MarkHeld(_batch);
        int taken = 0;
        for (int i = 0; i < _batch.Count && taken < atMost; i++)
        {
            VisitedEntry entry = _batch[i];
            if (entry.IsHeld)
            {
                _openRuns.Remove(entry.Origin);
                continue;
            }

            if (_openRuns.TryGetValue(entry.Origin, out int open))
            {
                _runs[open] = _runs[open] with { Last = entry.Id };
            }
            else
            {
                _openRuns[entry.Origin] = _runs.Count;
                _runs.Add(new Run(entry.Origin, entry.Id, entry.Id));
            }

            _batch[taken++] = entry;
        }

        _batch.RemoveRange(taken, _batch.Count - taken);
        _references.FindReferenced(_batch, _referenced);
    }

    private void Remove(Run run)
    {
        if (run.First == run.Last)
        {
            StreamRecords.RemoveEntry(_key, run.Origin, run.First);
            return;
        }

        Span<byte> name = stackalloc byte[StreamRecords.EntryNameBytes];
        byte[] end = [.. StreamRecords.EntryName(name, run.Origin, run.Last), 0];
        _key.RemoveRange(StreamRecords.Entry, StreamRecords.EntryName(name, run.Origin, run.First), end);
    }

    private readonly record struct Run(uint Origin, StreamId First, StreamId Last);
}
