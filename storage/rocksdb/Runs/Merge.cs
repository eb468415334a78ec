namespace Marekvs.Storage.RocksDb.Runs;

/// <summary>Rewrites consecutive runs of a range as one. A full merge includes the oldest: it drops tombstones, compresses, and may split the range.</summary>
/// <param name="Inputs">The range, with only those runs.</param>
/// <param name="IsFull">Whether they begin with its oldest.</param>
/// <param name="Pieces">The most ranges that it makes.</param>
internal sealed record Merge(RunRange Inputs, bool IsFull, int Pieces = 1)
{
    /// <summary>Whether it was chosen to free disk space.</summary>
    public bool Reclaims { get; init; }

    /// <summary>Whether a run of a range is among its inputs.</summary>
    public bool Uses(RunRange range, Run run) => Inputs.Runs.Contains(run) && range.Keys.Overlaps(Inputs.Keys);

    /// <summary>The caller keeps the inputs open. Nothing changes if it fails.</summary>
    public void Execute(RunTable table, bool compresses, CancellationToken cancellation)
    {
        List<Run> outputs = [];
        List<byte[]> bounds = [Inputs.Keys.From];
        try
        {
            using var rows = new MergedCursor(Inputs.Runs, new Walk(Inputs.Keys));
            rows.MoveNext();
            do
            {
                using var writer = new RunWriter(table, hasFilters: !IsFull, compresses && IsFull);
                bounds.Add(Copy(rows, writer, outputs.Count + 1 < Pieces ? Inputs.Bytes / Pieces : long.MaxValue, cancellation));
                outputs.AddRange(writer.Finish(IsFull ? [] : rows.Deleted) is { } run ? [run] : []);
            }
            while (rows.Current is not null);
        }
        catch
        {
            outputs.ForEach(table.Discard);
            throw;
        }

        table.Replace([.. outputs], range => Apply(range, outputs, bounds));
    }

    /// <returns>Where the range of the output ends.</returns>
    private byte[] Copy(MergedCursor rows, RunWriter writer, long bytes, CancellationToken cancellation)
    {
        for (RunCursor? row = rows.Current; row is not null; row = rows.MoveNext())
        {
            cancellation.ThrowIfCancellationRequested();
            if (IsFull && row.IsTombstone)
            {
                continue;
            }

            if (writer.CutBefore(row.Key, bytes) is { } end)
            {
                return end;
            }

            if (rows.FindWholeBlock() is { } block && writer.TryAdd(block))
            {
                row.Pass(block);
            }
            else
            {
                row.LoadValue();
                writer.Add(row.Key, row.Value, row.IsTombstone);
            }
        }

        return Inputs.Keys.To;
    }

    /// <summary>Meanwhile the range may have got newer runs, been split, or lost the inputs to a delete.</summary>
    private IEnumerable<RunRange> Apply(RunRange range, List<Run> outputs, List<byte[]> bounds)
    {
        int at = Inputs.Keys.Contains(range.Keys) ? range.Runs.AsSpan().IndexOf(Inputs.Runs) : -1;
        if (at < 0)
        {
            return [range];
        }

        Run[] newer = range.Runs[(at + Inputs.Runs.Length)..];
        return outputs.Count <= 1
            ? [range with { Runs = [.. range.Runs[..at], .. outputs, .. newer] }]
            : outputs.Select((output, i) => new RunRange(range.Keys.Intersect(new KeyInterval(bounds[i], bounds[i + 1])), [output, .. newer]));
    }
}
