namespace Marekvs.Lua.Libraries;

/// <summary>How JSON is written and read. A script that changes something makes new settings, and the host decides which
/// later scripts find them.</summary>
public sealed class JsonSettings
{
    /// <summary>The field of a metatable which says that its table is a list, whatever it holds.</summary>
    internal static readonly LuaValue ListMark = LuaValue.FromText("__is_cjson_array");

    private readonly int[] _values;

    private JsonSettings(int[] values) => _values = values;

    /// <summary>What holds until a script changes it.</summary>
    public static JsonSettings Default { get; } = new JsonSettings(new int[Enum.GetValues<JsonSetting>().Length])
        .With(JsonSetting.SparseRatio, 2)
        .With(JsonSetting.SparseLengthMin, 10)
        .With(JsonSetting.WriteDepthMax, 1000)
        .With(JsonSetting.ReadDepthMax, 1000)
        .With(JsonSetting.Precision, 14)
        .With(JsonSetting.ReadsInvalidNumbers, 1)
        .With(JsonSetting.KeepsBuffer, 1);

    internal int this[JsonSetting setting] => _values[(int)setting];

    /// <summary>These settings with the changes that were made to others.</summary>
    /// <param name="before">The others before the changes.</param>
    /// <param name="after">The others after them.</param>
    public JsonSettings Follow(JsonSettings before, JsonSettings after)
    {
        ArgumentNullException.ThrowIfNull(before);
        ArgumentNullException.ThrowIfNull(after);
        return new([.. _values.Select((own, i) => before._values[i] == after._values[i] ? own : after._values[i])]);
    }

    internal bool IsOn(JsonSetting setting) => this[setting] != 0;

    internal JsonSettings With(JsonSetting setting, int value)
    {
        if (this[setting] == value)
        {
            return this;
        }

        int[] values = [.. _values];
        values[(int)setting] = value;
        return new(values);
    }
}
