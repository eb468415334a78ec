using Marekvs.Abstractions.Commands;

namespace Marekvs.Modules.Arrays;

/// <summary>AROP.</summary>
internal static class ArrayAggregates
{
    private enum Operation
    {
        Unknown,
        Sum,
        Min,
        Max,
        And,
        Or,
        Xor,
        Match,
        Used,
    }

    internal static Reply Aggregate(in CommandCall call)
    {
        if (!SlotRange.TryParse(call.Args, out SlotRange range))
        {
            return ArrayArguments.InvalidIndex;
        }

        Operation operation = OperationOf(call.Args[4]);
        switch (operation, call.Args.Count)
        {
            case (Operation.Unknown, _):
                return Reply.Error("ERR unknown operation"u8);
            case (Operation.Match, not 6):
                return Reply.Error("ERR MATCH requires a value argument"u8);
            case (not Operation.Match, not 5):
                return Reply.WrongArity(call.Command);
        }

        if (!SparseArray.TryOpen(call, out SparseArray array))
        {
            return Reply.WrongType;
        }

        ElementWalk walk = array.Walk(new SlotRange(range.Low, range.High));
        return operation switch
        {
            Operation.Sum => Write(call, Sum(walk)),
            Operation.Min => FoldNumbers(call, walk, static (min, next) => min is { } so && !next.IsLess(so) ? so : next),
            Operation.Max => FoldNumbers(call, walk, static (max, next) => max is { } so && !so.IsLess(next) ? so : next),
            Operation.And => FoldBits(walk, static (bits, next) => bits & next),
            Operation.Or => FoldBits(walk, static (bits, next) => bits | next),
            Operation.Xor => FoldBits(walk, static (bits, next) => bits ^ next),
            Operation.Match => Reply.Integer(CountEqual(walk, call.Args[5])),
            _ => Reply.Integer(array.RanksOf(range).Count),
        };
    }

    private static Operation OperationOf(ReadOnlySpan<byte> word) =>
        word.Is("SUM"u8) ? Operation.Sum
        : word.Is("MIN"u8) ? Operation.Min
        : word.Is("MAX"u8) ? Operation.Max
        : word.Is("AND"u8) ? Operation.And
        : word.Is("OR"u8) ? Operation.Or
        : word.Is("XOR"u8) ? Operation.Xor
        : word.Is("MATCH"u8) ? Operation.Match
        : word.Is("USED"u8) ? Operation.Used
        : Operation.Unknown;

    private static Reply FoldNumbers(
        in CommandCall call, ElementWalk walk, Func<ArrayNumber?, ArrayNumber, ArrayNumber> fold)
    {
        ArrayNumber? result = null;
        while (walk.MoveNext())
        {
            if (ArrayNumber.TryParse(walk.Value, out ArrayNumber next))
            {
                result = fold(result, next);
            }
        }

        return Write(call, result);
    }

    /// <summary>Integers are added up on their own, which is much faster than adding decimals.</summary>
    private static ArrayNumber? Sum(ElementWalk walk)
    {
        (Int128 integers, ArrayNumber others, bool hasNumbers) = (0, default, false);
        while (walk.MoveNext())
        {
            ReadOnlySpan<byte> text = walk.Value;
            if (RedisNumber.TryParseInt64(text, out long integer))
            {
                (integers, hasNumbers) = (integers + integer, true);
            }
            else if (ArrayNumber.TryParse(text, out ArrayNumber other))
            {
                (others, hasNumbers) = (others.Add(other), true);
            }
        }

        return hasNumbers ? others.Add(new ArrayNumber((decimal)integers, 0)) : null;
    }

    private static Reply Write(in CommandCall call, ArrayNumber? result)
    {
        if (result is null)
        {
            return Reply.Nil;
        }

        call.Writer.Bulk(result.Value.Format());
        return Reply.Written;
    }

    private static Reply FoldBits(ElementWalk walk, Func<long, long, long> fold)
    {
        long? result = null;
        while (walk.MoveNext())
        {
            if (ArrayNumber.TryParseWhole(walk.Value, out long next))
            {
                result = result is null ? next : fold(result.Value, next);
            }
        }

        return result is null ? Reply.Nil : Reply.Integer(result.Value);
    }

    private static long CountEqual(ElementWalk walk, ReadOnlySpan<byte> value)
    {
        long count = 0;
        while (walk.MoveNext())
        {
            count += walk.Value.SequenceEqual(value) ? 1 : 0;
        }

        return count;
    }
}
