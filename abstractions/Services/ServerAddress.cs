using System.Globalization;

namespace Marekvs.Abstractions.Services;

/// <summary>Where another server listens.</summary>
public sealed record ServerAddress(string Host, int Port)
{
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

    /// <summary>The address as <c>host:port</c>.</summary>
    public override string ToString() => Host.Contains(':', StringComparison.Ordinal) ? $"[{Host}]:{Port}" : $"{Host}:{Port}";
}
