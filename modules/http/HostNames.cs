using System.Globalization;
using System.Net;
using System.Net.NetworkInformation;
using System.Text;

namespace Marekvs.Modules.Http;

/// <summary>
/// The names under which a node is reached over HTTP. Whoever owns a name can point it at a node's address, and a page of
/// that name may then read what the node answers, in any browser that reaches it (DNS rebinding). So only names are known
/// that no stranger can own, and those that were listed; an address is always right, for it is no name.
/// </summary>
/// <param name="listed">Names of the settings; <c>*.example.com</c> for all below one, <c>*</c> for any.</param>
/// <param name="own">The names of the machine and the node, asked for when nothing else fits.</param>
internal sealed class HostNames(IReadOnlyList<string> listed, Func<IEnumerable<string>> own)
{
    /// <summary>Zones that are never delegated to anybody: reserved for private use, or kept back because so many use them
    /// privately. Names without a dot are private as well.</summary>
    private static readonly string[] PrivateZones =
        ["localhost", "local", "internal", "svc", "lan", "home", "corp", "home.arpa"];

    private const StringSplitOptions SplitOptions = StringSplitOptions.RemoveEmptyEntries;

    private readonly string[] _listed = [.. listed.Select(InAscii)];

    /// <summary>The full names of this machine, as its resolver completes them.</summary>
    public static IReadOnlyList<string> OfMachine()
    {
        string name = Dns.GetHostName();
        try
        {
            return
            [
                name,
                .. NetworkInterface.GetAllNetworkInterfaces()
                    .SelectMany(card => card.GetIPProperties().DnsSuffix.Split((char[]?)null, SplitOptions))
                    .Distinct()
                    .Select(suffix => $"{name.Split('.')[0]}.{suffix}"),
            ];
        }
        catch (NetworkInformationException)
        {
            return [name];
        }
    }

    /// <summary>Whether a request may name the node so.</summary>
    /// <param name="host">A name or an address without a port; empty when the request names none.</param>
    public bool IsKnown(string host)
    {
        host = host.TrimEnd('.');
        return !host.Contains('.', StringComparison.Ordinal) || IPAddress.TryParse(host, out _) ||
            Array.Exists(PrivateZones, zone => IsBelow(host, zone)) || Array.IndexOf(_listed, "*") >= 0 ||
            IsListed(host) || own().Contains(host, StringComparer.OrdinalIgnoreCase);
    }

    /// <summary>Whether the settings list a name themselves.</summary>
    /// <param name="host">A name.</param>
    public bool IsListed(string host) => Array.Exists(_listed, name =>
        name.Equals(host, StringComparison.OrdinalIgnoreCase) ||
        (name.StartsWith("*.", StringComparison.Ordinal) && IsBelow(host, name[2..])));

    private static bool IsBelow(string host, string zone) =>
        host.Length > zone.Length && host.EndsWith(zone, StringComparison.OrdinalIgnoreCase) &&
        host[^(zone.Length + 1)] == '.';

    /// <summary>Requests spell names beyond ASCII in punycode.</summary>
    private static string InAscii(string name)
    {
        try
        {
            return Ascii.IsValid(name) ? name : new IdnMapping().GetAscii(name);
        }
        catch (ArgumentException)
        {
            return name;
        }
    }
}
