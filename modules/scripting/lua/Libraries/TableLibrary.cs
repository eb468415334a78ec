namespace Marekvs.Lua.Libraries;

/// <summary>Functions over tables that are lists.</summary>
internal static class TableLibrary
{
    public static void Open(LuaState state) => state.AddLibrary(
        "table",
        ("getn", call => call.Return((double)call.Table(1).Length)),
        ("setn", RefuseLength),
        ("maxn", LargestKey),
        ("insert", Insert),
        ("remove", Remove),
        ("concat", Concatenate),
        ("foreach", ForEach),
        ("foreachi", ForEachPosition),
        ("sort", TableSort.Sort)).IsReadOnly = true;

    private static int RefuseLength(HostCall call)
    {
        call.Table(1);
        throw call.Error("'setn' is obsolete");
    }

    private static int LargestKey(HostCall call)
    {
        LuaTable table = call.Table(1);
        double largest = 0;
        LuaValue key = LuaValue.Nil;
        while (table.TryStep(ref key, out _))
        {
            largest = key.IsNumber ? Math.Max(largest, key.AsNumber) : largest;
        }

        return call.Return(largest);
    }

    private static int Insert(HostCall call)
    {
        LuaTable table = Writable(call);
        int end = table.Length + 1;
        switch (call.Count)
        {
            case 2:
                table.Set(end, call[2]);
                return HostCall.ReturnNothing();
            case 3:
                int position = call.Integer(2);
                for (int i = Math.Max(end, position); i > position; i--)
                {
                    // The position may be far below 1.
                    call.Poll();
                    table.Set(i, table.Get(i - 1));
                }

                table.Set(position, call[3]);
                return HostCall.ReturnNothing();
            default:
                throw call.Error("wrong number of arguments to 'insert'");
        }
    }

    private static int Remove(HostCall call)
    {
        LuaTable table = Writable(call);
        int end = table.Length;
        int position = call.Integer(2, end);
        if (position < 1 || position > end)
        {
            return HostCall.ReturnNothing();
        }

        LuaValue removed = table.Get(position);
        for (; position < end; position++)
        {
            table.Set(position, table.Get(position + 1));
        }

        table.Set(end, LuaValue.Nil);
        return call.Return(removed);
    }

    private static int Concatenate(HostCall call)
    {
        byte[] separator = call.IsNone(2) ? [] : call.Text(2);
        LuaTable table = call.Table(1);
        int first = call.Integer(3, 1);
        int last = call.IsNone(4) ? table.Length : call.Integer(4);
        var joined = new ByteBuffer();
        for (long i = first; i <= last; i++)
        {
            LuaValue value = table.Get((int)i);
            if (value.IsNumber)
            {
                joined.Add(value.AsNumber);
            }
            else
            {
                joined.Add(value.AsBytes() ??
                    throw call.Error($"invalid value ({value.TypeName}) at index {i} in table for 'concat'"));
            }

            if (i < last)
            {
                joined.Add(separator);
            }
        }

        return call.Return(joined.ToArray());
    }

    private static int ForEach(HostCall call)
    {
        LuaTable table = call.Table(1);
        LuaValue function = Function(call, 2);
        LuaValue key = LuaValue.Nil;
        while (table.TryStep(ref key, out LuaValue value))
        {
            LuaValue result = call.Invoke(function, key, value);
            if (!result.IsNil)
            {
                return call.Return(result);
            }
        }

        return HostCall.ReturnNothing();
    }

    private static int ForEachPosition(HostCall call)
    {
        LuaTable table = call.Table(1);
        LuaValue function = Function(call, 2);
        int end = table.Length;
        for (int i = 1; i <= end; i++)
        {
            LuaValue result = call.Invoke(function, new LuaValue((double)i), table.Get(i));
            if (!result.IsNil)
            {
                return call.Return(result);
            }
        }

        return HostCall.ReturnNothing();
    }

    private static LuaValue Function(HostCall call, int argument) =>
        call[argument].IsFunction ? call[argument] : throw call.WrongType(argument, "function");

    private static LuaTable Writable(HostCall call)
    {
        LuaTable table = call.Table(1);
        return table.IsReadOnly ? throw call.Error("Attempt to modify a readonly table") : table;
    }
}
