using System.Diagnostics.CodeAnalysis;
using System.Globalization;

namespace Marekvs.Host.Settings;

/// <summary>Where another server listens.</summary>
internal sealed record ServerAddress(string Host, int Port)
{
    /// <summary>A setting that names one, or is empty.</summary>
    public static SettingShape<string> Shape { get; } = new(
        "a host and a port such as redis.local:6379", JsonForm.Text,
        (string text, [MaybeNullWhen(false)] out string value) =>
        {
            value = text.Equals("no one", StringComparison.OrdinalIgnoreCase) ? "" : text;
            return value.Length == 0 || Parse(text) is not null;
        });

    /// <summary>Reads a host and a port with a blank or a colon between them; null when it is none.</summary>
    public static ServerAddress? Parse(string text)
    {
        int between = text.AsSpan().LastIndexOfAny(' ', ':');
        string host = text[..Math.Max(0, between)].Trim(' ', '[', ']');
        return Uri.CheckHostName(host) != UriHostNameType.Unknown &&
            ushort.TryParse(text.AsSpan(between + 1), NumberStyles.None, CultureInfo.InvariantCulture, out ushort port)
            ? new ServerAddress(host, port)
            : null;
    }

    public override string ToString() => Host.Contains(':', StringComparison.Ordinal) ? $"[{Host}]:{Port}" : $"{Host}:{Port}";
}
