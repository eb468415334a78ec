namespace Marekvs.Storage.RocksDb.Runs;

/// <summary>Walks several runs as one: of each key it gives the newest row, which may be a tombstone.</summary>
internal sealed class MergedCursor
{
    // Those that have a row, from the newest run to the oldest.
    private readonly List<RunCursor> _cursors = [];
    private readonly bool _reverse;

    /// <param name="runs">From the oldest to the newest.</param>
    /// <param name="bounds">The keys to visit.</param>
    /// <param name="reverse">From the greatest key down.</param>
    public MergedCursor(Run[] runs, KeyInterval bounds, bool reverse)
    {
        _reverse = reverse;
        for (int i = runs.Length - 1; i >= 0; i--)
        {
            if (new RunCursor(runs[i], bounds, Deleted, reverse) is var cursor && cursor.Start())
            {
                _cursors.Add(cursor);
            }

            if (runs[i].Footer.Deleted is [_, ..] deleted)
            {
                Deleted = KeyInterval.Union(Deleted.Concat(deleted.Select(bounds.Intersect)));
            }
        }
    }

    /// <summary>What the runs delete in older ones, within the bounds.</summary>
    public KeyInterval[] Deleted { get; } = [];

    /// <summary>Stands on the current row; null before the first and after the last.</summary>
    public RunCursor? Current { get; private set; }

    public RunCursor? MoveNext()
    {
        if (Current?.MoveNext() == false)
        {
            _cursors.Remove(Current);
        }

        RunCursor? first = null;
        for (int i = 0; i < _cursors.Count; i++)
        {
            RunCursor cursor = _cursors[i];
            int order = first is null ? -1 : Compare(cursor, first);
            if (order < 0)
            {
                first = cursor;
            }
            else if (order == 0 && !cursor.MoveNext())
            {
                _cursors.RemoveAt(i--);
            }
        }

        return Current = first;
    }

    private int Compare(RunCursor left, RunCursor right)
    {
        int order = left.Prefix != right.Prefix ? (left.Prefix < right.Prefix ? -1 : 1) : left.Key.SequenceCompareTo(right.Key);
        return _reverse ? -order : order;
    }
}
