using Marekvs.Modules.Search.Values;

namespace Marekvs.Modules.Search.Matching;

/// <summary>Walks the documents that match a part of a query. No call may ask about an earlier document than the call before it.</summary>
internal abstract class Matcher(string kind, string label = "")
{
    public const ulong End = ulong.MaxValue;

    private ulong _current;
    private ulong _probed;
    private bool _isProbedMatch;
    private long _reads;

    public double Weight { get; set; } = 1;

    /// <summary>At most so many documents match.</summary>
    public abstract long Estimate { get; }

    /// <summary>Whether exactly that many do.</summary>
    public virtual bool IsEstimateExact => false;

    public virtual bool HasPositions => false;

    protected virtual IEnumerable<Matcher> Parts => [];

    /// <summary>The first match at or after a document, or <see cref="End"/>.</summary>
    public ulong Advance(ulong target)
    {
        if (_current < target)
        {
            _reads++;
            _current = Seek(target);
        }

        return _current;
    }

    public bool Contains(ulong document)
    {
        if (_current >= document)
        {
            return _current == document;
        }

        if (_probed != document)
        {
            _reads++;
            (_probed, _isProbedMatch) = (document, Probe(document));
        }

        return _isProbedMatch;
    }

    /// <summary>What it adds to the score of a document, which may not match it.</summary>
    public double Score(ulong document) => Contains(document) ? Weight * ScoreMatch(document) : 0;

    /// <summary>Adds where its words stand in a document that matches: the field in the upper half, the position in the lower.</summary>
    public virtual void AddPositions(ulong document, List<long> positions)
    {
        foreach (Matcher part in Parts.Where(part => part.HasPositions && part.Contains(document)))
        {
            part.AddPositions(document, positions);
        }
    }

    /// <summary>For FT.PROFILE: kind, label, estimate, reads, and the same for its parts.</summary>
    public Value Profile() => Value.Of([kind, label, Estimate, _reads, Value.Of(Parts.Select(static part => part.Profile()))]);

    protected abstract ulong Seek(ulong target);

    /// <summary>Tests one document, without looking for the next match.</summary>
    protected virtual bool Probe(ulong document) => Advance(document) == document;

    protected virtual double ScoreMatch(ulong document) => 0;
}
