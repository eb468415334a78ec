using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Records;

namespace Marekvs.Modules.Zsets;

/// <summary>ZUNION, ZINTER and ZDIFF, their forms that store, and ZINTERCARD.</summary>
internal static class ZsetAlgebra
{
    private delegate ScoredCursor Combination(Operands operands, AlgebraQuery query);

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
        using var operands = new Operands(call.Keyspace);
        if (!AlgebraQuery.TryParse(call, operands, AlgebraForm.Counts, out AlgebraQuery query, out Reply error))
        {
            return error;
        }

        long most = query.Limit == 0 ? long.MaxValue : query.Limit;
        long count = 0;
        ScoredCursor members = Intersection(operands, query);
        while (count < most && members.MoveNext())
        {
            count++;
        }

        return Reply.Integer(count);
    }

    private static Reply Answer(in CommandCall call, AlgebraForm form, Combination combine)
    {
        using var operands = new Operands(call.Keyspace);
        if (!AlgebraQuery.TryParse(call, operands, form, out AlgebraQuery query, out Reply error))
        {
            return error;
        }

        var result = new ScoredMembers();
        for (ScoredCursor members = combine(operands, query); members.MoveNext();)
        {
            result.Add(members.Element, members.Score);
        }

        result.Sort();
        result.WriteTo(call.Writer, query.WithScores);
        return Reply.Written;
    }

    private static Reply Store(in CommandCall call, AlgebraForm form, Combination combine, string eventName)
    {
        using var operands = new Operands(call.Keyspace);
        if (!AlgebraQuery.TryParse(call, operands, form | AlgebraForm.Stores, out AlgebraQuery query, out Reply error))
        {
            return error;
        }

        var store = new ZsetStore(call, call.Args[1]);
        if (combine == Union)
        {
            store.Expect(query.Keys.Max(static key => key.Count));
        }

        for (ScoredCursor members = combine(operands, query); members.MoveNext();)
        {
            store.Add(members.Element, members.Score);
        }

        return store.Complete(eventName);
    }

    private static ScoredCursor Union(Operands operands, AlgebraQuery query) =>
        operands.Union(BySize(query), query.ScoreOf, (left, right) => query.Aggregate.Combine(left, right));

    private static ScoredCursor Intersection(Operands operands, AlgebraQuery query) =>
        operands.Filter(BySize(query), group => new FilteredMembers(query, group, keepsCommon: true));

    private static ScoredCursor Difference(Operands operands, AlgebraQuery query) => operands.Filter(
        [query.Keys[0], .. query.Keys.Skip(1).OrderByDescending(key => key.Count)], group => new FilteredMembers(query, group, keepsCommon: false));

    /// <summary>The keys from the smallest on: it is walked, and scores are added in this order, as in Redis.</summary>
    private static Operand[] BySize(AlgebraQuery query) => [.. query.Keys.OrderBy(key => key.Count)];
}
