using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Records;
using Marekvs.Abstractions.Resp;
using Marekvs.Modules.VectorSets.Records;
using static Marekvs.Modules.VectorSets.Commands.VectorArguments;

namespace Marekvs.Modules.VectorSets.Commands;

/// <summary>The reads that need no graph.</summary>
internal static class VectorReads
{
    public static Reply Count(in CommandCall call) => Reply.Integer(Open(call).CountOf(VectorRecords.Vector));

    public static Reply Dimensions(in CommandCall call) =>
        VectorRecords.ShapeOf(Open(call)) is { } shape ? Reply.Integer(shape.Dimensions) : Reply.Error("ERR key does not exist"u8);

    public static Reply IsMember(in CommandCall call)
    {
        call.Writer.Boolean(Open(call).TryGet(VectorRecords.Vector, call.Args[2], out _));
        return Reply.Written;
    }

    public static Reply Attributes(in CommandCall call)
    {
        Key key = Open(call);
        bool exists = key.TryGet(VectorRecords.Vector, call.Args[2], out _);
        return VectorRecords.TryGetAttributes(key, call.Args[2], out ReadOnlySpan<byte> json) && exists ? Reply.Bulk(json) : Reply.Nil;
    }

    public static Reply Embedding(in CommandCall call)
    {
        for (int at = 3; at < call.Args.Count; at++)
        {
            if (!Is(call.Args[at], "RAW"))
            {
                return Reply.Error("ERR invalid option"u8);
            }
        }

        Key key = Open(call);
        if (VectorRecords.ShapeOf(key) is not { } shape || !VectorRecords.TryGetVector(key, call.Args[2], shape, out StoredVector vector))
        {
            return Reply.Nil;
        }

        if (call.Args.Count > 3)
        {
            WriteRaw(call.Writer, vector);
        }
        else
        {
            call.Writer.Array(shape.Dimensions);
            Array.ForEach(vector.Decode(), call.Writer.Double);
        }

        return Reply.Written;
    }

    public static Reply Draw(in CommandCall call)
    {
        if (call.Args.Count == 2)
        {
            return Open(call).TryDraw(VectorRecords.Vector, out ElementCursor? one) ? Reply.Bulk(one.Element) : Reply.Nil;
        }

        if (call.Args.Count > 3)
        {
            return Reply.WrongArity(call.Command);
        }

        if (!RedisNumber.TryParseInt64(call.Args[2], out long wanted) || wanted == long.MinValue)
        {
            return Reply.Error("ERR COUNT value is not an integer"u8);
        }

        return !RandomElements.TryParseCount(call.Args, option: default, out _, out _, out Reply error) ? error
            : wanted == 0 ? Reply.EmptyArray
            : DrawMany(call, Open(call), wanted);
    }

    public static Reply Range(in CommandCall call)
    {
        long wanted = -1;
        CommandArgs args = call.Args;
        string? error = args.Count > 5 ? "ERR wrong number of arguments for 'vrange' command"
            : args.Count == 5 && !RedisNumber.TryParseInt64(args[4], out wanted) ? "ERR invalid COUNT value"
            : !IsBound(args[2]) ? "ERR invalid start range format"
            : !IsBound(args[3]) ? "ERR invalid end range format"
            : args[2][0] == '+' || args[3][0] == '-' ? "ERR '-' can only be used as first argument, '+' only as second"
            : null;
        if (error is not null)
        {
            return Reply.Error(error);
        }

        Key key = Open(call);
        long first = RankOf(key, args[2], behind: args[2][0] == '(');
        long count = Math.Min(RankOf(key, args[3], behind: args[3][0] == '[') - first, wanted < 0 ? long.MaxValue : wanted);
        return count <= 0 ? Reply.EmptyArray : call.WriteElements(
            key, VectorRecords.Vector, new ElementRange(first, count), static (writer, length) => writer.Array(length), static (writer, name, in _) => writer.Bulk(name));
    }

    private static Reply DrawMany(in CommandCall call, Key key, long wanted)
    {
        if (key.CountOf(VectorRecords.Vector) == 0)
        {
            return Reply.EmptyArray;
        }

        RespWriter writer = call.Writer;
        writer.Array(wanted < 0 ? -wanted : Math.Min(wanted, key.CountOf(VectorRecords.Vector)));
        if (wanted > 0)
        {
            RandomElements.Choose(call.Keyspace, key, key.Type!, wanted, (name, in _) => writer.Bulk(name));
        }
        else
        {
            RandomElements.WriteWithRepeats(call, key, key.Type!, -wanted, static (writer, name, in _) => writer.Bulk(name));
        }

        return Reply.Written;
    }

    private static void WriteRaw(RespWriter writer, StoredVector vector)
    {
        bool hasRange = vector.Shape.Quantization == Quantization.Int8;
        writer.Array(hasRange ? 4 : 3);
        writer.Simple(vector.Shape.QuantizationName);
        writer.Bulk(vector.Components);
        writer.Double(vector.Norm);
        if (hasRange)
        {
            writer.Double(vector.Range);
        }
    }

    private static bool IsBound(ReadOnlySpan<byte> text) => text is [(byte)'-' or (byte)'+'] or [(byte)'[' or (byte)'(', _, ..];

    /// <summary>The number of elements before a bound's name, or before what comes behind that name.</summary>
    private static long RankOf(Key key, ReadOnlySpan<byte> bound, bool behind) => bound switch
    {
        [(byte)'-'] => 0,
        [(byte)'+'] => key.CountOf(VectorRecords.Vector),
        _ => key.RankOf(VectorRecords.Vector, behind ? (byte[])[.. bound[1..], 0] : bound[1..]),
    };
}
