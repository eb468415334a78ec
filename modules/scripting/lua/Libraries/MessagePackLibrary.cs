namespace Marekvs.Lua.Libraries;

/// <summary>MessagePack, under the name <c>cmsgpack</c>.</summary>
internal static class MessagePackLibrary
{
    private const int ShapesKept = 61;

    public static void Open(LuaState state)
    {
        var shapes = new MapShape?[ShapesKept];
        LuaTable library = state.AddLibrary(
            "cmsgpack",
            ("pack", Pack),
            ("unpack", call => Unpack(call, shapes, offset: 0, most: int.MaxValue, tellsOffset: false)),
            ("unpack_one", call => Unpack(call, shapes, call.Integer(2, 0), most: 1, tellsOffset: true)),
            ("unpack_limit", call => Unpack(call, shapes, call.Integer(3, 0), call.Integer(2), tellsOffset: true)));
        library.Set("_NAME", LuaValue.FromText("cmsgpack"));
        library.Set("_VERSION", LuaValue.FromText("lua-cmsgpack 0.4.0"));
        library.Set("_DESCRIPTION", LuaValue.FromText("MessagePack"));
        library.Set("_COPYRIGHT", LuaValue.FromText(""));
        library.IsReadOnly = true;
    }

    private static int Pack(HostCall call)
    {
        if (call.Count == 0)
        {
            throw call.ArgumentError(0, "MessagePack pack needs input.");
        }

        var writer = new MessagePackWriter(call);
        for (int i = 1; i <= call.Count; i++)
        {
            writer.Write(call[i]);
        }

        return call.Return(writer.ToArray());
    }

    private static int Unpack(HostCall call, MapShape?[] shapes, int offset, int most, bool tellsOffset)
    {
        byte[] data = call.Text(1);
        if (offset < 0 || most < 0)
        {
            throw call.Error($"Invalid request to unpack with offset of {offset} and limit of {data.Length}.");
        }

        if (offset > data.Length)
        {
            throw call.Error($"Start offset {offset} greater than input length {data.Length}.");
        }

        var reader = new MessagePackReader(call, data, offset, shapes);
        var values = new List<LuaValue>();
        while (values.Count < most && !reader.IsAtEnd)
        {
            values.Add(reader.Read());
        }

        int first = tellsOffset ? 1 : 0;
        call.ReserveResults(values.Count + first);
        call.SetResult(0, new LuaValue(reader.IsAtEnd ? -1.0 : reader.Offset));
        for (int i = 0; i < values.Count; i++)
        {
            call.SetResult(first + i, values[i]);
        }

        return values.Count + first;
    }
}
