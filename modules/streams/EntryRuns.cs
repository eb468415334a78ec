using Marekvs.Abstractions;
using Marekvs.Abstractions.Records;

namespace Marekvs.Modules.Streams;

/// <summary>Collects the consecutive entries of each origin that a sliced trim removes, so that a long run can go as a range.</summary>
internal sealed class EntryRuns
{
    /// <summary>The IDs of a short run. A long one keeps this many, of which the last is its newest.</summary>
    private const int ListedMax = Limits.RangeTombstoneElementsMin;

    private readonly SortedList<uint, List<StreamId>> _runs = [];

    internal void Add(Key key, in VisitedEntry entry)
    {
        if (!_runs.TryGetValue(entry.Origin, out List<StreamId>? run))
        {
            _runs[entry.Origin] = run = [];
        }

        // Otherwise an entry that no group has read could still arrive within the range.
        if (run.Count >= ListedMax - 1 && !key.Call.IsAlone && !key.HasAllUpTo(entry.Dot))
        {
            End(key, entry.Origin);
        }

        if (run.Count == ListedMax)
        {
            run[^1] = entry.Id;
        }
        else
        {
            run.Add(entry.Id);
        }
    }

    /// <summary>Removes the run of an origin.</summary>
    internal void End(Key key, uint origin)
    {
        if (!_runs.TryGetValue(origin, out List<StreamId>? run))
        {
            return;
        }

        if (run.Count == ListedMax)
        {
            Span<byte> name = stackalloc byte[StreamRecords.EntryNameBytes];
            byte[] end = [.. StreamRecords.EntryName(name, origin, run[^1]), 0];
            key.ClearRange(StreamRecords.Entry, StreamRecords.EntryName(name, origin, run[0]), end);
        }
        else
        {
            foreach (StreamId id in run)
            {
                StreamRecords.RemoveEntry(key, origin, id);
            }
        }

        run.Clear();
    }

    internal void EndAll(Key key)
    {
        foreach (uint origin in _runs.Keys)
        {
            End(key, origin);
        }
    }
}
