using System.Buffers;
using System.Runtime.CompilerServices;
using System.Text;

namespace Marekvs.Lua.Libraries;

/// <summary>Reads JSON.</summary>
/// <param name="call">The call that reads.</param>
/// <param name="text">The text.</param>
/// <param name="settings">How.</param>
internal sealed class JsonReader(HostCall call, byte[] text, JsonSettings settings)
{
    private const string Object = "T_OBJ_BEGIN";
    private const string ObjectEnd = "T_OBJ_END";
    private const string List = "T_ARR_BEGIN";
    private const string ListEnd = "T_ARR_END";
    private const string String = "T_STRING";
    private const string Number = "T_NUMBER";
    private const string Boolean = "T_BOOLEAN";
    private const string Null = "T_NULL";
    private const string Colon = "T_COLON";
    private const string Comma = "T_COMMA";
    private const string End = "T_END";

    private static readonly SearchValues<byte> PlainDigits = SearchValues.Create("0123456789+-.eE"u8);

    private int _at;
    private int _tokenAt;
    private string _token = End;
    private LuaValue _value;

    public LuaValue ReadAll()
    {
        Advance();
        LuaValue value = ReadValue(0);
        return _token == End ? value : throw Unexpected("the end");
    }

    private LuaException Unexpected(string wanted) =>
        call.Error($"Expected {wanted} but found {_token} at character {_tokenAt + 1}");

    private LuaValue ReadValue(int depth)
    {
        if (_token is String or Number or Boolean or Null)
        {
            LuaValue value = _value;
            Advance();
            return value;
        }

        if (_token is not (Object or List))
        {
            throw Unexpected("value");
        }

        if (++depth > settings[JsonSetting.ReadDepthMax] || !RuntimeHelpers.TryEnsureSufficientExecutionStack())
        {
            throw call.Error($"Found too many nested data structures ({depth}) at character {_tokenAt + 1}");
        }

        var table = new LuaTable();
        bool isObject = _token == Object;
        if (!isObject && settings.IsOn(JsonSetting.MarksLists))
        {
            table.Metatable = new LuaTable(0, 1) { IsReadOnly = true };
            table.Metatable.Set(JsonSettings.ListMark, LuaValue.FromBoolean(true));
        }

        string end = isObject ? ObjectEnd : ListEnd;
        Advance();
        for (int i = 1; _token != end || i > 1; i++)
        {
            if (isObject)
            {
                ReadMember(table, depth);
            }
            else
            {
                table.Set(i, ReadValue(depth));
            }

            if (_token == end)
            {
                break;
            }

            if (_token != Comma)
            {
                throw Unexpected(isObject ? "comma or object end" : "comma or array end");
            }

            Advance();
        }

        Advance();
        return new LuaValue(table);
    }

    private void ReadMember(LuaTable table, int depth)
    {
        LuaValue name = _token == String ? _value : throw Unexpected("object key string");
        Advance();
        if (_token != Colon)
        {
            throw Unexpected("colon");
        }

        Advance();
        table.Set(name, ReadValue(depth));
    }

    private void Advance()
    {
        while (_at < text.Length && text[_at] is (byte)' ' or (byte)'\t' or (byte)'\n' or (byte)'\r')
        {
            _at++;
        }

        _tokenAt = _at;
        _token = _at < text.Length ? Scan() : End;
    }

    private string Scan()
    {
        switch (text[_at])
        {
            case (byte)'{':
                return Sign(Object);
            case (byte)'}':
                return Sign(ObjectEnd);
            case (byte)'[':
                return Sign(List);
            case (byte)']':
                return Sign(ListEnd);
            case (byte)',':
                return Sign(Comma);
            case (byte)':':
                return Sign(Colon);
            case (byte)'"':
                return ScanText();
            case (byte)'t' when TryTake("true"u8):
                _value = LuaValue.FromBoolean(true);
                return Boolean;
            case (byte)'f' when TryTake("false"u8):
                _value = LuaValue.FromBoolean(false);
                return Boolean;
            case (byte)'n' when TryTake("null"u8):
                _value = LuaValue.JsonNull;
                return Null;
            default:
                return ScanNumber();
        }
    }

    private string Sign(string token)
    {
        _at++;
        return token;
    }

    private bool TryTake(ReadOnlySpan<byte> word)
    {
        bool isThere = text.AsSpan(_at).StartsWith(word);
        _at += isThere ? word.Length : 0;
        return isThere;
    }

    private string ScanNumber()
    {
        int end = _at;
        if (text[end] == '-')
        {
            end++;
        }

        while (end < text.Length && (NumberText.DigitOf(text[end]) < 36 || text[end] == '.' ||
            (end > _at && text[end] is (byte)'-' or (byte)'+' && (text[end - 1] | 32) == 'e')))
        {
            end++;
        }

        ReadOnlySpan<byte> digits = text.AsSpan(_at, end - _at);
        if (!NumberText.TryRead(digits, out double number) ||
            (!settings.IsOn(JsonSetting.ReadsInvalidNumbers) && !IsPlain(digits)))
        {
            return "invalid token";
        }

        _value = new LuaValue(number);
        _at = end;
        return Number;
    }

    /// <summary>Whether JSON itself knows the number: no hexadecimal one, no infinity.</summary>
    private static bool IsPlain(ReadOnlySpan<byte> digits) => !digits.ContainsAnyExcept(PlainDigits);

    private string ScanText()
    {
        int quote = text.AsSpan(_at + 1).IndexOfAny((byte)'"', (byte)'\\');
        if (quote >= 0 && text[_at + 1 + quote] == '"')
        {
            _value = new LuaValue(text[(_at + 1)..(_at + 1 + quote)]);
            _at += quote + 2;
            return String;
        }

        var result = new ByteBuffer();
        _at++;
        while (_at < text.Length && text[_at] != '"')
        {
            if (text[_at] != '\\')
            {
                result.Add(text[_at++]);
            }
            else if (ReadEscape(result) is string mistake)
            {
                return mistake;
            }
        }

        if (_at >= text.Length)
        {
            _tokenAt = text.Length;
            return "unexpected end of string";
        }

        _at++;
        _value = new LuaValue(result.ToArray());
        return String;
    }

    /// <summary>Reads what stands behind a backslash.</summary>
    /// <returns>What is wrong with it, or null.</returns>
    private string? ReadEscape(ByteBuffer result)
    {
        int begin = _at++;
        byte c = _at < text.Length ? text[_at++] : (byte)0;
        int known = "bfnrt\"\\/".IndexOf((char)c, StringComparison.Ordinal);
        if (known >= 0)
        {
            result.Add((byte)"\b\f\n\r\t\"\\/"[known]);
            return null;
        }

        if (c != 'u')
        {
            _tokenAt = begin;
            return "invalid escape code";
        }

        int point = ReadUnit();
        if (point is >= 0xD800 and < 0xDC00)
        {
            int low = TryTake("\\u"u8) ? ReadUnit() : -1;
            point = low is >= 0xDC00 and < 0xE000 ? 0x10000 + ((point - 0xD800) << 10) + low - 0xDC00 : -1;
        }

        if (!Rune.IsValid(point))
        {
            _tokenAt = begin;
            return "invalid unicode escape code";
        }

        Span<byte> encoded = stackalloc byte[4];
        result.Add(encoded[..new Rune(point).EncodeToUtf8(encoded)]);
        return null;
    }

    /// <summary>Four hexadecimal digits, or -1.</summary>
    private int ReadUnit()
    {
        int unit = 0;
        for (int i = 0; i < 4; i++)
        {
            int digit = _at + i < text.Length ? NumberText.DigitOf(text[_at + i]) : 99;
            if (digit > 15)
            {
                return -1;
            }

            unit = (unit * 16) + digit;
        }

        _at += 4;
        return unit;
    }
}
