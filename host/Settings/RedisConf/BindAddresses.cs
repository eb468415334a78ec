using System.Net;
using System.Net.Sockets;

namespace Marekvs.Host.Settings.RedisConf;

/// <summary>The words of <c>bind</c>: addresses, names, <c>*</c> for all of IPv4 and <c>::*</c> for all of IPv6. One with a
/// dash before it is left out where the machine does not have it.</summary>
internal static class BindAddresses
{
    /// <returns>Null, or what is wrong.</returns>
    public static string? Read(string text, out List<IPAddress> addresses)
    {
        addresses = [];
        foreach (string word in text.Split(' ', StringSplitOptions.RemoveEmptyEntries))
        {
            try
            {
                addresses.Add(word.StartsWith('-') ? Tried(Resolve(word[1..])) : Resolve(word));
            }
            catch (Exception e) when (e is SocketException or ArgumentException)
            {
                if (!word.StartsWith('-'))
                {
                    return $"names \"{word}\", which is not an address: {e.Message}";
                }
            }
        }

        return null;
    }

    private static IPAddress Resolve(string host) => host switch
    {
        "*" => IPAddress.Any,
        "::*" => IPAddress.IPv6Any,
        _ when IPAddress.TryParse(host, out IPAddress? address) => address,
        _ => Dns.GetHostAddresses(host, AddressFamily.InterNetwork).FirstOrDefault() ??
            throw new SocketException((int)SocketError.HostNotFound),
    };

    private static IPAddress Tried(IPAddress address)
    {
        using var socket = new Socket(address.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
        socket.Bind(new IPEndPoint(address, 0));
        return address;
    }
}
