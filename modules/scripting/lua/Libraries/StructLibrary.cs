using System.Buffers.Binary;

namespace Marekvs.Lua.Libraries;

/// <summary>Packs values into bytes and back, as formats say.</summary>
internal static class StructLibrary
{
    public static void Open(LuaState state) => state.AddLibrary(
        "struct", ("pack", Pack), ("unpack", Unpack), ("size", Measure)).IsReadOnly = true;

    private static int Pack(HostCall call)
    {
        var format = new StructFormat(call, call.Latin1(1));
        var result = new ByteBuffer();
        int argument = 1;
        while (format.TryRead(result.Length, out StructItem item))
        {
            result.Repeat(0, item.Padding);
            switch (item.Kind)
            {
                case StructKind.Integer:
                    PackInteger(Number(call, ++argument), item, result.Take(item.Size));
                    break;
                case StructKind.Float:
                    PackFloat(Number(call, ++argument), item, result.Take(item.Size));
                    break;
                case StructKind.Zero:
                    result.Add(0);
                    break;
                case StructKind.Characters:
                    byte[] text = Text(call, ++argument);
                    int size = item.Size == 0 ? text.Length : item.Size;
                    result.Add(text.Length >= size
                        ? text.AsSpan(0, size)
                        : throw call.ArgumentError(argument + 1, "string too short"));
                    break;
                case StructKind.Terminated:
                    result.Add(Text(call, ++argument));
                    result.Add(0);
                    break;
            }
        }

        return call.Return(result.ToArray());
    }

    private static int Unpack(HostCall call)
    {
        var format = new StructFormat(call, call.Latin1(1));
        byte[] data = Text(call, 2);
        int at = call.Count >= 3 ? call.Integer(3) - 1 : 0;
        if (at < 0)
        {
            throw call.ArgumentError(3, "offset must be 1 or greater");
        }

        var values = new List<LuaValue>();
        while (format.TryRead(at, out StructItem item))
        {
            at += item.Padding;
            if (at > data.Length - item.Size)
            {
                throw call.ArgumentError(2, "data string too short");
            }

            ReadOnlySpan<byte> bytes = data.AsSpan(at, item.Size);
            switch (item.Kind)
            {
                case StructKind.Integer:
                    values.Add(new LuaValue(UnpackInteger(bytes, item)));
                    break;
                case StructKind.Float:
                    values.Add(new LuaValue(UnpackFloat(bytes, item)));
                    break;
                case StructKind.Characters:
                    bytes = item.Size > 0 ? bytes : TakeCounted(call, data.AsSpan(at), values);
                    values.Add(new LuaValue(bytes.ToArray()));
                    break;
                case StructKind.Terminated:
                    int end = Array.IndexOf(data, (byte)0, at);
                    bytes = end >= 0 ? data.AsSpan(at, end - at + 1) : throw call.Error("unfinished string in data");
                    values.Add(new LuaValue(bytes[..^1].ToArray()));
                    break;
            }

            at += bytes.Length;
        }

        call.ReserveResults(values.Count + 1);
        for (int i = 0; i < values.Count; i++)
        {
            call.SetResult(i, values[i]);
        }

        call.SetResult(values.Count, new LuaValue(at + 1.0));
        return values.Count + 1;
    }

    private static int Measure(HostCall call)
    {
        var format = new StructFormat(call, call.Latin1(1));
        long size = 0;
        while (format.TryRead((int)size, out StructItem item))
        {
            if (item.Kind == StructKind.Terminated || item is { Kind: StructKind.Characters, Size: 0 })
            {
                throw call.ArgumentError(1, "variable-size format in 'size'");
            }

            size = Math.Min(size + item.Padding + item.Size, int.MaxValue);
        }

        return call.Return((double)size);
    }

    /// <summary>A string whose length is the number read before it.</summary>
    private static ReadOnlySpan<byte> TakeCounted(HostCall call, ReadOnlySpan<byte> rest, List<LuaValue> values)
    {
        if (values is not [.., { IsNumber: true } size])
        {
            throw call.Error("format 'c0' needs a previous size");
        }

        values.RemoveAt(values.Count - 1);
        return size.AsNumber >= 0 && size.AsNumber <= rest.Length
            ? rest[..(int)size.AsNumber]
            : throw call.ArgumentError(2, "data string too short");
    }

    private static void PackInteger(double number, in StructItem item, Span<byte> target)
    {
        ulong value = ScriptInteger.ToUnsigned(number);
        for (int i = 0; i < target.Length; i++)
        {
            target[item.IsLittle ? i : target.Length - 1 - i] = i < sizeof(ulong) ? (byte)(value >> (8 * i)) : (byte)0;
        }
    }

    private static double UnpackInteger(ReadOnlySpan<byte> bytes, in StructItem item)
    {
        ulong value = 0;
        for (int i = 0; i < bytes.Length; i++)
        {
            value = (value << 8) | bytes[item.IsLittle ? bytes.Length - 1 - i : i];
        }

        int unused = 64 - (8 * Math.Min(bytes.Length, sizeof(ulong)));
        return item.IsSigned ? (long)(value << unused) >> unused : value;
    }

    private static void PackFloat(double number, in StructItem item, Span<byte> target)
    {
        if (target.Length == sizeof(double))
        {
            BinaryPrimitives.WriteDoubleLittleEndian(target, number);
        }
        else
        {
            BinaryPrimitives.WriteSingleLittleEndian(target, (float)number);
        }

        if (!item.IsLittle)
        {
            target.Reverse();
        }
    }

    private static double UnpackFloat(ReadOnlySpan<byte> bytes, in StructItem item) => (bytes.Length, item.IsLittle) switch
    {
        (sizeof(double), true) => BinaryPrimitives.ReadDoubleLittleEndian(bytes),
        (sizeof(double), false) => BinaryPrimitives.ReadDoubleBigEndian(bytes),
        (_, true) => BinaryPrimitives.ReadSingleLittleEndian(bytes),
        _ => BinaryPrimitives.ReadSingleBigEndian(bytes),
    };

    /// <summary>Arguments that are missing count as nil here, and errors say so.</summary>
    private static double Number(HostCall call, int argument) => call[argument].TryReadNumber(out double number)
        ? number
        : throw call.ArgumentError(argument, $"number expected, got {call[argument].TypeName}");

    private static byte[] Text(HostCall call, int argument) => call.Text(argument);
}
