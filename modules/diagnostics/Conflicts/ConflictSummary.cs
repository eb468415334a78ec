namespace Marekvs.Modules.Diagnostics.Conflicts;

/// <summary>Sums up conflicts for the node's log: once when a burst has ended, and at long intervals while it goes on.
/// Routine ones are left out.</summary>
internal sealed class ConflictSummary
{
    private static readonly TimeSpan QuietTime = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan ShortestInterval = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan LongestInterval = TimeSpan.FromMinutes(10);

    private IReadOnlyDictionary<string, long> _reported = new Dictionary<string, long>();
    private DateTimeOffset _reportedAt = DateTimeOffset.MinValue;
    private DateTimeOffset _firstAt;
    private DateTimeOffset _lastAt;
    private long _pending;

    /// <summary>Takes the current totals.</summary>
    /// <returns>The number of new conflicts and a list by kind, if a line is due.</returns>
    public (long Count, string Kinds)? Take(IReadOnlyDictionary<string, long> totals, DateTimeOffset now)
    {
        (string Label, long Count)[] added =
        [
            .. LoggedConflict.Labels.Where(static label => label != LoggedConflict.Routine)
                .Select(label => (Label: label, Count: totals[label] - _reported.GetValueOrDefault(label))).Where(static kind => kind.Count > 0),
        ];
        long count = added.Sum(static kind => kind.Count);
        if (count != _pending)
        {
            (_firstAt, _lastAt, _pending) = (_pending == 0 ? now : _firstAt, now, count);
        }

        if (count == 0 || now - _reportedAt < ShortestInterval || (now - _lastAt < QuietTime && now - _firstAt < LongestInterval))
        {
            return null;
        }

        (_reported, _reportedAt, _pending) = (totals, now, 0);
        return (count, string.Join(", ", added.Select(static kind => $"{kind.Label} {kind.Count}")));
    }
}
