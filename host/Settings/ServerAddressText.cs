using System.Diagnostics.CodeAnalysis;
using Marekvs.Abstractions.Services;

namespace Marekvs.Host.Settings;

/// <summary>The address of another server as a setting.</summary>
internal static class ServerAddressText
{
    /// <summary>A setting that names one, or is empty.</summary>
    public static SettingShape<string> Shape { get; } = new(
        "a host and a port such as redis.local:6379", JsonForm.Text,
        (string text, [MaybeNullWhen(false)] out string value) =>
        {
            value = text.Equals("no one", StringComparison.OrdinalIgnoreCase) ? "" : text;
            return value.Length == 0 || ServerAddress.Parse(text) is not null;
        });
}
