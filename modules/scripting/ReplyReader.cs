using System.Buffers.Text;
using System.Text;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Commands;
using Marekvs.Lua;

namespace Marekvs.Modules.Scripting;

/// <summary>Turns the answers of commands into values of Lua, as Redis does it.</summary>
internal ref struct ReplyReader
{
    private static readonly LuaValue Ok = LuaValue.FromText("ok");
    private static readonly LuaValue Err = LuaValue.FromText("err");
    private static readonly LuaValue IsCounted = LuaValue.FromText("ignore_error_stats_update");
    private static readonly LuaValue DoubleField = LuaValue.FromText("double");
    private static readonly LuaValue BigNumber = LuaValue.FromText("big_number");
    private static readonly LuaValue Verbatim = LuaValue.FromText("verbatim_string");
    private static readonly LuaValue Format = LuaValue.FromText("format");
    private static readonly LuaValue String = LuaValue.FromText("string");
    private static readonly LuaValue Map = LuaValue.FromText("map");
    private static readonly LuaValue Set = LuaValue.FromText("set");

    private ReadOnlySpan<byte> _rest;

    private ReplyReader(ReadOnlySpan<byte> reply) => _rest = reply;

    /// <summary>The value of an answer.</summary>
    /// <param name="reply">The answer.</param>
    /// <param name="written">What the command's handler wrote.</param>
    /// <param name="isResp3">Whether the script has asked for answers of RESP3.</param>
    public static LuaValue Read(Reply reply, ReadOnlySpan<byte> written, bool isResp3) => reply.Kind switch
    {
        ReplyKind.Written => new ReplyReader(written).Read(),
        ReplyKind.Simple => Single(Ok, new LuaValue(reply.Payload.ToArray())),
        ReplyKind.Error => CountedError(reply.Payload),
        ReplyKind.Integer => new LuaValue((double)reply.Number),
        ReplyKind.Bulk => new LuaValue(reply.Payload.ToArray()),
        ReplyKind.EmptyArray => new LuaValue(new LuaTable()),
        _ => isResp3 ? LuaValue.Nil : LuaValue.FromBoolean(false),
    };

    /// <summary>An error as scripts get it.</summary>
    /// <param name="message">Code and message.</param>
    public static LuaValue Error(ReadOnlySpan<byte> message) => Single(Err, new LuaValue(message.ToArray()));

    /// <summary>The message of an error; null when a value is none.</summary>
    public static byte[]? MessageOf(in LuaValue value) => value.AsTable()?.Get(Err).AsBytes();

    /// <summary>Whether an error came from a command, which was counted.</summary>
    public static bool IsCountedError(in LuaValue value) => value.AsTable()?.Get(IsCounted).IsTrue == true;

    /// <summary>A status as scripts make it.</summary>
    public static LuaValue Status(byte[] words) => Single(Ok, new LuaValue(words));

    private static LuaValue CountedError(ReadOnlySpan<byte> message)
    {
        // An error without a blank is one without a code.
        var table = new LuaTable(0, 2);
        table.Set(Err, new LuaValue(message.Contains((byte)' ') ? message.ToArray() : [.. "ERR "u8, .. message]));
        table.Set(IsCounted, LuaValue.FromBoolean(true));
        return new LuaValue(table);
    }

    private static LuaValue Single(in LuaValue field, in LuaValue value)
    {
        var table = new LuaTable(0, 1);
        table.Set(field, value);
        return new LuaValue(table);
    }

    private LuaValue Read()
    {
        byte kind = _rest[0];
        ReadOnlySpan<byte> line = TakeLine();
        switch (kind)
        {
            case (byte)'+':
                return Single(Ok, new LuaValue(line.ToArray()));
            case (byte)'-':
                return CountedError(line);
            case (byte)':':
                return new LuaValue((double)Number(line));
            case (byte)'$':
                return Number(line) is >= 0 and var length
                    ? new LuaValue(TakeText((int)length).ToArray())
                    : LuaValue.FromBoolean(false);
            case (byte)'*':
                return ReadArray(Number(line));
            case (byte)'_':
                return LuaValue.Nil;
            case (byte)'#':
                return LuaValue.FromBoolean(line[0] == (byte)'t');
            case (byte)',':
                return Single(DoubleField, new LuaValue(DoubleOf(line)));
            case (byte)'(':
                return Single(BigNumber, new LuaValue(line.ToArray()));
            case (byte)'=':
                return ReadVerbatim((int)Number(line));
            case (byte)'%':
                return ReadMap(Number(line));
            case (byte)'~':
                return ReadSet(Number(line));
            case (byte)'|':
                // Scripts see the answer behind the attributes only.
                ReadMap(Number(line));
                return Read();
            default:
                throw new InvariantException($"a command answered with the unknown type {(char)kind}");
        }
    }

    private LuaValue ReadArray(long count)
    {
        if (count < 0)
        {
            return LuaValue.FromBoolean(false);
        }

        var table = new LuaTable((int)count, 0);
        for (int i = 1; i <= count; i++)
        {
            table.Set(i, Read());
        }

        return new LuaValue(table);
    }

    private LuaValue ReadMap(long pairs)
    {
        var table = new LuaTable();
        for (long i = 0; i < pairs; i++)
        {
            LuaValue key = Read();
            table.Set(key, Read());
        }

        return Single(Map, new LuaValue(table));
    }

    private LuaValue ReadSet(long count)
    {
        var table = new LuaTable();
        for (long i = 0; i < count; i++)
        {
            table.Set(Read(), LuaValue.FromBoolean(true));
        }

        return Single(Set, new LuaValue(table));
    }

    private LuaValue ReadVerbatim(int length)
    {
        ReadOnlySpan<byte> text = TakeText(length);
        var table = new LuaTable(0, 2);
        table.Set(String, new LuaValue(text[4..].ToArray()));
        table.Set(Format, new LuaValue(text[..3].ToArray()));
        return Single(Verbatim, new LuaValue(table));
    }

    private static double DoubleOf(ReadOnlySpan<byte> line) =>
        Ascii.EqualsIgnoreCase(line, "inf"u8) ? double.PositiveInfinity
        : Ascii.EqualsIgnoreCase(line, "-inf"u8) ? double.NegativeInfinity
        : Utf8Parser.TryParse(line, out double number, out _) ? number
        : double.NaN;

    private static long Number(ReadOnlySpan<byte> line)
    {
        Invariant.That(Utf8Parser.TryParse(line, out long number, out _), "a length or an integer of RESP is a number");
        return number;
    }

    private ReadOnlySpan<byte> TakeLine()
    {
        int end = _rest.IndexOf((byte)'\r');
        ReadOnlySpan<byte> line = _rest[1..end];
        _rest = _rest[(end + 2)..];
        return line;
    }

    private ReadOnlySpan<byte> TakeText(int length)
    {
        ReadOnlySpan<byte> text = _rest[..length];
        _rest = _rest[(length + 2)..];
        return text;
    }
}
