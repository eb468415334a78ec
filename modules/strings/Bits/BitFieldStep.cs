using System.Text;
using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Resp;

namespace Marekvs.Modules.Strings.Bits;

/// <summary>What a step of BITFIELD does.</summary>
internal enum BitFieldStepKind
{
    /// <summary>Reads.</summary>
    Get,

    /// <summary>Writes, and answers what was there.</summary>
    Set,

    /// <summary>Adds, and answers the sum.</summary>
    Add,
}

/// <summary>One subcommand of BITFIELD.</summary>
/// <param name="Kind">What it does.</param>
/// <param name="Type">The integer.</param>
/// <param name="Offset">Its first bit.</param>
/// <param name="Operand">What is written or added.</param>
/// <param name="Overflow">What becomes of a result that does not fit.</param>
internal readonly record struct BitFieldStep(
    BitFieldStepKind Kind, BitFieldType Type, long Offset, long Operand, BitFieldOverflow Overflow)
{
    private const int StepsAt = 2;

    internal bool Writes => Kind != BitFieldStepKind.Get;

    /// <summary>Reads the steps of a command.</summary>
    /// <param name="args">The command.</param>
    /// <param name="steps">The steps.</param>
    /// <param name="error">What is wrong.</param>
    internal static bool TryParse(CommandArgs args, out List<BitFieldStep> steps, out Reply error)
    {
        steps = [];
        error = default;
        BitFieldOverflow overflow = BitFieldOverflow.Wrap;
        for (int at = StepsAt; at < args.Count;)
        {
            int left = args.Count - at - 1;
            if (Ascii.EqualsIgnoreCase(args[at], "OVERFLOW"u8) && left >= 1)
            {
                if (!TryParseOverflow(args[at + 1], out overflow))
                {
                    error = Reply.Error("ERR Invalid OVERFLOW type specified"u8);
                    return false;
                }

                at += 2;
                continue;
            }

            BitFieldStepKind? kind = Ascii.EqualsIgnoreCase(args[at], "GET"u8) && left >= 2 ? BitFieldStepKind.Get
                : Ascii.EqualsIgnoreCase(args[at], "SET"u8) && left >= 3 ? BitFieldStepKind.Set
                : Ascii.EqualsIgnoreCase(args[at], "INCRBY"u8) && left >= 3 ? BitFieldStepKind.Add
                : null;
            if (kind is null)
            {
                error = Reply.SyntaxError;
                return false;
            }

            if (!TryParse(args, at, kind.Value, overflow, out BitFieldStep step, out error))
            {
                return false;
            }

            steps.Add(step);
            at += step.Writes ? 4 : 3;
        }

        return true;
    }

    /// <summary>Reads its integer; behind the end there are zeros.</summary>
    internal Int128 Read(StringView text)
    {
        Span<byte> bytes = stackalloc byte[Type.BytesAt(Offset)];
        text.CopyTo((int)(Offset / 8), bytes);
        return Type.Read(bytes, Offset);
    }

    /// <summary>The number that the step makes of what is there.</summary>
    internal Int128 ValueFrom(Int128 old) => Kind == BitFieldStepKind.Add ? old + Operand
        : Type.IsSigned ? Operand
        : (Int128)(ulong)Operand;

    private static bool TryParse(
        CommandArgs args, int at, BitFieldStepKind kind, BitFieldOverflow overflow, out BitFieldStep step,
        out Reply error)
    {
        step = default;
        error = default;
        long operand = 0;
        if (!TryParseType(args[at + 1], out BitFieldType type))
        {
            error = Reply.Error(
                "ERR Invalid bitfield type. Use something like i16 u8. Note that u64 is not supported but i64 is."u8);
        }
        else if (!BitOffset.TryParse(args[at + 2], type.Width, out long offset))
        {
            error = Reply.Error(BitOffset.Error);
        }
        else if (kind != BitFieldStepKind.Get && !RedisNumber.TryParseInt64(args[at + 3], out operand))
        {
            error = Reply.Error(RespErrors.NotInteger);
        }
        else
        {
            step = new BitFieldStep(kind, type, offset, operand, overflow);
        }

        return !error.IsError;
    }

    /// <summary>Reads <c>i8</c>, <c>u63</c> and the like. What is unsigned has 63 bits at most, since replies are
    /// signed.</summary>
    private static bool TryParseType(ReadOnlySpan<byte> text, out BitFieldType type)
    {
        type = default;
        if (text is not [(byte)'i' or (byte)'u', ..] || !RedisNumber.TryParseInt64(text[1..], out long width) ||
            width < 1 || width > (text[0] == 'i' ? 64 : 63))
        {
            return false;
        }

        type = new BitFieldType((int)width, text[0] == 'i');
        return true;
    }

    private static bool TryParseOverflow(ReadOnlySpan<byte> text, out BitFieldOverflow overflow)
    {
        overflow = Ascii.EqualsIgnoreCase(text, "SAT"u8) ? BitFieldOverflow.Saturate
            : Ascii.EqualsIgnoreCase(text, "FAIL"u8) ? BitFieldOverflow.Fail
            : BitFieldOverflow.Wrap;
        return overflow != BitFieldOverflow.Wrap || Ascii.EqualsIgnoreCase(text, "WRAP"u8);
    }
}
