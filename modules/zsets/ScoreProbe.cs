using Marekvs.Abstractions.Records;

namespace Marekvs.Modules.Zsets;

/// <summary>Looks up the scores of members, asked for in the order of hashes, in one of the keys that a command combines.</summary>
internal sealed class ScoreProbe
{
    /// <summary>Steps of a walk that cost about as much as one lookup in a large key.</summary>
    private const long StepsPerLookup = 8;

    /// <summary>A key with fewer members is always searched.</summary>
    private const long WalkedFrom = 4096;

    private readonly AlgebraQuery _query;
    private readonly Operand _key;
    private readonly ElementCursor? _walk;
    private bool _isOnMember;

    /// <param name="query">The command.</param>
    /// <param name="key">The key.</param>
    /// <param name="lookups">How many there will be, at most. For many, a large key is walked instead of searched.</param>
    internal ScoreProbe(AlgebraQuery query, Operand key, long lookups)
    {
        (_query, _key) = (query, key);
        if (key.Type is null || (key.Count / StepsPerLookup < lookups && key.Count >= WalkedFrom))
        {
            _walk = key.Walk();
            _isOnMember = _walk.MoveNext();
        }
    }

    /// <summary>Looks up the member at which the walk of another operand stands. The score is weighted, and NaN for infinity times zero.</summary>
    internal bool TryGetScore(ElementCursor member, out double score)
    {
        if (_walk is null)
        {
            bool isThere = _key.Key.TryGet(_key.Type!.Kind, member.Element, out ElementValue value);
            score = isThere ? _query.Weigh(_key, value) : 0;
            return isThere;
        }

        int order = -1;
        while (_isOnMember && (order = ScoredCursor.Compare(_walk, member)) < 0)
        {
            _isOnMember = _walk.MoveNext();
        }

        score = order == 0 ? _query.Weigh(_key, _walk.Value) : 0;
        return order == 0;
    }
}
