namespace Marekvs.Lua.Libraries;

/// <summary>JSON, under the name <c>cjson</c>.</summary>
internal static class JsonLibrary
{
    private static readonly string[] Switch = ["off", "on"];
    private static readonly string[] InvalidNumbers = ["off", "on", "null"];

    public static void Open(LuaState state) => state.Globals.Set("cjson", new LuaValue(Make(state.JsonSettings)));

    private static LuaTable Make(JsonSettings settings)
    {
        LuaTable library = LuaState.MakeLibrary(
            ("new", static call => call.Return(new LuaValue(Make(new JsonSettings())))),
            ("encode", call => Encode(call, settings)),
            ("decode", call => Decode(call, settings)),
            ("encode_sparse_array", call => ConfigureSparse(call, settings)),
            ("encode_max_depth", call => Configure(
                call, settings.WriteDepthMax, 1, int.MaxValue, value => settings.WriteDepthMax = value)),
            ("decode_max_depth", call => Configure(
                call, settings.ReadDepthMax, 1, int.MaxValue, value => settings.ReadDepthMax = value)),
            ("encode_number_precision", call => Configure(
                call, settings.Precision, 1, 14, value => settings.Precision = value)),
            ("encode_keep_buffer", call => Choose(
                call, Switch, settings.KeepsBuffer ? 1 : 0, value => settings.KeepsBuffer = value == 1)),
            ("encode_invalid_numbers", call => Choose(
                call, InvalidNumbers, settings.InvalidNumbers, value => settings.InvalidNumbers = value)),
            ("decode_array_with_array_mt", call => Choose(
                call, Switch, settings.MarksLists ? 1 : 0, value => settings.MarksLists = value == 1)),
            ("decode_invalid_numbers", call => Choose(
                call, Switch, settings.ReadsInvalidNumbers ? 1 : 0, value => settings.ReadsInvalidNumbers = value == 1)));
        library.Set("null", LuaValue.JsonNull);
        library.Set("_NAME", LuaValue.FromText("cjson"));
        library.Set("_VERSION", LuaValue.FromText("2.1.0"));
        library.IsReadOnly = true;
        return library;
    }

    private static int Encode(HostCall call, JsonSettings settings)
    {
        ExpectOne(call);
        var writer = new JsonWriter(call, settings);
        writer.Write(call[1]);
        return call.Return(writer.ToArray());
    }

    private static int Decode(HostCall call, JsonSettings settings)
    {
        ExpectOne(call);
        return call.Return(new JsonReader(call, call.Text(1), settings).ReadAll());
    }

    private static void ExpectOne(HostCall call)
    {
        if (call.Count != 1)
        {
            throw call.ArgumentError(1, "expected 1 argument");
        }
    }

    private static void Bound(HostCall call, int most)
    {
        if (call.Count > most)
        {
            throw call.ArgumentError(most + 1, "found too many arguments");
        }
    }

    private static int ConfigureSparse(HostCall call, JsonSettings settings)
    {
        Bound(call, 3);
        settings.ConvertsSparseLists = ReadChoice(call, 1, Switch, settings.ConvertsSparseLists ? 1 : 0) == 1;
        settings.SparseRatio = ReadNumber(call, 2, settings.SparseRatio, 0, int.MaxValue);
        settings.SparseLengthMin = ReadNumber(call, 3, settings.SparseLengthMin, 0, int.MaxValue);
        call.SetResult(0, LuaValue.FromBoolean(settings.ConvertsSparseLists));
        call.SetResult(1, new LuaValue((double)settings.SparseRatio));
        call.SetResult(2, new LuaValue((double)settings.SparseLengthMin));
        return 3;
    }

    private static int Configure(HostCall call, int present, int least, int most, Action<int> set)
    {
        Bound(call, 1);
        int value = ReadNumber(call, 1, present, least, most);
        set(value);
        return call.Return((double)value);
    }

    private static int Choose(HostCall call, string[] options, int present, Action<int> set)
    {
        Bound(call, 1);
        int value = ReadChoice(call, 1, options, present);
        set(value);
        return call.Return(value < Switch.Length ? LuaValue.FromBoolean(value == 1) : LuaValue.FromText(options[value]));
    }

    private static int ReadNumber(HostCall call, int argument, int present, int least, int most)
    {
        int value = call.Integer(argument, present);
        return value >= least && value <= most
            ? value
            : throw call.ArgumentError(1, $"expected integer between {least} and {most}");
    }

    private static int ReadChoice(HostCall call, int argument, string[] options, int present)
    {
        LuaValue value = call[argument];
        if (value.IsNil)
        {
            return present;
        }

        if (value.Reference is LuaTag)
        {
            return value.IsTrue ? 1 : 0;
        }

        string name = call.Latin1(argument);
        int option = Array.IndexOf(options, name);
        return option >= 0 ? option : throw call.ArgumentError(argument, $"invalid option '{name}'");
    }
}
