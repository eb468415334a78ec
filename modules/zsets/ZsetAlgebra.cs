using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Records;

namespace Marekvs.Modules.Zsets;

/// <summary>ZUNION, ZINTER and ZDIFF, their forms that store, and ZINTERCARD.</summary>
internal static class ZsetAlgebra
{
    private delegate void Combination(AlgebraQuery query, IMemberSink result);

    internal static Reply Unite(in CommandCall call) => Answer(call, AlgebraForm.Combines, Union);

    internal static Reply Intersect(in CommandCall call) => Answer(call, AlgebraForm.Combines, Intersection);

    internal static Reply Subtract(in CommandCall call) => Answer(call, AlgebraForm.Answers, Difference);

    internal static Reply StoreUnion(in CommandCall call) =>
        Store(call, AlgebraForm.Combines, Union, "zunionstore");

    internal static Reply StoreIntersection(in CommandCall call) =>
        Store(call, AlgebraForm.Combines, Intersection, "zinterstore");

    internal static Reply StoreDifference(in CommandCall call) =>
        Store(call, AlgebraForm.Answers, Difference, "zdiffstore");

    internal static Reply CountIntersection(in CommandCall call)
    {
        if (!AlgebraQuery.TryParse(call, AlgebraForm.Counts, out AlgebraQuery query, out Reply error))
        {
            return error;
        }

        ZsetOperand[] operands = BySize(query);
        long most = query.Limit == 0 ? long.MaxValue : query.Limit;
        long count = 0;
        ElementCursor walk = WalkFirst(operands);
        while (count < most && walk.MoveNext())
        {
            count += IsInAll(operands, walk) ? 1 : 0;
        }

        return Reply.Integer(count);
    }

    private static Reply Answer(in CommandCall call, AlgebraForm form, Combination combine)
    {
        if (!AlgebraQuery.TryParse(call, form, out AlgebraQuery query, out Reply error))
        {
            return error;
        }

        var result = new ScoredMembers();
        combine(query, result);
        result.Sort();
        result.WriteTo(call.Writer, query.WithScores);
        return Reply.Written;
    }

    private static Reply Store(in CommandCall call, AlgebraForm form, Combination combine, string eventName)
    {
        if (!AlgebraQuery.TryParse(call, form | AlgebraForm.Stores, out AlgebraQuery query, out Reply error))
        {
            return error;
        }

        var store = new ZsetStore(call, call.Args[1]);
        combine(query, store);
        return store.Complete(eventName);
    }

    private static void Union(AlgebraQuery query, IMemberSink result) => new ZsetUnion(BySize(query), query.Aggregate).WriteTo(result);

    private static void Intersection(AlgebraQuery query, IMemberSink result)
    {
        ZsetOperand[] operands = BySize(query);
        ElementCursor walk = WalkFirst(operands);
        while (walk.MoveNext())
        {
            double score = operands[0].Weigh(operands[0].ScoreOf(walk.Value));
            if (TryCombine(operands, walk, query.Aggregate, ref score) && !result.TryAdd(walk.Element, score))
            {
                return;
            }
        }
    }

    /// <summary>Combines with the scores that a member of the first has in the others.</summary>
    /// <returns>False when one has not got it.</returns>
    private static bool TryCombine(
        ZsetOperand[] operands, ElementCursor member, Aggregate aggregate, ref double score)
    {
        for (int i = 1; i < operands.Length; i++)
        {
            if (!operands[i].TryGetScore(member, out double other))
            {
                return false;
            }

            // Infinity times zero is no number, and takes the sum so far with it.
            score = aggregate.Combine(score, other * operands[i].Weight);
        }

        return true;
    }

    /// <summary>The members only the first has.</summary>
    private static void Difference(AlgebraQuery query, IMemberSink result)
    {
        ZsetOperand first = query.Operands[0];
        ZsetOperand[] others = [.. query.Operands.Skip(1).OrderByDescending(operand => operand.Count)];
        ElementCursor walk = WalkFirst(query.Operands);
        while (walk.MoveNext())
        {
            if (!IsInAny(others, walk) && !result.TryAdd(walk.Element, first.ScoreOf(walk.Value)))
            {
                return;
            }
        }
    }

    /// <summary>The operands from the smallest on: it is walked, and scores are added in this order, as in Redis.
    /// </summary>
    private static ZsetOperand[] BySize(AlgebraQuery query) => [.. query.Operands.OrderBy(operand => operand.Count)];

    /// <summary>Walks the first operand, whose members will be looked up in the others.</summary>
    private static ElementCursor WalkFirst(ZsetOperand[] operands)
    {
        foreach (ZsetOperand other in operands.AsSpan(1))
        {
            other.ExpectLookups(operands[0].Count);
        }

        return operands[0].Walk();
    }

    private static bool IsInAll(ZsetOperand[] operands, ElementCursor member)
    {
        foreach (ZsetOperand operand in operands.AsSpan(1))
        {
            if (!operand.TryGetScore(member, out _))
            {
                return false;
            }
        }

        return true;
    }

    private static bool IsInAny(ZsetOperand[] operands, ElementCursor member)
    {
        foreach (ZsetOperand operand in operands)
        {
            if (operand.TryGetScore(member, out _))
            {
                return true;
            }
        }

        return false;
    }
}
