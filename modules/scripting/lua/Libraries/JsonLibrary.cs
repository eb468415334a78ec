using System.Runtime.CompilerServices;

namespace Marekvs.Lua.Libraries;

/// <summary>JSON, under the name <c>cjson</c>.</summary>
internal static class JsonLibrary
{
    private static readonly string[] Switch = ["off", "on"];
    private static readonly string[] InvalidNumbers = ["off", "on", "null"];

    public static void Open(LuaState state) => state.Globals.Set("cjson", new LuaValue(Make(state.Json)));

    private static LuaTable Make(StrongBox<JsonSettings> settings)
    {
        LuaTable library = LuaState.MakeLibrary(
            ("new", static call => call.Return(new LuaValue(Make(new(JsonSettings.Default))))),
            ("encode", call => Encode(call, settings.Value!)),
            ("decode", call => Decode(call, settings.Value!)),
            ("encode_sparse_array", call => ConfigureSparse(call, ref settings.Value!)),
            ("encode_max_depth", call => Configure(call, ref settings.Value!, JsonSetting.WriteDepthMax, int.MaxValue)),
            ("decode_max_depth", call => Configure(call, ref settings.Value!, JsonSetting.ReadDepthMax, int.MaxValue)),
            ("encode_number_precision", call => Configure(call, ref settings.Value!, JsonSetting.Precision, 14)),
            ("encode_keep_buffer", call => Choose(call, ref settings.Value!, JsonSetting.KeepsBuffer, Switch)),
            ("encode_invalid_numbers", call =>
                Choose(call, ref settings.Value!, JsonSetting.InvalidNumbers, InvalidNumbers)),
            ("decode_array_with_array_mt", call => Choose(call, ref settings.Value!, JsonSetting.MarksLists, Switch)),
            ("decode_invalid_numbers", call =>
                Choose(call, ref settings.Value!, JsonSetting.ReadsInvalidNumbers, Switch)));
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

    private static int ConfigureSparse(HostCall call, ref JsonSettings settings)
    {
        Bound(call, 3);
        int converts = ReadChoice(call, 1, Switch, settings[JsonSetting.ConvertsSparseLists]);
        settings = settings.With(JsonSetting.ConvertsSparseLists, converts);
        int ratio = ReadNumber(call, 2, settings[JsonSetting.SparseRatio], 0, int.MaxValue);
        settings = settings.With(JsonSetting.SparseRatio, ratio);
        int length = ReadNumber(call, 3, settings[JsonSetting.SparseLengthMin], 0, int.MaxValue);
        settings = settings.With(JsonSetting.SparseLengthMin, length);
        call.SetResult(0, LuaValue.FromBoolean(converts == 1));
        call.SetResult(1, new LuaValue((double)ratio));
        call.SetResult(2, new LuaValue((double)length));
        return 3;
    }

    private static int Configure(HostCall call, ref JsonSettings settings, JsonSetting setting, int most)
    {
        Bound(call, 1);
        int value = ReadNumber(call, 1, settings[setting], 1, most);
        settings = settings.With(setting, value);
        return call.Return((double)value);
    }

    private static int Choose(HostCall call, ref JsonSettings settings, JsonSetting setting, string[] options)
    {
        Bound(call, 1);
        int value = ReadChoice(call, 1, options, settings[setting]);
        settings = settings.With(setting, value);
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
