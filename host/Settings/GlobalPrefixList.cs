using Marekvs.Cluster.Coordination;

namespace Marekvs.Host.Settings;

/// <summary>The shape of <c>routing.global</c>.</summary>
internal static class GlobalPrefixList
{
    public static SettingShape<IReadOnlyList<string>> Shape { get; } = new(GlobalPrefixes.Syntax, JsonForm.List, TryParse);

    private static bool TryParse(string text, out IReadOnlyList<string> value)
    {
        bool isValid = GlobalPrefixes.TryParse(text, out GlobalPrefixes? prefixes);
        value = prefixes?.Text.Split(',', StringSplitOptions.RemoveEmptyEntries) ?? [];
        return isValid;
    }
}
