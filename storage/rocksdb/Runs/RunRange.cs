namespace Marekvs.Storage.RocksDb.Runs;

/// <summary>Some keys, and their runs from the oldest to the newest. Several ranges can share a run; each sees only its own part.</summary>
internal sealed record RunRange(KeyInterval Keys, Run[] Runs)
{
    public long Bytes => Runs.Sum(BytesOf);

    public long BytesOf(Run run) => run.BytesAround(Keys);

    /// <summary>The range with a newest run. The oldest runs go at once if that deletes all their rows.</summary>
    /// <param name="newest">The run.</param>
    /// <param name="fullBytes">From this size on, rows above all others begin a range of their own, so that a sorted load is merged only once.</param>
    public RunRange[] With(Run newest, long fullBytes)
    {
        (KeyInterval[] deleted, KeyInterval rows) = (KeyInterval.Within(newest.Footer.Deleted, Keys), newest.Footer.Keys.Intersect(Keys));
        KeyInterval above = Keys with { From = rows.From };
        if (deleted.Length == 0 && !rows.IsEmpty && !Runs.Any(run => run.Footer.Keys.Overlaps(above)) && Bytes >= fullBytes)
        {
            return [this with { Keys = Keys with { To = above.From } }, new RunRange(above, [newest])];
        }

        Run[] kept = [.. Runs.SkipWhile(run => deleted.Length > 0 && IsDeleted(run.Footer.Keys.Intersect(Keys), deleted))];
        return [this with { Runs = !rows.IsEmpty || (deleted.Length > 0 && kept.Length > 0) ? [.. kept, newest] : kept }];
    }

    /// <summary>The known damage in its runs that no newer run deletes.</summary>
    public IEnumerable<KeyInterval> FindDamage() => Runs.SelectMany((run, at) =>
        run.Damage.SelectMany(keys => Keys.Intersect(keys).Except(KeyInterval.Union(Runs.Skip(at + 1).SelectMany(static newer => newer.Footer.Deleted)))));

    private static bool IsDeleted(KeyInterval keys, KeyInterval[] deleted) => keys.IsEmpty || KeyInterval.Find(deleted, keys.From)?.Contains(keys) == true;
}
