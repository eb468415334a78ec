using System.Buffers.Binary;

namespace Marekvs.Lua.Libraries;

/// <summary>Writes values as MessagePack, each in its shortest form.</summary>
internal sealed class MessagePackWriter(HostCall call)
{
    /// <summary>What lies deeper becomes nil, as in Redis.</summary>
    private const int DepthMax = 16;

    private readonly ByteBuffer _result = new();

    public byte[] ToArray() => _result.ToArray();

    public void Write(in LuaValue value, int depth = 0)
    {
        call.Poll();
        if (value.AsBytes() is byte[] text)
        {
            WriteLength(text.Length, small: 32, 0xA0, one: 0xD9, two: 0xDA);
            _result.Add(text);
        }
        else if (value.IsNumber)
        {
            WriteNumber(value.AsNumber);
        }
        else if (value.AsTable() is LuaTable table && depth < DepthMax)
        {
            WriteTable(table, depth + 1);
        }
        else
        {
            _result.Add(value.IsTrue ? (byte)0xC3 : value.Reference == (object)LuaTag.False ? (byte)0xC2 : (byte)0xC0);
        }
    }

    private void WriteNumber(double number)
    {
        if (ScriptInteger.Truncate(number) is long integer && integer == number)
        {
            WriteInteger(integer);
        }
        else if (number == (float)number)
        {
            _result.Add(0xCA);
            BinaryPrimitives.WriteSingleBigEndian(_result.Take(sizeof(float)), (float)number);
        }
        else
        {
            _result.Add(0xCB);
            BinaryPrimitives.WriteDoubleBigEndian(_result.Take(sizeof(double)), number);
        }
    }

    private void WriteInteger(long value)
    {
        switch (value)
        {
            case >= -32 and <= 127:
                _result.Add((byte)value);
                break;
            case >= 0:
                WriteBytes((ulong)value, value switch { <= byte.MaxValue => 0, <= ushort.MaxValue => 1, <= uint.MaxValue => 2, _ => 3 }, 0xCC);
                break;
            default:
                WriteBytes((ulong)value, value switch { >= sbyte.MinValue => 0, >= short.MinValue => 1, >= int.MinValue => 2, _ => 3 }, 0xD0);
                break;
        }
    }

    /// <summary>Writes an integer of 1, 2, 4 or 8 bytes behind its mark.</summary>
    private void WriteBytes(ulong value, int power, int mark)
    {
        _result.Add((byte)(mark + power));
        Span<byte> bytes = stackalloc byte[sizeof(ulong)];
        BinaryPrimitives.WriteUInt64BigEndian(bytes, value);
        _result.Add(bytes[^(1 << power)..]);
    }

    private void WriteLength(int length, int small, int mark, int one, int two)
    {
        if (length < small)
        {
            _result.Add((byte)(mark | length));
        }
        else if (one > 0 && length <= byte.MaxValue)
        {
            WriteBytes((ulong)length, 0, one);
        }
        else if (length <= ushort.MaxValue)
        {
            WriteBytes((ulong)length, 1, two - 1);
        }
        else
        {
            WriteBytes((ulong)length, 2, two - 1);
        }
    }

    private void WriteTable(LuaTable table, int depth)
    {
        int count = 0;
        double largest = 0;
        bool isList = true;
        LuaValue key = LuaValue.Nil;
        while (table.TryStep(ref key, out _))
        {
            count++;
            isList &= key.IsNumber && key.AsNumber > 0 && key.AsNumber == Math.Floor(key.AsNumber);
            largest = key.IsNumber ? Math.Max(largest, key.AsNumber) : largest;
        }

        if (isList && largest == count)
        {
            WriteLength(count, small: 16, 0x90, one: 0, two: 0xDC);
            for (int i = 1; i <= count; i++)
            {
                Write(table.Get(i), depth);
            }

            return;
        }

        WriteLength(count, small: 16, 0x80, one: 0, two: 0xDE);
        key = LuaValue.Nil;
        while (table.TryStep(ref key, out LuaValue value))
        {
            Write(key, depth);
            Write(value, depth);
        }
    }
}
