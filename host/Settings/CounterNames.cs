using Marekvs.Cluster.Coordination;

namespace Marekvs.Host.Settings;

/// <summary>Which counters are routed: all of them, or those whose names begin with one of some words. One of these
/// words is "none": it stands for a prefix like any other, which hardly a counter has.</summary>
internal static class CounterNames
{
    public const string All = "all";

    public static SettingShape<IReadOnlyList<string>> Shape { get; } = new(
        "all, none or a list of names", JsonForm.Text | JsonForm.List, TryParse);

    private static bool TryParse(string text, out IReadOnlyList<string> value)
    {
        bool isList = SettingShapes.Names.TryParse(text, out IReadOnlyList<string>? names);
        value = names is [All] ? RoutingSettings.AllCounters : names ?? [];
        return isList;
    }
}
