namespace Marekvs.Storage.RocksDb.Runs;

/// <summary>Some keys, and their runs from the oldest to the newest. Several ranges can share a run; each sees only its own part.</summary>
internal sealed record RunRange(KeyInterval Keys, Run[] Runs)
{
    public long Bytes => Runs.Sum(BytesOf);

    public long BytesOf(Run run) => run.BytesAround(Keys);

    /// <summary>The range with a newest run. The oldest runs go at once if that deletes all their rows.</summary>
    public RunRange With(Run newest)
    {
        KeyInterval[] deleted = KeyInterval.Within(newest.Footer.Deleted, Keys);
        Run[] kept = [.. Runs.SkipWhile(run => deleted.Length > 0 && IsDeleted(run.Footer.Keys.Intersect(Keys), deleted))];
        return this with { Runs = newest.Footer.Keys.Overlaps(Keys) || (deleted.Length > 0 && kept.Length > 0) ? [.. kept, newest] : kept };
    }

    /// <summary>The known damage in its runs that no newer run deletes.</summary>
    public IEnumerable<KeyInterval> FindDamage() => Runs.SelectMany((run, at) =>
        run.Damage.SelectMany(keys => Keys.Intersect(keys).Except(KeyInterval.Union(Runs.Skip(at + 1).SelectMany(static newer => newer.Footer.Deleted)))));

    private static bool IsDeleted(KeyInterval keys, KeyInterval[] deleted) => keys.IsEmpty || KeyInterval.Find(deleted, keys.From)?.Contains(keys) == true;
}
