using System.Globalization;
using System.Runtime.CompilerServices;
using System.Text;

namespace Marekvs.Lua.Libraries;

/// <summary>Writes values as JSON.</summary>
/// <param name="call">The call that writes.</param>
/// <param name="settings">How.</param>
internal sealed class JsonWriter(HostCall call, JsonSettings settings)
{
    private const int WriteNull = 2;

    private readonly ByteBuffer _result = new();

    public byte[] ToArray() => _result.ToArray();

    public void Write(in LuaValue value, int depth = 0)
    {
        call.Poll();
        if (value.AsBytes() is byte[] text)
        {
            WriteText(text);
        }
        else if (value.IsNumber)
        {
            WriteNumber(value.AsNumber);
        }
        else if (value.AsTable() is LuaTable table)
        {
            WriteTable(table, depth + 1);
        }
        else if (value.Reference is LuaTag)
        {
            _result.Add(value.IsTrue ? "true"u8 : value.IsFalse && !value.IsNil ? "false"u8 : "null"u8);
        }
        else
        {
            throw call.Error($"Cannot serialise {value.TypeName}: type not supported");
        }
    }

    private void WriteTable(LuaTable table, int depth)
    {
        if (depth > settings[JsonSetting.WriteDepthMax] || !RuntimeHelpers.TryEnsureSufficientExecutionStack())
        {
            throw call.Error($"Cannot serialise, excessive nesting ({depth})");
        }

        bool isMarked = table.Metatable?.Get(JsonSettings.ListMark).IsFalse == false;
        int length = isMarked ? table.Length : LengthOfList(table);
        if (isMarked || length > 0)
        {
            WriteList(table, length, depth);
        }
        else
        {
            WriteObject(table, depth);
        }
    }

    /// <summary>The length of a table that is a list; 0 for an empty one, less for others.</summary>
    private int LengthOfList(LuaTable table)
    {
        double largest = 0;
        int count = 0;
        LuaValue key = LuaValue.Nil;
        while (table.TryStep(ref key, out _))
        {
            if (!key.IsNumber || key.AsNumber < 1 || key.AsNumber != Math.Floor(key.AsNumber))
            {
                return -1;
            }

            largest = Math.Max(largest, key.AsNumber);
            count++;
        }

        int ratio = settings[JsonSetting.SparseRatio];
        if (ratio == 0 || largest <= (double)count * ratio || largest <= settings[JsonSetting.SparseLengthMin])
        {
            return (int)largest;
        }

        return settings.IsOn(JsonSetting.ConvertsSparseLists)
            ? -1
            : throw call.Error("Cannot serialise table: excessively sparse array");
    }

    private void WriteList(LuaTable table, int length, int depth)
    {
        _result.Add((byte)'[');
        for (int i = 1; i <= length; i++)
        {
            if (i > 1)
            {
                _result.Add((byte)',');
            }

            Write(table.Get(i), depth);
        }

        _result.Add((byte)']');
    }

    private void WriteObject(LuaTable table, int depth)
    {
        _result.Add((byte)'{');
        LuaValue key = LuaValue.Nil;
        bool isFirst = true;
        while (table.TryStep(ref key, out LuaValue value))
        {
            if (!isFirst)
            {
                _result.Add((byte)',');
            }

            isFirst = false;
            WriteKey(key);
            _result.Add((byte)':');
            Write(value, depth);
        }

        _result.Add((byte)'}');
    }

    private void WriteKey(in LuaValue key)
    {
        if (key.AsBytes() is byte[] text)
        {
            WriteText(text);
        }
        else if (key.IsNumber)
        {
            _result.Add((byte)'"');
            WriteNumber(key.AsNumber);
            _result.Add((byte)'"');
        }
        else
        {
            throw call.Error($"Cannot serialise {key.TypeName}: table key must be a number or string");
        }
    }

    private void WriteNumber(double number)
    {
        if (!double.IsFinite(number))
        {
            if (settings[JsonSetting.InvalidNumbers] == 0)
            {
                throw call.Error("Cannot serialise number: must not be NaN or Inf");
            }

            if (settings[JsonSetting.InvalidNumbers] == WriteNull)
            {
                _result.Add("null"u8);
                return;
            }
        }

        Span<byte> text = stackalloc byte[NumberText.ShortBytesMax];
        _result.Add(text[..NumberText.Write(number, 'g', settings[JsonSetting.Precision], text)]);
    }

    private void WriteText(ReadOnlySpan<byte> text)
    {
        _result.Add((byte)'"');
        foreach (byte c in text)
        {
            switch (c)
            {
                case (byte)'"' or (byte)'\\' or (byte)'/':
                    _result.Add((byte)'\\');
                    _result.Add(c);
                    break;
                case (byte)'\b':
                    _result.Add("\\b"u8);
                    break;
                case (byte)'\t':
                    _result.Add("\\t"u8);
                    break;
                case (byte)'\n':
                    _result.Add("\\n"u8);
                    break;
                case (byte)'\f':
                    _result.Add("\\f"u8);
                    break;
                case (byte)'\r':
                    _result.Add("\\r"u8);
                    break;
                case < 32 or 127:
                    _result.Add(Encoding.ASCII.GetBytes(string.Create(CultureInfo.InvariantCulture, $"\\u{(int)c:x4}")));
                    break;
                default:
                    _result.Add(c);
                    break;
            }
        }

        _result.Add((byte)'"');
    }
}
