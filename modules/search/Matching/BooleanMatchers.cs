using Marekvs.Modules.Search.Values;

namespace Marekvs.Modules.Search.Matching;

/// <summary>The part with the fewest documents leads, and the others only test those.</summary>
internal sealed class AndMatcher : Matcher
{
    private const int FirstRangeDocuments = 15;

    private readonly QueryBudget _budget;
    private readonly Matcher[] _parts;
    private readonly Proximity? _proximity;

    public AndMatcher(QueryBudget budget, Matcher[] parts, Proximity? proximity)
        : base("INTERSECT")
    {
        (_budget, _proximity) = (budget, proximity);

        // The size of a range is known only once it is collected. That is tried until another part is known to be smaller.
        RangeMatcher[] ranges = [.. parts.OfType<RangeMatcher>()];
        long smallest = parts.Except(ranges).Select(static part => part.Estimate).DefaultIfEmpty(long.MaxValue).Min();
        for (long collected = 0, step = FirstRangeDocuments; ranges.Length > 0 && Math.Max(collected, RangeMatcher.ProbesPerScan) <= smallest; collected += step, step *= 2)
        {
            smallest = Array.Exists(ranges, range => range.Collect(step)) ? -1 : smallest;
        }

        // Among equals, one that would walk all documents comes last.
        _parts = [.. parts.OrderBy(static part => part.Estimate).ThenBy(static part => part is NotMatcher or OptionalMatcher)];
    }

    public override long Estimate => _parts[0].Estimate;

    public override bool HasPositions => Array.Exists(_parts, static part => part.HasPositions);

    protected override IEnumerable<Matcher> Parts => _parts;

    protected override ulong Seek(ulong target)
    {
        ulong document = _parts[0].Advance(target);
        while (document != End && !Probe(document))
        {
            document = _parts[0].Advance(document + 1);
        }

        return document;
    }

    protected override bool Probe(ulong document)
    {
        foreach (Matcher part in _parts)
        {
            _budget.Step();
            if (!part.Contains(document))
            {
                return false;
            }
        }

        return _proximity?.Holds(document) != false;
    }

    protected override double ScoreMatch(ulong document)
    {
        double sum = 0;
        foreach (Matcher part in _parts)
        {
            sum += part.Score(document);
        }

        return sum;
    }
}

/// <param name="budget">The query's.</param>
/// <param name="parts">Any may match.</param>
/// <param name="takesBest">Whether the score is that of the best part, instead of their sum.</param>
internal sealed class OrMatcher(QueryBudget budget, Matcher[] parts, bool takesBest) : Matcher(parts.Length == 0 ? "EMPTY" : "UNION")
{
    public override long Estimate => parts.Sum(static part => part.Estimate);

    public override bool HasPositions => Array.Exists(parts, static part => part.HasPositions);

    protected override IEnumerable<Matcher> Parts => parts;

    protected override ulong Seek(ulong target)
    {
        ulong first = End;
        foreach (Matcher part in parts)
        {
            budget.Step();
            first = Math.Min(first, part.Advance(target));
        }

        return first;
    }

    protected override bool Probe(ulong document)
    {
        foreach (Matcher part in parts)
        {
            budget.Step();
            if (part.Contains(document))
            {
                return true;
            }
        }

        return false;
    }

    protected override double ScoreMatch(ulong document)
    {
        double score = 0;
        foreach (Matcher part in parts)
        {
            score = takesBest ? Math.Max(score, part.Score(document)) : score + part.Score(document);
        }

        return score;
    }
}

internal sealed class NotMatcher(QueryBudget budget, Matcher all, Matcher part) : Matcher("NOT")
{
    public override long Estimate => all.Estimate;

    protected override IEnumerable<Matcher> Parts => [part];

    protected override ulong Seek(ulong target)
    {
        ulong document = all.Advance(target);
        while (document != End && part.Contains(document))
        {
            budget.Step();
            document = all.Advance(document + 1);
        }

        return document;
    }

    protected override bool Probe(ulong document) => !part.Contains(document);
}

internal sealed class OptionalMatcher(Matcher all, Matcher part) : Matcher("OPTIONAL")
{
    public override long Estimate => all.Estimate;

    protected override IEnumerable<Matcher> Parts => [part];

    protected override ulong Seek(ulong target) => all.Advance(target);

    protected override bool Probe(ulong document) => true;

    protected override double ScoreMatch(ulong document) => part.Score(document);
}
