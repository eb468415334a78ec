using System.Globalization;

namespace Marekvs.Host.Settings;

/// <summary>Parses <c>maxmemory-clients</c>: a size, or a percentage of <c>maxmemory</c>.</summary>
internal static class ClientMemoryText
{
    public static SettingShape<MemorySize> Shape { get; } = new(
        "a size such as 64mb, or a percentage such as 10%", JsonForm.Text | JsonForm.Number,
        (string text, out MemorySize size) => TryParse(text, out size) is null);

    /// <returns>Null, or the error that Redis gives.</returns>
    public static string? TryParse(string text, out MemorySize size)
    {
        if (text.EndsWith('%') && long.TryParse(text[..^1], NumberStyles.None, CultureInfo.InvariantCulture, out long percent))
        {
            size = new MemorySize(percent, IsPercent: percent > 0);
            return percent <= 100 ? null : "percentage argument must be less or equal to 100";
        }

        return MemorySize.TryParse(text, out size) && text.Length > 0 ? null : "argument must be a memory or percent value";
    }
}
