using System.Text;
using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Resp;

namespace Marekvs.Modules.Strings.Bits;

/// <summary>The part of a string that BITCOUNT and BITPOS look at, counted in bytes or bits, from either end.</summary>
/// <param name="Start">The first.</param>
/// <param name="End">The last.</param>
/// <param name="HasEnd">Whether the client gave the last.</param>
/// <param name="IsInBits">Whether bits are counted.</param>
internal readonly record struct BitRange(long Start, long End, bool HasEnd, bool IsInBits)
{
    /// <summary>Both ends are counted from the end of the string, in the wrong order.</summary>
    internal bool IsBackwards => Start < 0 && End < 0 && Start > End;

    /// <summary>Reads what a client says, if it says anything.</summary>
    /// <param name="args">The command.</param>
    /// <param name="at">Where the first stands, if it is there.</param>
    /// <param name="range">The range; the whole string when nothing is said.</param>
    /// <param name="error">What is wrong.</param>
    internal static bool TryParse(CommandArgs args, int at, out BitRange range, out Reply error)
    {
        range = new BitRange(0, -1, HasEnd: false, IsInBits: false);
        error = default;
        int given = args.Count - at;
        if (given == 0)
        {
            return true;
        }

        if (given > 3)
        {
            error = Reply.SyntaxError;
            return false;
        }

        long end = -1;
        bool isStart = RedisNumber.TryParseInt64(args[at], out long start);
        bool isEnd = given == 1 || RedisNumber.TryParseInt64(args[at + 1], out end);
        bool isInBits = given == 3 && Ascii.EqualsIgnoreCase(args[at + 2], "BIT"u8);
        bool isUnit = given < 3 || isInBits || Ascii.EqualsIgnoreCase(args[at + 2], "BYTE"u8);
        if (!isStart || !isEnd || !isUnit)
        {
            // BITPOS looks at the unit before the end, BITCOUNT after it.
            bool blamesUnit = isStart && !isUnit && (isEnd || Ascii.EqualsIgnoreCase(args[0], "BITPOS"u8));
            error = blamesUnit ? Reply.SyntaxError : Reply.Error(RespErrors.NotInteger);
            return false;
        }

        range = new BitRange(start, end, HasEnd: given > 1, isInBits);
        return true;
    }

    /// <summary>The first and last bit in a string; in an empty range the last comes before the first.</summary>
    internal (long First, long Last) In(int bytes)
    {
        long length = IsInBits ? 8L * bytes : bytes;
        long first = Math.Max(0, Start < 0 ? Start + length : Start);
        long last = Math.Min(length - 1, Math.Max(0, End < 0 ? End + length : End));
        return IsInBits ? (first, last) : first > last ? (1, 0) : (8 * first, (8 * last) + 7);
    }
}
