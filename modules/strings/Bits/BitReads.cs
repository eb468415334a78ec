using System.Numerics;
using System.Runtime.InteropServices;
using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Records;
using Marekvs.Abstractions.Resp;

namespace Marekvs.Modules.Strings.Bits;

/// <summary>GETBIT, BITCOUNT, BITPOS.</summary>
internal static class BitReads
{
    private const int RangeAt = 2;
    private const int PositionRangeAt = 3;

    internal static Reply Get(in CommandCall call)
    {
        if (!BitOffset.TryParse(call.Args[2], out long offset))
        {
            return Reply.Error(BitOffset.Error);
        }

        Span<byte> scratch = stackalloc byte[CountedValue.ScratchBytes];
        var text = StringView.Of(call.Open(call.Args[1]), scratch, out bool isOther);
        return isOther ? Reply.WrongType
            : Reply.Boolean((text.ByteAt((int)(offset / 8)) & (0x80 >> (int)(offset % 8))) != 0);
    }

    internal static Reply Count(in CommandCall call)
    {
        if (!BitRange.TryParse(call.Args, RangeAt, out BitRange range, out Reply error))
        {
            return error;
        }

        Span<byte> scratch = stackalloc byte[CountedValue.ScratchBytes];
        var text = StringView.Of(call.Open(call.Args[1]), scratch, out bool isOther);
        if (isOther)
        {
            return Reply.WrongType;
        }

        (long first, long last) = range.In(text.Length);
        if (first > last || range.IsBackwards)
        {
            return Reply.Integer(0);
        }

        // Whole bytes, less what they have beside the range.
        int from = (int)(first / 8);
        int to = (int)(last / 8);
        long count = 0;
        ReadOnlySpan<byte> part = text.PartAt(from, to + 1);
        for (int at = from; !part.IsEmpty; part = text.PartAt(at += part.Length, to + 1))
        {
            count += Ones(part);
        }

        count -= OnesIn(text.ByteAt(from) & ~(0xFF >> (int)(first % 8)));
        count -= OnesIn(text.ByteAt(to) & (0x7F >> (int)(last % 8)));
        return Reply.Integer(count);
    }

    internal static Reply Find(in CommandCall call)
    {
        if (!RedisNumber.TryParseInt64(call.Args[2], out long bit))
        {
            return Reply.Error(RespErrors.NotInteger);
        }

        if (bit is not (0 or 1))
        {
            return Reply.Error("ERR The bit argument must be 1 or 0."u8);
        }

        if (!BitRange.TryParse(call.Args, PositionRangeAt, out BitRange range, out Reply error))
        {
            return error;
        }

        Key key = call.Open(call.Args[1]);
        Span<byte> scratch = stackalloc byte[CountedValue.ScratchBytes];
        var text = StringView.Of(key, scratch, out bool isOther);
        if (isOther)
        {
            return Reply.WrongType;
        }

        if (!key.Exists)
        {
            return Reply.Integer(bit == 0 ? 0 : -1);
        }

        (long first, long last) = range.In(text.Length);
        long found = first > last ? -1 : Find(text, first, last, bit == 1);

        // Behind a string there are only zeros, unless the client says where to stop.
        return Reply.Integer(found < 0 && first <= last && bit == 0 && !range.HasEnd ? 8L * text.Length : found);
    }

    /// <summary>The first bit of a kind in a range, or -1.</summary>
    private static long Find(StringView text, long first, long last, bool isSet)
    {
        byte none = isSet ? (byte)0 : (byte)0xFF;
        int at = (int)(first / 8);
        int inFirst = (text.ByteAt(at) ^ none) & (0xFF >> (int)(first % 8));
        while (inFirst == 0)
        {
            ReadOnlySpan<byte> part = text.PartAt(at + 1, (int)(last / 8) + 1);
            if (part.IsEmpty)
            {
                return -1;
            }

            int ahead = part.IndexOfAnyExcept(none);
            at += ahead < 0 ? part.Length : 1 + ahead;
            inFirst = ahead < 0 ? 0 : part[ahead] ^ none;
        }

        long found = (8L * at) + BitOperations.LeadingZeroCount((uint)inFirst << 24);
        return found <= last ? found : -1;
    }

    private static long Ones(ReadOnlySpan<byte> bytes)
    {
        ReadOnlySpan<ulong> words = MemoryMarshal.Cast<byte, ulong>(bytes);
        long count = 0;
        foreach (ulong word in words)
        {
            count += BitOperations.PopCount(word);
        }

        foreach (byte rest in bytes[(words.Length * sizeof(ulong))..])
        {
            count += BitOperations.PopCount(rest);
        }

        return count;
    }

    private static int OnesIn(int bits) => BitOperations.PopCount((uint)(bits & 0xFF));
}
