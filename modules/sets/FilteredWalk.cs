using Marekvs.Abstractions.Records;

namespace Marekvs.Modules.Sets;

/// <summary>The members of the first set that all others have, or that none of them has.</summary>
internal sealed class FilteredWalk(Operand[] sets, bool keepsCommon) : ScoredCursor
{
    private readonly ElementCursor _walk = sets[0].Walk();
    private readonly MemberProbe[] _others = [.. sets.Skip(1).Select(other => new MemberProbe(other, sets[0].Count))];

    public override ReadOnlySpan<byte> Element => _walk.Element;

    public override ulong Position => _walk.Position;

    public override double Score => 0;

    /// <summary>What all sets have: the smallest set is walked, and the next smaller rules out most.</summary>
    internal static ScoredCursor Intersection(Operands operands, Operand[] sets) =>
        operands.Filter([.. sets.OrderBy(set => set.Count)], static group => new FilteredWalk(group, keepsCommon: true));

    /// <summary>What only the first set has: the largest of the others rules out most.</summary>
    internal static ScoredCursor Difference(Operands operands, Operand[] sets) =>
        operands.Filter([sets[0], .. sets.Skip(1).OrderByDescending(set => set.Count)], static group => new FilteredWalk(group, keepsCommon: false));

    public override bool MoveNext()
    {
        while (_walk.MoveNext())
        {
            if (IsKept(_walk))
            {
                return true;
            }
        }

        return false;
    }

    private bool IsKept(ElementCursor member)
    {
        foreach (MemberProbe other in _others)
        {
            if (other.Has(member) != keepsCommon)
            {
                return false;
            }
        }

        return true;
    }
}
