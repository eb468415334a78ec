using System.Text;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Records;

namespace Marekvs.Modules.Strings.Bits;

/// <summary>
/// BITOP. Short strings count as filled up with zeros. Where the first string is told from the others, these are joined
/// first.
/// </summary>
internal static class BitCombinations
{
    private const int SourcesAt = 3;

    internal static Reply Store(in CommandCall call)
    {
        string name = Encoding.Latin1.GetString(call.Args[1]).ToUpperInvariant();
        if (name is not ("AND" or "OR" or "XOR" or "NOT" or "DIFF" or "DIFF1" or "ANDOR" or "ONE"))
        {
            return Reply.SyntaxError;
        }

        int sources = call.Args.Count - SourcesAt;
        if (name == "NOT" && sources != 1)
        {
            return Reply.Error("ERR BITOP NOT must be called with a single source key."u8);
        }

        if (name is "DIFF" or "DIFF1" or "ANDOR" && sources < 2)
        {
            return Reply.Error($"ERR BITOP {name} must be called with at least two source keys.");
        }

        Span<byte> scratch = stackalloc byte[CountedValue.ScratchBytes];
        int length = 0;
        for (int i = SourcesAt; i < call.Args.Count; i++)
        {
            length = Math.Max(length, StringRecord.Read(call.Keyspace.OpenToRead(call.Args[i]), scratch, out bool isOther).Length);
            if (isOther)
            {
                return Reply.WrongType;
            }
        }

        byte[] result = length == 0 ? [] : Combine(call, name, length, scratch);
        Replace(call, result);
        return Reply.Integer(length);
    }

    private static byte[] Combine(in CommandCall call, string name, int length, Span<byte> scratch) => name switch
    {
        "NOT" => Invert(call, length, scratch),
        "AND" => Join<And>(call, SourcesAt, length, scratch),
        "OR" => Join<Or>(call, SourcesAt, length, scratch),
        "XOR" => Join<Xor>(call, SourcesAt, length, scratch),
        "DIFF" => Join<AndNot>(call, SourcesAt, length, scratch),
        "DIFF1" => JoinOthers<AndNot>(call, length, scratch),
        "ANDOR" => JoinOthers<And>(call, length, scratch),
        _ => CombineToOnes(call, length, scratch),
    };

    private static byte[] Invert(in CommandCall call, int length, Span<byte> scratch)
    {
        byte[] inverted = Take(call, SourcesAt, length, scratch);
        Bitwise.Invert(inverted);
        return inverted;
    }

    /// <summary>Joins all strings but the first, and then the first to them.</summary>
    private static byte[] JoinOthers<T>(in CommandCall call, int length, Span<byte> scratch)
        where T : IBitwiseOperator
    {
        byte[] others = Join<Or>(call, SourcesAt + 1, length, scratch);
        Bitwise.Join<T>(others, StringRecord.Read(call.Keyspace.OpenToRead(call.Args[SourcesAt]), scratch, out _));
        return others;
    }

    /// <summary>The bits that exactly one string has: those that any has, less those of a second one.</summary>
    private static byte[] CombineToOnes(in CommandCall call, int length, Span<byte> scratch)
    {
        byte[] any = Take(call, SourcesAt, length, scratch);
        byte[] several = Room(length);
        for (int i = SourcesAt + 1; i < call.Args.Count; i++)
        {
            byte[] both = Take(call, i, length, scratch);
            Bitwise.Join<And>(both, any);
            Bitwise.Join<Or>(several, both);
            Bitwise.Join<Or>(any, StringRecord.Read(call.Keyspace.OpenToRead(call.Args[i]), scratch, out _));
        }

        Bitwise.Join<AndNot>(any, several);
        return any;
    }

    /// <summary>Joins strings, from one on.</summary>
    private static byte[] Join<T>(in CommandCall call, int first, int length, Span<byte> scratch)
        where T : IBitwiseOperator
    {
        byte[] joined = Take(call, first, length, scratch);
        for (int i = first + 1; i < call.Args.Count; i++)
        {
            Bitwise.Join<T>(joined, StringRecord.Read(call.Keyspace.OpenToRead(call.Args[i]), scratch, out _));
        }

        return joined;
    }

    private static byte[] Take(in CommandCall call, int source, int length, Span<byte> scratch)
    {
        byte[] copy = Room(length);
        StringRecord.Read(call.Keyspace.OpenToRead(call.Args[source]), scratch, out _).CopyTo(copy);
        return copy;
    }

    private static byte[] Room(int length)
    {
        if (length >= HeapRoom.AskFrom)
        {
            HeapRoom.OfProcess.Take(length);
        }

        return new byte[length];
    }

    private static void Replace(in CommandCall call, byte[] text)
    {
        Key destination = call.Open(call.Args[2]);
        if (text.Length > 0)
        {
            StringRecord.Replace(call, destination, text, default);
            call.Keyspace.Notify(KeyspaceEvents.String, "set", destination.Name);
        }
        else if (destination.Delete())
        {
            call.Keyspace.Notify(KeyspaceEvents.Generic, "del", destination.Name);
        }
    }
}
