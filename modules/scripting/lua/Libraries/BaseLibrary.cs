using System.Text;
using Marekvs.Lua.Compilation;
using Marekvs.Lua.Execution;

namespace Marekvs.Lua.Libraries;

/// <summary>The functions that are globals themselves.</summary>
internal static class BaseLibrary
{
    private const int ChunkNameMax = 40;

    private static readonly string[] CollectorOptions =
        ["stop", "restart", "collect", "count", "step", "setpause", "setstepmul"];

    private static readonly HostClosure NextElement = new("inext", StepPosition);

    /// <summary>The function <c>next</c>: loops over <c>pairs</c> know it and do not call it.</summary>
    public static HostClosure Next { get; } = new("next", Step);

    public static void Open(LuaState state)
    {
        LuaTable globals = state.Globals;
        globals.Set("_G", new LuaValue(globals));
        globals.Set("_VERSION", LuaValue.FromText("Lua 5.1"));
        globals.Set("next", new LuaValue((object)Next));
        ReadOnlySpan<(string Name, HostFunction Function)> functions =
        [
            ("type", call => call.Return(LuaValue.FromText(call.Any(1).TypeName))),
            ("tostring", call => call.Return(ToText(call, call.Any(1)))),
            ("tonumber", ToNumber),
            ("pairs", Pairs),
            ("ipairs", PairsOfPositions),
            ("rawget", call => call.Return(call.Table(1).Get(call.Any(2)))),
            ("rawset", SetRaw),
            ("rawequal", call => call.Return(LuaValue.AreSame(call.Any(1), call.Any(2)))),
            ("getmetatable", GetMetatable),
            ("setmetatable", SetMetatable),
            ("error", Raise),
            ("assert", Assert),
            ("pcall", call => call.Count == 0 ? call.Return(LuaValue.Nil) : Protect(call, call.Count - 1, LuaValue.Nil)),
            ("xpcall", call => Protect(call, 0, call.Any(2))),
            ("select", Select),
            ("unpack", Unpack),
            ("collectgarbage", Collect),
            ("gcinfo", call => call.Return(Math.Floor(call.State.MeasureMemory(call.Thread) / 1024.0))),
            ("loadstring", LoadText),
            ("load", LoadPieces),
        ];
        foreach ((string name, HostFunction function) in functions)
        {
            globals.Set(name, LuaState.Function(name, function));
        }
    }

    /// <summary>A value as <c>tostring</c> shows it.</summary>
    public static byte[] ToText(HostCall call, in LuaValue value)
    {
        LuaValue handler = Metatables.Find(call.Thread, value, Metamethod.ToText);
        if (!handler.IsNil)
        {
            return call.Invoke(handler, value, LuaValue.Nil).ToBytes() ??
                throw call.Error("'tostring' must return a string to 'print'");
        }

        return value.ToBytes() ?? Encoding.ASCII.GetBytes(value.Reference switch
        {
            LuaTag when value.IsNil => "nil",
            LuaTag tag when tag == LuaTag.Null => "userdata: (nil)",
            LuaTag => value.IsTrue ? "true" : "false",
            _ => $"{value.TypeName}: 0x{System.Runtime.CompilerServices.RuntimeHelpers.GetHashCode(value.Reference):x12}",
        });
    }

    private static int ToNumber(HostCall call)
    {
        int radix = call.Integer(2, 10);
        LuaValue value = call.Any(1);
        if (radix == 10)
        {
            return value.TryReadNumber(out double number) ? call.Return(number) : call.Return(LuaValue.Nil);
        }

        ReadOnlySpan<byte> text = call.Text(1).AsSpan().Trim(" \t\n\v\f\r"u8);
        if (radix is < 2 or > 36)
        {
            throw call.ArgumentError(2, "base out of range");
        }

        bool isNegative = text.StartsWith("-"u8);
        text = isNegative ? text[1..] : text;
        text = radix == 16 && text.Length > 1 && text[0] == '0' && (text[1] | 32) == 'x' ? text[2..] : text;
        double result = 0;
        foreach (byte c in text)
        {
            int digit = NumberText.DigitOf(c);
            if (digit >= radix)
            {
                return call.Return(LuaValue.Nil);
            }

            result = (result * radix) + digit;
        }

        return text.IsEmpty ? call.Return(LuaValue.Nil) : call.Return(isNegative ? -result : result);
    }

    private static int Step(HostCall call)
    {
        LuaValue key = call[2];
        return call.Table(1).TryStep(ref key, out LuaValue value) ? call.Return(key, value) : call.Return(LuaValue.Nil);
    }

    private static int Pairs(HostCall call)
    {
        LuaTable table = call.Table(1);
        call.SetResult(0, new LuaValue((object)Next));
        call.SetResult(1, new LuaValue(table));
        call.SetResult(2, LuaValue.Nil);
        return 3;
    }

    private static int PairsOfPositions(HostCall call)
    {
        LuaTable table = call.Table(1);
        call.SetResult(0, new LuaValue((object)NextElement));
        call.SetResult(1, new LuaValue(table));
        call.SetResult(2, new LuaValue(0.0));
        return 3;
    }

    private static int StepPosition(HostCall call)
    {
        int position = call.Integer(2) + 1;
        LuaValue value = call.Table(1).Get(position);
        return value.IsNil ? call.Return(value) : call.Return(new LuaValue((double)position), value);
    }

    private static int SetRaw(HostCall call)
    {
        LuaTable table = call.Table(1);
        LuaValue key = call.Any(2);
        LuaValue value = call.Any(3);
        if (table.IsReadOnly)
        {
            throw new LuaException("Attempt to modify a readonly table");
        }

        if (key.IsNil || (key.IsNumber && double.IsNaN(key.AsNumber)))
        {
            throw call.Error(key.IsNil ? "table index is nil" : "table index is NaN");
        }

        table.Set(key, value);
        return call.Return(new LuaValue(table));
    }

    private static int GetMetatable(HostCall call)
    {
        LuaValue value = call.Any(1);
        LuaTable? metatable = value.AsBytes() is null ? value.AsTable()?.Metatable : call.State.StringMetatable;
        if (metatable is null)
        {
            return call.Return(LuaValue.Nil);
        }

        LuaValue protection = metatable.Get(Metamethod.Protection);
        return call.Return(protection.IsNil ? new LuaValue(metatable) : protection);
    }

    private static int SetMetatable(HostCall call)
    {
        LuaTable table = call.Table(1);
        if (call.Count < 2 || (!call[2].IsNil && call[2].AsTable() is null))
        {
            throw call.ArgumentError(2, "nil or table expected");
        }

        if (table.Metatable?.Get(Metamethod.Protection) is { IsNil: false })
        {
            throw call.Error("cannot change a protected metatable");
        }

        if (table.IsReadOnly)
        {
            throw new LuaException("Attempt to modify a readonly table");
        }

        table.Metatable = call[2].AsTable();
        return call.Return(new LuaValue(table));
    }

    private static int Raise(HostCall call)
    {
        int level = call.Integer(2, 1);
        LuaValue value = call[1];
        throw new LuaException(level > 0 && value.ToBytes() is byte[] text
            ? new LuaValue([.. Encoding.Latin1.GetBytes(call.Thread.Where(level)), .. text])
            : value);
    }

    private static int Assert(HostCall call) => call.Any(1).IsFalse
        ? throw call.Error(call.IsNone(2) ? "assertion failed!" : call.Latin1(2))
        : call.ReturnArguments(1);

    /// <summary>Calls a function and turns its error into a result.</summary>
    private static int Protect(HostCall call, int arguments, in LuaValue handler)
    {
        LuaThread thread = call.Thread;
        LuaValue value;
        try
        {
            thread.Call(call.First, arguments, wanted: -1);
            thread.Stack[call.First - 1] = LuaValue.FromBoolean(true);
            return thread.Top - call.First + 1;
        }
        catch (LuaException error) when (error is not LuaStoppedException)
        {
            // Errors of commands are tables; Redis's own pcall gives scripts their text.
            value = error.Value.AsTable()?.Get("err") is { } text && text.AsBytes() is not null ? text : error.Value;
        }

        // A catch block runs on top of the frames that have thrown, so the handler must be called outside it.
        return call.Return(LuaValue.FromBoolean(false), handler.IsNil ? value : Handle(call, handler, value));
    }

    /// <summary>Calls the error handler of <c>xpcall</c>. As in Lua 5.1, its own error does not propagate.</summary>
    private static LuaValue Handle(HostCall call, in LuaValue handler, in LuaValue value)
    {
        try
        {
            return call.Invoke(handler, value, LuaValue.Nil);
        }
        catch (LuaException error) when (error is not LuaStoppedException)
        {
            return LuaValue.FromText("error in error handling");
        }
    }

    private static int Select(HostCall call)
    {
        if (call[1].AsBytes() is byte[] text && text.AsSpan().SequenceEqual("#"u8))
        {
            return call.Return((double)(call.Count - 1));
        }

        int from = call.Integer(1);
        from = from < 0 ? call.Count + from : Math.Min(from, call.Count);
        return from < 1 ? throw call.ArgumentError(1, "index out of range") : call.ReturnArguments(from + 1);
    }

    private static int Unpack(HostCall call)
    {
        LuaTable table = call.Table(1);
        int first = call.Integer(2, 1);
        int last = call.IsNone(3) ? table.Length : call.Integer(3);
        if (first > last)
        {
            return HostCall.ReturnNothing();
        }

        long count = (long)last - first + 1;
        if (count + call.Count > LuaLimits.ResultsMax)
        {
            throw call.Error("too many results to unpack");
        }

        call.ReserveResults((int)count);
        for (int i = 0; i < count; i++)
        {
            call.SetResult(i, table.Get(first + i));
        }

        return (int)count;
    }

    private static int Collect(HostCall call)
    {
        string option = call.IsNone(1) ? "collect" : call.Latin1(1);
        if (!CollectorOptions.Contains(option))
        {
            throw call.ArgumentError(1, $"invalid option '{option}'");
        }

        if (option is "collect" or "step")
        {
            // Above this call lies only what earlier ones have left.
            call.Thread.Stack.AsSpan(call.First + call.Count).Fill(LuaValue.Nil);
            call.State.Collect(call.Thread);
        }

        return option == "step"
            ? call.Return(LuaValue.FromBoolean(true))
            : call.Return(option == "count" ? call.State.MeasureMemory(call.Thread) / 1024.0 : 0);
    }

    private static int LoadText(HostCall call)
    {
        byte[] source = call.Text(1);
        return Load(
            call, source, call.Count > 1 ? call.Latin1(2) : Encoding.Latin1.GetString(source),
            call.Count > 1 ? null : Encoding.Latin1.GetString(source));
    }

    private static int LoadPieces(HostCall call)
    {
        var source = new ByteBuffer();
        LuaValue reader = call.Any(1);
        while (source.Length <= call.State.SourceBytesMax && call.Invoke(reader, LuaValue.Nil, LuaValue.Nil) is { IsNil: false } piece)
        {
            byte[] text = piece.AsBytes() ?? throw call.Error("reader function must return a string");
            if (text.Length == 0)
            {
                break;
            }

            source.Add(text);
        }

        return Load(call, source.ToArray(), call.IsNone(2) ? "=(load)" : call.Latin1(2), fullName: null);
    }

    private static int Load(HostCall call, byte[] source, string name, string? fullName)
    {
        if (source.Length > call.State.SourceBytesMax)
        {
            return call.Return(LuaValue.Nil, LuaValue.FromText($"a chunk may have at most {call.State.SourceBytesMax} bytes"));
        }

        try
        {
            Prototype prototype = Prototype.Compile(source, NameChunk(name), fullName);
            return call.Return(new LuaValue((object)new Closure(prototype, [], [], call.State.Globals)));
        }
        catch (LuaException error)
        {
            return call.Return(LuaValue.Nil, error.Value);
        }
    }

    /// <summary>The name of a chunk in errors: as given behind a sign, else the beginning of its text.</summary>
    private static string NameChunk(string name)
    {
        if (name is ['=' or '@', ..])
        {
            return name[1..];
        }

        int end = name.IndexOf('\n', StringComparison.Ordinal);
        string line = end < 0 ? name : name[..end];
        return end >= 0 || line.Length > ChunkNameMax
            ? $"[string \"{line[..Math.Min(line.Length, ChunkNameMax)]}...\"]"
            : $"[string \"{line}\"]";
    }
}
