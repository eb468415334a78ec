using Marekvs.Abstractions.Records;

namespace Marekvs.Modules.Zsets;

/// <summary>The members of the first operand that all others have, with their aggregated scores, or those that none of them has.</summary>
internal sealed class FilteredMembers(AlgebraQuery query, Operand[] operands, bool keepsCommon) : ScoredCursor
{
    private readonly ScoreProbe[] _others = [.. operands.Skip(1).Select(other => new ScoreProbe(query, other, operands[0].Count))];
    private readonly ElementCursor _walk = operands[0].Walk();
    private double _score;

    public override ReadOnlySpan<byte> Element => _walk.Element;

    public override ulong Position => _walk.Position;

    public override double Score => _score;

    public override bool MoveNext()
    {
        while (_walk.MoveNext())
        {
            if (IsKept())
            {
                return true;
            }
        }

        return false;
    }

    private bool IsKept()
    {
        _score = _walk is ScoredCursor earlier ? earlier.Score : query.ScoreOf(operands[0], _walk);
        foreach (ScoreProbe other in _others)
        {
            if (other.TryGetScore(_walk, out double score) != keepsCommon)
            {
                return false;
            }

            // Infinity times zero is no number, and takes the sum so far with it.
            _score = keepsCommon ? query.Aggregate.Combine(_score, score) : _score;
        }

        return true;
    }
}
