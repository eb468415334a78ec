using System.Buffers.Binary;
using System.Globalization;
using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Resp;

namespace Marekvs.Modules.Arrays;

/// <summary>Indexes in arguments, in records and in answers.</summary>
internal static class ArrayIndex
{
    /// <summary>The largest: the length of an array has 64 bits too.</summary>
    internal const ulong Max = ulong.MaxValue - 1;

    internal const int Bytes = sizeof(ulong);

    internal static bool TryParse(ReadOnlySpan<byte> text, out ulong index) =>
        TryParseCursor(text, out index) && index <= Max;

    /// <summary>Reads an index, or the number behind the largest.</summary>
    internal static bool TryParseCursor(ReadOnlySpan<byte> text, out ulong cursor) =>
        ulong.TryParse(
            text, NumberStyles.AllowLeadingWhite | NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture,
            out cursor);

    /// <summary>Whether the arguments behind the key are indexes.</summary>
    /// <param name="args">The command.</param>
    /// <param name="step">2 where a value follows each.</param>
    internal static bool AreAll(CommandArgs args, int step = 1)
    {
        for (int i = 2; i < args.Count; i += step)
        {
            if (!TryParse(args[i], out _))
            {
                return false;
            }
        }

        return true;
    }

    /// <summary>Reads what is known to be an index.</summary>
    internal static ulong Parse(ReadOnlySpan<byte> text) => ulong.Parse(text, CultureInfo.InvariantCulture);

    internal static ReadOnlySpan<byte> Encode(ulong index, Span<byte> room)
    {
        BinaryPrimitives.WriteUInt64BigEndian(room, index);
        return room;
    }

    internal static ulong Decode(ReadOnlySpan<byte> encoded) => BinaryPrimitives.ReadUInt64BigEndian(encoded);

    /// <summary>Answers with an index or a length, which may be more than an integer of RESP holds.</summary>
    internal static Reply Index(this RespWriter writer, ulong index)
    {
        if (index <= long.MaxValue)
        {
            writer.Integer((long)index);
        }
        else
        {
            writer.BigNumber(index);
        }

        return Reply.Written;
    }

    /// <summary>Writes an element with its index.</summary>
    internal static void Element(this RespWriter writer, ulong index, ReadOnlySpan<byte> value)
    {
        writer.Array(2);
        writer.Index(index);
        writer.Bulk(value);
    }
}
