using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using System.Net;

namespace Marekvs.Abstractions.Services;

/// <summary>Where to listen.</summary>
/// <param name="Address">An address, or null for every one of the machine.</param>
/// <param name="Port">0 lets the system choose.</param>
public sealed record ListenAddress(IPAddress? Address, int Port)
{
    /// <summary>Whether only this machine can reach it.</summary>
    public bool IsLoopback => Address is not null && IPAddress.IsLoopback(Address);

    /// <summary>Parses <c>address:port</c>.</summary>
    public static bool TryParse(string text, [MaybeNullWhen(false)] out ListenAddress value)
    {
        value = null;
        int colon = text.LastIndexOf(':');
        if (colon < 1 ||
            !ushort.TryParse(text[(colon + 1)..], NumberStyles.None, CultureInfo.InvariantCulture, out ushort port))
        {
            return false;
        }

        string host = text[..colon];
        IPAddress? address = null;
        if (host == "localhost")
        {
            address = IPAddress.Loopback;
        }
        else if (host != "*" && !IPAddress.TryParse(host.Trim('[', ']'), out address))
        {
            return false;
        }

        value = new ListenAddress(address, port);
        return true;
    }

    /// <summary>The text that <see cref="TryParse"/> accepts.</summary>
    public override string ToString() =>
        Address is null ? $"*:{Port}" : new IPEndPoint(Address, Port).ToString();
}
