using System.Buffers;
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
            length = Math.Max(length, StringView.Of(call.Keyspace.OpenToRead(call.Args[i]), scratch, out bool isOther).Length);
            if (isOther)
            {
                return Reply.WrongType;
            }
        }

        Key destination = call.Open(call.Args[2]);
        KeyType? before = destination.Type;
        ResultBuilder result = destination.Replace();
        result.Expect(records: 1, length);
        byte[] buffer = ArrayPool<byte>.Shared.Rent(Math.Min(length, Limits.ValuePartBytes));
        for (int offset = 0; offset < length; offset += Limits.ValuePartBytes)
        {
            Span<byte> part = buffer.AsSpan(0, Math.Min(Limits.ValuePartBytes, length - offset));
            Combine(call, name, offset, part);
            result.Append(StringRecord.Kind, part, length);
        }

        ArrayPool<byte>.Shared.Return(buffer);
        result.Publish();
        if (length > 0)
        {
            call.Keyspace.NotifyReplaced(destination.Name, before, StringRecord.Type);
            call.Keyspace.Notify(KeyspaceEvents.String, "set", destination.Name);
        }
        else if (before is not null)
        {
            call.Keyspace.Notify(KeyspaceEvents.Generic, "del", destination.Name);
        }

        return Reply.Integer(length);
    }

    /// <summary>Computes the part of the result that starts at an offset.</summary>
    private static void Combine(in CommandCall call, string name, int offset, Span<byte> result)
    {
        switch (name)
        {
            case "NOT":
                Take(call, SourcesAt, offset, result);
                Bitwise.Invert(result);
                break;
            case "AND":
                JoinAll<And>(call, SourcesAt, offset, result);
                break;
            case "OR":
                JoinAll<Or>(call, SourcesAt, offset, result);
                break;
            case "XOR":
                JoinAll<Xor>(call, SourcesAt, offset, result);
                break;
            case "DIFF":
                JoinAll<AndNot>(call, SourcesAt, offset, result);
                break;
            case "DIFF1":
                JoinAll<Or>(call, SourcesAt + 1, offset, result);
                Join<AndNot>(call, SourcesAt, offset, result);
                break;
            case "ANDOR":
                JoinAll<Or>(call, SourcesAt + 1, offset, result);
                Join<And>(call, SourcesAt, offset, result);
                break;
            default:
                CombineToOnes(call, offset, result);
                break;
        }
    }

    /// <summary>The bits that exactly one string has: those that an odd number has, less those of a second one.</summary>
    private static void CombineToOnes(in CommandCall call, int offset, Span<byte> odd)
    {
        Take(call, SourcesAt, offset, odd);
        (byte[] several, byte[] next) = (new byte[odd.Length], new byte[odd.Length]);
        for (int i = SourcesAt + 1; i < call.Args.Count; i++)
        {
            Take(call, i, offset, next);
            Bitwise.Join<Xor>(odd, next);
            Bitwise.Join<AndNot>(next, odd);
            Bitwise.Join<Or>(several, next);
        }

        Bitwise.Join<AndNot>(odd, several);
    }

    /// <summary>Joins strings, from one on.</summary>
    private static void JoinAll<T>(in CommandCall call, int first, int offset, Span<byte> result)
        where T : IBitwiseOperator
    {
        Take(call, first, offset, result);
        for (int i = first + 1; i < call.Args.Count; i++)
        {
            Join<T>(call, i, offset, result);
        }
    }

    private static void Join<T>(in CommandCall call, int source, int offset, Span<byte> result)
        where T : IBitwiseOperator
    {
        var text = StringView.Of(call.Keyspace.OpenToRead(call.Args[source]), stackalloc byte[CountedValue.ScratchBytes], out _);
        int end = Math.Min(text.Length, offset + result.Length);
        for (scoped ReadOnlySpan<byte> part; !(part = text.PartAt(offset, end)).IsEmpty; offset += part.Length)
        {
            Bitwise.Join<T>(result[..part.Length], part);
            result = result[part.Length..];
        }

        Bitwise.Join<T>(result, []);
    }

    private static void Take(in CommandCall call, int source, int offset, Span<byte> result) =>
        StringView.Of(call.Keyspace.OpenToRead(call.Args[source]), stackalloc byte[CountedValue.ScratchBytes], out _).CopyTo(offset, result);
}
