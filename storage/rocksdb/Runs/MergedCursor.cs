namespace Marekvs.Storage.RocksDb.Runs;

/// <summary>Walks several runs as one: of each key it gives the newest row, which may be a tombstone. It ends early if the budget stalls.</summary>
internal sealed class MergedCursor : IDisposable
{
    private readonly Walk _walk;

    // Those from _first on have a row, and are in the order of the walk.
    private readonly RunCursor[] _cursors;
    private int _first;

    /// <param name="runs">From the oldest to the newest.</param>
    /// <param name="walk">What to visit.</param>
    public MergedCursor(Run[] runs, Walk walk)
    {
        (_walk, _cursors, _first) = (walk, new RunCursor[runs.Length], runs.Length);
        for (int i = runs.Length - 1; i >= 0; i--)
        {
            if (runs[i].Footer.Keys.Overlaps(walk.Bounds))
            {
                RunCursor cursor = _cursors[--_first] = new RunCursor(runs[i], walk, Deleted) { Age = runs.Length - i };
                Place(_first, cursor.Start());
            }

            if (KeyInterval.Within(runs[i].Footer.Deleted, walk.Bounds) is [_, ..] deleted)
            {
                Deleted = KeyInterval.Union(Deleted.Concat(deleted));
            }
        }
    }

    /// <summary>What the runs delete in older ones, within the bounds.</summary>
    public KeyInterval[] Deleted { get; } = [];

    /// <summary>Stands on the current row; null before the first and after the last.</summary>
    public RunCursor? Current { get; private set; }

    public RunCursor? MoveNext()
    {
        if (Current is { } last)
        {
            while (_first + 1 < _cursors.Length && _cursors[_first + 1].Key.SequenceEqual(last.Key))
            {
                Place(_first + 1, _cursors[_first + 1].MoveNext());
            }

            Place(_first, last.MoveNext());
        }

        return Current = _first < _cursors.Length && _walk.Budget is not { HasStalled: true } ? _cursors[_first] : null;
    }

    /// <summary>The <see cref="RunCursor.FindWholeBlock"/> of the current row, if no other run has a row within it.</summary>
    public WholeBlock? FindWholeBlock() => Current!.FindWholeBlock() is { } block &&
        (_first + 1 == _cursors.Length || _cursors[_first + 1].Key.SequenceCompareTo(block.Last.KeyIn(block.Content)) > 0) ? block : null;

    public void Dispose()
    {
        for (Current = null; _first < _cursors.Length; _first++)
        {
            _cursors[_first].Dispose();
        }
    }

    /// <summary>Restores the order after the first or second cursor has moved.</summary>
    private void Place(int at, bool hasRow)
    {
        RunCursor cursor = _cursors[at];
        if (!hasRow)
        {
            cursor.Dispose();
            _cursors[at] = _cursors[_first++];
            return;
        }

        for (ReadOnlySpan<byte> key = cursor.Key; at + 1 < _cursors.Length; at++)
        {
            RunCursor next = _cursors[at + 1];
            int order = next.Key.SequenceCompareTo(key);
            if (order == 0 ? next.Age > cursor.Age : order < 0 == _walk.Reverse)
            {
                break;
            }

            (_cursors[at], _cursors[at + 1]) = (next, cursor);
        }
    }
}
