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
    public bool Uses(RunRange range, Run run) => range.First <= Inputs.Last && range.Last >= Inputs.First && Inputs.Runs.Contains(run);

    /// <summary>The caller keeps the inputs open. Nothing changes if it fails.</summary>
    public void Execute(RunTable table, bool compresses, CancellationToken cancellation)
    {
        List<Run> outputs = [];
        try
        {
            var rows = new MergedCursor(Inputs.Runs, Inputs.Clip(table.Keys), reverse: false);
            rows.MoveNext();
            do
            {
                using var writer = new RunWriter(table, hasFilters: !IsFull, compresses && IsFull)
                {
                    TargetBytes = outputs.Count + 1 < Pieces ? Inputs.Bytes / Pieces : long.MaxValue,
                };
                Copy(rows, writer, cancellation);
                outputs.AddRange(writer.Finish(IsFull ? [] : rows.Deleted) is { } run ? [run] : []);
            }
            while (rows.Current is not null);
        }
        catch
        {
            outputs.ForEach(table.Discard);
            throw;
        }

        table.Replace([.. outputs], range => Apply(range, outputs));
    }

    private void Copy(MergedCursor rows, RunWriter writer, CancellationToken cancellation)
    {
        for (RunCursor? row = rows.Current; row is not null && !writer.EndsBefore(row.Key); row = rows.MoveNext())
        {
            cancellation.ThrowIfCancellationRequested();
            if (!(IsFull && row.IsTombstone))
            {
                writer.Add(row.Key, row.Value, row.IsTombstone);
            }
        }
    }

    /// <summary>Meanwhile the range may have got newer runs, been split by a full merge, or lost the inputs to a delete.</summary>
    private IEnumerable<RunRange> Apply(RunRange range, List<Run> outputs)
    {
        int at = range.First >= Inputs.First && range.Last <= Inputs.Last ? range.Runs.AsSpan().IndexOf(Inputs.Runs) : -1;
        if (at < 0)
        {
            return [range];
        }

        Run[] newer = range.Runs[(at + Inputs.Runs.Length)..];
        return outputs.Count <= 1
            ? [range with { Runs = [.. range.Runs[..at], .. outputs, .. newer] }]
            : outputs.Select((output, i) => new RunRange(
                i == 0 ? range.First : output.Footer.Sections[0].First,
                i + 1 == outputs.Count ? range.Last : outputs[i + 1].Footer.Sections[0].First - 1,
                [output, .. newer]));
    }
}
