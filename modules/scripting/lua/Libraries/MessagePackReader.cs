using System.Buffers.Binary;
using System.Runtime.CompilerServices;

namespace Marekvs.Lua.Libraries;

/// <summary>Reads MessagePack.</summary>
/// <param name="call">The call that reads.</param>
/// <param name="data">The bytes.</param>
/// <param name="offset">Where to begin.</param>
/// <param name="shapes">Of maps that were read before, each where its size and first bytes hash to.</param>
internal sealed class MessagePackReader(HostCall call, byte[] data, int offset, MapShape?[] shapes)
{
    private const int RoomMax = 64;

    public int Offset { get; private set; } = offset;

    public bool IsAtEnd => Offset >= data.Length;

    public LuaValue Read()
    {
        if (!RuntimeHelpers.TryEnsureSufficientExecutionStack())
        {
            throw call.Error("C stack overflow");
        }

        int mark = Take(1)[0];
        return mark switch
        {
            < 0x80 => new LuaValue((double)mark),
            < 0x90 => ReadMap(mark & 15),
            < 0xA0 => ReadList(mark & 15),
            < 0xC0 => ReadText(mark & 31),
            0xC0 => LuaValue.Nil,
            0xC2 or 0xC3 => LuaValue.FromBoolean(mark == 0xC3),
            0xCA => new LuaValue((double)BinaryPrimitives.ReadSingleBigEndian(Take(4))),
            0xCB => new LuaValue(BinaryPrimitives.ReadDoubleBigEndian(Take(8))),
            >= 0xCC and <= 0xCF => new LuaValue((double)ReadUnsigned(mark - 0xCC)),
            >= 0xD0 and <= 0xD3 => new LuaValue(ReadSigned(mark - 0xD0)),
            0xD9 or 0xDA or 0xDB => ReadText(ReadLength(mark - 0xD9)),
            0xDC or 0xDD => ReadList(ReadLength(mark - 0xDC + 1)),
            0xDE or 0xDF => ReadMap(ReadLength(mark - 0xDE + 1)),
            >= 0xE0 => new LuaValue((double)(sbyte)mark),
            _ => throw call.Error("Bad data format in input."),
        };
    }

    private ReadOnlySpan<byte> Take(long count)
    {
        if (count > data.Length - Offset)
        {
            throw call.Error("Missing bytes in input.");
        }

        Offset += (int)count;
        return data.AsSpan(Offset - (int)count, (int)count);
    }

    /// <summary>Reads an integer of 1, 2, 4 or 8 bytes.</summary>
    private ulong ReadUnsigned(int power)
    {
        ulong value = 0;
        foreach (byte b in Take(1 << power))
        {
            value = (value << 8) | b;
        }

        return value;
    }

    private double ReadSigned(int power)
    {
        int unused = 64 - (8 << power);
        return (long)(ReadUnsigned(power) << unused) >> unused;
    }

    private long ReadLength(int power) => (long)ReadUnsigned(power);

    private LuaValue ReadText(long length) => new(Take(length).ToArray());

    private LuaValue ReadList(long count)
    {
        var list = new LuaTable((int)Math.Min(count, RoomMax), 0);
        for (int i = 1; i <= count; i++)
        {
            list.Set(i, Read());
        }

        return new LuaValue(list);
    }

    private LuaValue ReadMap(long count)
    {
        if (count is > 1 and <= MapShape.PairsMax)
        {
            return new LuaValue(ReadSmallMap((int)count));
        }

        var map = new LuaTable();
        for (long i = 0; i < count; i++)
        {
            LuaValue key = Read();
            LuaValue value = ReadValueOf(key);
            map.Set(key, value);
        }

        return new LuaValue(map);
    }

    private LuaTable ReadSmallMap(int count)
    {
        int place = PlaceOfShape(count);
        MapShape? shape = shapes[place];
        (KeysOrValues keyRoom, KeysOrValues valueRoom) = (default, default);
        Span<LuaValue> keys = keyRoom[..count];
        Span<LuaValue> values = valueRoom[..count];
        bool hasShape = true;
        for (int i = 0; i < count; i++)
        {
            keys[i] = ReadKey(shape, i);
            values[i] = ReadValueOf(keys[i]);
            hasShape &= MapShape.MayHave(keys[i]);
        }

        if (hasShape)
        {
            return (shape?.Fits(keys, values) == true ? shape : shapes[place] = new MapShape(keys, values)).MakeTable(values);
        }

        var map = new LuaTable();
        for (int i = 0; i < count; i++)
        {
            map.Set(keys[i], values[i]);
        }

        return map;
    }

    private int PlaceOfShape(int count) =>
        (data.AsSpan(Offset) is [byte mark, byte first, ..] ? (((count * 31) + mark) * 31) + first : 0) % shapes.Length;

    private LuaValue ReadKey(MapShape? shape, int pair)
    {
        if (data.AsSpan(Offset) is [>= 0xA0 and < 0xC0 and byte mark, .. var rest] && (mark & 31) <= rest.Length &&
            shape?.Recognize(pair, rest[..(mark & 31)]) is { IsNil: false } known)
        {
            Offset += 1 + (mark & 31);
            return known;
        }

        return Read();
    }

    private LuaValue ReadValueOf(in LuaValue key)
    {
        LuaValue value = Read();
        return key.IsNil ? throw call.Error("table index is nil")
            : key.IsNumber && double.IsNaN(key.AsNumber) ? throw call.Error("table index is NaN")
            : value;
    }

    [InlineArray(MapShape.PairsMax)]
    private struct KeysOrValues
    {
        private LuaValue _first;
    }
}
