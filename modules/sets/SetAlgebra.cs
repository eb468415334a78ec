using System.Text;
using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Records;

namespace Marekvs.Modules.Sets;

/// <summary>SINTER, SUNION and SDIFF, their forms that store, and those that count.</summary>
internal static class SetAlgebra
{
    private delegate ElementCursor Combination(Operands operands, Operand[] sets);

    internal static Reply Intersect(in CommandCall call) => Answer(call, FilteredWalk.Intersection);

    internal static Reply StoreIntersection(in CommandCall call) =>
        Store(call, FilteredWalk.Intersection, "sinterstore");

    internal static Reply Unite(in CommandCall call) => Answer(call, Union);

    internal static Reply StoreUnion(in CommandCall call) =>
        Store(call, Union, "sunionstore");

    internal static Reply Difference(in CommandCall call) => Answer(call, FilteredWalk.Difference);

    internal static Reply StoreDifference(in CommandCall call) => Store(call, FilteredWalk.Difference, "sdiffstore");

    internal static Reply CountIntersection(in CommandCall call) =>
        Count(call, FilteredWalk.Intersection, mayEstimate: false);

    internal static Reply CountUnion(in CommandCall call) =>
        Count(call, Union, mayEstimate: true);

    internal static Reply CountDifference(in CommandCall call) =>
        Count(call, FilteredWalk.Difference, mayEstimate: false);

    private static ScoredCursor Union(Operands operands, Operand[] sets) => operands.Union(sets);

    /// <returns>False if one of the keys holds another type. An absent key is an empty set.</returns>
    private static bool TryOpen(in CommandCall call, Operands operands, int first, int count, out Operand[] sets)
    {
        sets = new Operand[count];
        for (int i = 0; i < count; i++)
        {
            sets[i] = operands.Open(call.Args[first + i]);
            if (sets[i].Type is { } type && type != SetRecord.Type)
            {
                return false;
            }
        }

        return true;
    }

    /// <summary>Counts members of a result; one that may be estimated is counted too.</summary>
    private static Reply Count(in CommandCall call, Combination combine, bool mayEstimate)
    {
        if (!RedisNumber.TryParseInt64(call.Args[1], out long keys) || keys < 1)
        {
            return Reply.Error("ERR numkeys should be greater than 0"u8);
        }

        if (keys > call.Args.Count - 2)
        {
            return Reply.Error("ERR Number of keys can't be greater than number of args"u8);
        }

        long limit = 0;
        for (int i = 2 + (int)keys; i < call.Args.Count; i += 2)
        {
            if (mayEstimate && Ascii.EqualsIgnoreCase(call.Args[i], "APPROX"u8))
            {
                i--;
                continue;
            }

            if (!Ascii.EqualsIgnoreCase(call.Args[i], "LIMIT"u8) || i + 1 == call.Args.Count)
            {
                return Reply.SyntaxError;
            }

            if (!RedisNumber.TryParseInt64(call.Args[i + 1], out limit) || limit < 0)
            {
                return Reply.Error("ERR LIMIT can't be negative"u8);
            }
        }

        using var operands = new Operands(call.Keyspace);
        if (!TryOpen(call, operands, 2, (int)keys, out Operand[] sets))
        {
            return Reply.WrongType;
        }

        ElementCursor walk = combine(operands, sets);
        long count = 0;
        while ((limit == 0 || count < limit) && walk.MoveNext())
        {
            count++;
        }

        return Reply.Integer(count);
    }

    private static Reply Answer(in CommandCall call, Combination combine)
    {
        using var operands = new Operands(call.Keyspace);
        if (!TryOpen(call, operands, 1, call.Args.Count - 1, out Operand[] sets))
        {
            return Reply.WrongType;
        }

        Gather(combine(operands, sets)).WriteTo(call.Writer, asSet: true);
        return Reply.Written;
    }

    /// <summary>Stores the result in place of what the destination held, whatever its type; an empty one leaves no key.
    /// </summary>
    private static Reply Store(in CommandCall call, Combination combine, string eventName)
    {
        using var operands = new Operands(call.Keyspace);
        if (!TryOpen(call, operands, 2, call.Args.Count - 2, out Operand[] sets))
        {
            return Reply.WrongType;
        }

        Key destination = call.Open(call.Args[1]);
        KeyType? before = destination.Type;
        ResultBuilder result = destination.Replace();
        if (combine == Union)
        {
            result.Expect(sets.Max(static set => set.Count), bytes: 0);
        }

        long count = 0;
        for (ElementCursor walk = combine(operands, sets); walk.MoveNext(); count++)
        {
            result.Put(SetRecord.Kind, walk.Element, default);
        }

        result.Publish();
        if (count > 0)
        {
            call.Keyspace.NotifyReplaced(destination.Name, before, SetRecord.Type);
            call.Keyspace.Notify(KeyspaceEvents.Set, eventName, destination.Name);
        }
        else if (before is not null)
        {
            call.Keyspace.Notify(KeyspaceEvents.Generic, "del", destination.Name);
        }

        return Reply.Integer(count);
    }

    private static MemberBuffer Gather(ElementCursor walk)
    {
        var members = new MemberBuffer();
        while (walk.MoveNext())
        {
            members.Add(walk.Element);
        }

        return members;
    }
}
