using Marekvs.Abstractions;
using Marekvs.Abstractions.Resp;
using Marekvs.Lua;

namespace Marekvs.Modules.Scripting;

/// <summary>Writes what a script returns as the answer to its client, as Redis does it. Tables may lie in each other to
/// any depth, and in themselves: the way is kept on a stack of its own.</summary>
/// <param name="writer">Receives the answer.</param>
/// <param name="isResp3">Whether the script has asked for answers of RESP3.</param>
internal ref struct ReplyWriter(RespWriter writer, bool isResp3)
{
    private static readonly LuaValue Ok = LuaValue.FromText("ok");
    private static readonly LuaValue DoubleField = LuaValue.FromText("double");
    private static readonly LuaValue BigNumber = LuaValue.FromText("big_number");
    private static readonly LuaValue Verbatim = LuaValue.FromText("verbatim_string");
    private static readonly LuaValue Format = LuaValue.FromText("format");
    private static readonly LuaValue String = LuaValue.FromText("string");
    private static readonly LuaValue Map = LuaValue.FromText("map");
    private static readonly LuaValue Set = LuaValue.FromText("set");

    private readonly int _mark = writer.Length;
    private Stack<Level>? _levels;
    private long _values;
    private int _cutOff;

    private enum Shape
    {
        Array,
        Map,
        Set,
    }

    /// <summary>Writes a value.</summary>
    /// <exception cref="LuaException">The reply is too large, as it can be if tables or strings repeat. Nothing is written.</exception>
    public void Write(in LuaValue value)
    {
        WriteOne(value);
        while (_levels?.TryPeek(out Level? level) == true)
        {
            if (level.TryStep(out LuaValue next))
            {
                WriteOne(next);
                CheckLimits();
            }
            else
            {
                _levels.Pop();
            }
        }
    }

    /// <summary>As in Redis, one branch that is too deep ends in an error value. A table that contains itself twice has endlessly many.</summary>
    private readonly void CheckLimits()
    {
        if (_cutOff > 1 || _values > Limits.ScriptReplyValuesMax || writer.Length - _mark > Limits.ValueBytesMax)
        {
            writer.RollBackTo(_mark);
            throw new LuaException(_cutOff > 1
                ? "reached lua stack limit"
                : $"the reply of a script may have at most {Limits.ScriptReplyValuesMax} values and {Limits.ValueBytesMax} bytes");
        }
    }

    private void WriteOne(in LuaValue value)
    {
        if (value.AsBytes() is byte[] text)
        {
            writer.Bulk(text);
        }
        else if (value.IsNumber)
        {
            writer.Integer(ScriptInteger.Truncate(value.AsNumber));
        }
        else if (value.AsTable() is LuaTable table)
        {
            WriteTable(table, value);
        }
        else if (value.TypeName == "boolean")
        {
            WriteBoolean(value.IsTrue);
        }
        else
        {
            writer.Nil();
        }
    }

    private void WriteBoolean(bool value)
    {
        if (isResp3)
        {
            writer.Boolean(value);
        }
        else if (value)
        {
            writer.Integer(1);
        }
        else
        {
            writer.Nil();
        }
    }

    private void WriteTable(LuaTable table, in LuaValue value)
    {
        if (_levels?.Count >= Limits.ScriptReplyDepthMax)
        {
            writer.Error("ERR reached lua stack limit"u8);
            _cutOff++;
        }
        else if (ReplyReader.MessageOf(value) is byte[] message)
        {
            writer.Error(message);
        }
        else if (table.Get(Ok).AsBytes() is byte[] status)
        {
            writer.Simple(OneLine(status));
        }
        else if (table.Get(DoubleField) is { IsNumber: true } number)
        {
            writer.Double(number.AsNumber);
        }
        else if (table.Get(BigNumber).AsBytes() is byte[] digits)
        {
            WriteBigNumber(OneLine(digits));
        }
        else if (table.Get(Verbatim).AsTable() is LuaTable verbatim &&
            verbatim.Get(Format).AsBytes() is byte[] format && verbatim.Get(String).AsBytes() is byte[] text)
        {
            writer.Verbatim(text, [.. format.Concat("   "u8.ToArray()).Take(3)]);
        }
        else if (table.Get(Map).AsTable() is LuaTable map)
        {
            int pairs = CountPairs(map);
            writer.Map(pairs);
            Enter(map, Shape.Map, 2L * pairs);
        }
        else if (table.Get(Set).AsTable() is LuaTable set)
        {
            int members = CountPairs(set);
            writer.Set(members);
            Enter(set, Shape.Set, members);
        }
        else
        {
            WriteArray(table);
        }
    }

    /// <summary>An array ends where its first nil is.</summary>
    private void WriteArray(LuaTable table)
    {
        int count = 0;
        while (!table.Get(count + 1).IsNil)
        {
            count++;
        }

        writer.Array(count);
        Enter(table, Shape.Array, count);
    }

    private void Enter(LuaTable table, Shape shape, long values)
    {
        _values += values;
        (_levels ??= new Stack<Level>()).Push(new Level(table, shape));
    }

    private void WriteBigNumber(byte[] digits)
    {
        if (writer.IsResp3)
        {
            writer.Raw([(byte)'(', .. digits, (byte)'\r', (byte)'\n']);
        }
        else
        {
            writer.Bulk(digits);
        }
    }

    private static int CountPairs(LuaTable table)
    {
        int count = 0;
        LuaValue key = LuaValue.Nil;
        while (table.TryStep(ref key, out _))
        {
            count++;
        }

        return count;
    }

    private static byte[] OneLine(byte[] text) =>
        text.AsSpan().ContainsAny((byte)'\r', (byte)'\n')
            ? [.. text.Select(b => b is (byte)'\r' or (byte)'\n' ? (byte)' ' : b)]
            : text;

    /// <summary>A table of which some has been written.</summary>
    private sealed class Level(LuaTable table, Shape shape)
    {
        private LuaValue _key = LuaValue.Nil;
        private LuaValue _value = LuaValue.Nil;
        private int _position;
        private bool _owesValue;

        /// <summary>Gives what is to be written next.</summary>
        public bool TryStep(out LuaValue next)
        {
            if (shape == Shape.Array)
            {
                next = table.Get(++_position);
                return !next.IsNil;
            }

            if (_owesValue)
            {
                _owesValue = false;
                next = _value;
                return true;
            }

            bool isAny = table.TryStep(ref _key, out _value);
            _owesValue = isAny && shape == Shape.Map;
            next = _key;
            return isAny;
        }
    }
}
