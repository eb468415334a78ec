using Marekvs.Lua.Execution;

namespace Marekvs.Lua.Libraries;

/// <summary>Functions over strings, which are bytes.</summary>
internal static class StringLibrary
{
    public static void Open(LuaState state)
    {
        LuaTable library = state.AddLibrary(
            "string",
            ("len", call => call.Return((double)call.Text(1).Length)),
            ("sub", Part),
            ("upper", call => Change(call, static c => c is >= (byte)'a' and <= (byte)'z' ? (byte)(c - 32) : c)),
            ("lower", call => Change(call, static c => c is >= (byte)'A' and <= (byte)'Z' ? (byte)(c + 32) : c)),
            ("reverse", Reverse),
            ("rep", Repeat),
            ("byte", Bytes),
            ("char", Characters),
            ("dump", Dump),
            ("format", TextFormat.Format),
            ("find", call => PatternSearch.Find(call, findsPlace: true)),
            ("match", call => PatternSearch.Find(call, findsPlace: false)),
            ("gmatch", PatternSearch.Each),
            ("gfind", PatternSearch.Each),
            ("gsub", PatternSearch.Replace));
        library.IsReadOnly = true;
        state.StringMetatable.Set("__index", new LuaValue(library));
        state.StringMetatable.IsReadOnly = true;
    }

    /// <summary>A position counted from the end when it is negative.</summary>
    public static int PositionOf(int position, int length) =>
        position >= 0 ? position : Math.Max(length + position + 1, 0);

    /// <summary>Answers what begins as a compiled function does; nothing loads it.</summary>
    private static int Dump(HostCall call) => !call[1].IsFunction ? throw call.WrongType(1, "function")
        : call[1].Reference is Closure ? call.Return("\u001bLua"u8.ToArray())
        : throw call.Error("unable to dump given function");

    private static int Part(HostCall call)
    {
        byte[] text = call.Text(1);
        int first = Math.Max(PositionOf(call.Integer(2), text.Length), 1);
        int last = Math.Min(PositionOf(call.Integer(3, -1), text.Length), text.Length);
        return call.Return(first > last ? [] : first == 1 && last == text.Length ? text : text[(first - 1)..last]);
    }

    private static int Change(HostCall call, Func<byte, byte> change) => call.Return(Array.ConvertAll(call.Text(1), c => change(c)));

    private static int Reverse(HostCall call)
    {
        byte[] text = [.. call.Text(1)];
        Array.Reverse(text);
        return call.Return(text);
    }

    private static int Repeat(HostCall call)
    {
        byte[] text = call.Text(1);
        long length = (long)text.Length * Math.Max(call.Integer(2), 0);
        if (length > LuaLimits.TextBytesMax)
        {
            throw call.Error("resulting string too large");
        }

        byte[] repeated = new byte[length];
        text.AsSpan(0, (int)Math.Min(text.Length, length)).CopyTo(repeated);
        for (long done = text.Length; done < length; done *= 2)
        {
            repeated.AsSpan(0, (int)Math.Min(done, length - done)).CopyTo(repeated.AsSpan((int)done));
        }

        return call.Return(repeated);
    }

    private static int Bytes(HostCall call)
    {
        byte[] text = call.Text(1);
        int first = PositionOf(call.Integer(2, 1), text.Length);
        int last = Math.Min(PositionOf(call.Integer(3, first), text.Length), text.Length);
        first = Math.Max(first, 1);
        int count = Math.Max(last - first + 1, 0);
        if (count + call.Count > LuaLimits.ResultsMax)
        {
            throw call.Error("stack overflow (string slice too long)");
        }

        call.ReserveResults(count);
        for (int i = 0; i < count; i++)
        {
            call.SetResult(i, new LuaValue((double)text[first - 1 + i]));
        }

        return count;
    }

    private static int Characters(HostCall call)
    {
        byte[] text = new byte[call.Count];
        for (int i = 0; i < text.Length; i++)
        {
            int value = (int)ScriptInteger.Truncate(call.Number(i + 1));
            text[i] = value is >= 0 and <= byte.MaxValue ? (byte)value : throw call.ArgumentError(i + 1, "invalid value");
        }

        return call.Return(text);
    }
}
