using System.Text;
using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Records;
using Marekvs.Abstractions.Resp;

namespace Marekvs.Modules.Strings;

/// <summary>GET, MGET, STRLEN, GETRANGE, SUBSTR, DIGEST.</summary>
internal static class StringReads
{
    internal static Reply Get(in CommandCall call)
    {
        Key key = call.Open(call.Args[1]);
        if (key.PagedLength(StringRecord.Kind) is > 0 and int length && call.TryStreamValue(key, 0, length))
        {
            return Reply.Written;
        }

        return key.TryGet(StringRecord.Kind, default, out ElementValue value)
            ? CountedValue.Answer(call, value)
            : StringRecord.Missing(key, Reply.Nil);
    }

    internal static Reply GetMany(in CommandCall call)
    {
        call.Writer.Array(call.Args.Count - 1);
        for (int i = 1; i < call.Args.Count; i++)
        {
            if (call.Open(call.Args[i]).TryGet(StringRecord.Kind, default, out ElementValue value))
            {
                CountedValue.Write(call.Writer, value);
            }
            else
            {
                call.Writer.Nil();
            }
        }

        return Reply.Written;
    }

    internal static Reply Length(in CommandCall call)
    {
        Span<byte> scratch = stackalloc byte[CountedValue.ScratchBytes];
        var text = StringView.Of(call.Open(call.Args[1]), scratch, out bool isOther);
        return isOther ? Reply.WrongType : Reply.Integer(text.Length);
    }

    internal static Reply GetRange(in CommandCall call)
    {
        if (!RedisNumber.TryParseInt64(call.Args[2], out long start) ||
            !RedisNumber.TryParseInt64(call.Args[3], out long end))
        {
            return Reply.Error(RespErrors.NotInteger);
        }

        Span<byte> scratch = stackalloc byte[CountedValue.ScratchBytes];
        Key key = call.Open(call.Args[1]);
        var text = StringView.Of(key, scratch, out bool isOther);
        if (isOther)
        {
            return Reply.WrongType;
        }

        (int from, int to) = RangeIn(text.Length, start, end);
        if (!call.TryStreamValue(key, from, to))
        {
            WriteRange(call.Writer, text, from, to);
        }

        return Reply.Written;
    }

    internal static Reply Digest(in CommandCall call)
    {
        Key key = call.Open(call.Args[1]);
        Span<byte> scratch = stackalloc byte[CountedValue.ScratchBytes];
        var text = StringView.Of(key, scratch, out bool isOther);
        return isOther ? Reply.WrongType
            : key.Exists ? Reply.Bulk(ValueCondition.DigestOf(text))
            : Reply.Nil;
    }

    private static void WriteRange(RespWriter writer, scoped StringView text, int from, int to)
    {
        ReadOnlySpan<byte> part = text.PartAt(from, to);
        if (part.Length == to - from)
        {
            writer.Bulk(part);
            return;
        }

        writer.Raw(Encoding.ASCII.GetBytes($"${to - from}\r\n"));
        for (; !part.IsEmpty; part = text.PartAt(from += part.Length, to))
        {
            writer.Raw(part);
        }

        writer.Raw("\r\n"u8);
    }

    private static (int From, int To) RangeIn(int length, long start, long end)
    {
        if (start < 0 && end < 0 && start > end)
        {
            return default;
        }

        long first = Math.Max(start < 0 ? start + length : start, 0);
        long last = Math.Min(Math.Max(end < 0 ? end + length : end, 0), length - 1);
        return first > last ? default : ((int)first, (int)(last + 1));
    }
}
