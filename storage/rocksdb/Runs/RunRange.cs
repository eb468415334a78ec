namespace Marekvs.Storage.RocksDb.Runs;

/// <summary>The keys with prefixes from one through another, and their runs from the oldest to the newest. Several ranges can share a
/// run; each sees only its own part.</summary>
internal sealed record RunRange(UInt128 First, UInt128 Last, Run[] Runs)
{
    public long Bytes => Runs.Sum(BytesOf);

    public long BytesOf(Run run) => run.BytesIn(First, Last);

    /// <summary>Its part of some keys.</summary>
    public KeyInterval Clip(KeyInterval keys) =>
        keys.Intersect(new KeyInterval(KeyPrefix.FirstKey(First), Last == UInt128.MaxValue ? keys.To : KeyPrefix.FirstKey(Last + 1)));

    /// <summary>The range with a newest run. The oldest runs go at once if that deletes all their rows.</summary>
    public RunRange With(Run newest)
    {
        KeyInterval[] deleted = [.. newest.Footer.Deleted.Select(Clip).Where(static keys => !keys.IsEmpty)];
        Run[] kept = [.. Runs.SkipWhile(run => deleted.Length > 0 && IsDeleted(run, newest.Footer.Deleted))];
        return this with { Runs = newest.HasRowsIn(First, Last) || (deleted.Length > 0 && kept.Length > 0) ? [.. kept, newest] : kept };
    }

    /// <summary>The known damage in its runs that no newer run deletes.</summary>
    public IEnumerable<KeyInterval> FindDamage() => Runs.SelectMany((run, at) =>
        run.Damage.SelectMany(keys => Clip(keys).Except(KeyInterval.Union(Runs.Skip(at + 1).SelectMany(static newer => newer.Footer.Deleted)))));

    private bool IsDeleted(Run run, KeyInterval[] deleted)
    {
        if (!run.HasRowsIn(First, Last))
        {
            return true;
        }

        UInt128 first = UInt128.Max(First, run.Footer.Sections[0].First);
        return KeyInterval.Find(deleted, KeyPrefix.FirstKey(first)) is { } keys && KeyPrefix.Of(keys.To) > UInt128.Min(Last, run.Footer.Last);
    }
}
