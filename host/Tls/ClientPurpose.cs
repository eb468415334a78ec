using System.Formats.Asn1;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;

namespace Marekvs.Host.Tls;

/// <summary>The restrictions on client certificates that OpenSSL, and so Redis, enforces. .NET checks only the extended key
/// usage.</summary>
internal static class ClientPurpose
{
    private const string NetscapeTypeOid = "2.16.840.1.113730.1.1";
    private const byte NetscapeClientBit = 0x80;
    private const X509KeyUsageFlags ClientUsages = X509KeyUsageFlags.DigitalSignature | X509KeyUsageFlags.KeyAgreement;

    /// <exception cref="AuthenticationException">The certificate was issued for another purpose.</exception>
    public static void Check(X509Certificate2 certificate)
    {
        if (certificate.Extensions.OfType<X509KeyUsageExtension>().Any(usage => (usage.KeyUsages & ClientUsages) == 0))
        {
            throw new AuthenticationException("the keyUsage of its certificate has neither digitalSignature nor keyAgreement");
        }

        if (certificate.Extensions[NetscapeTypeOid] is { } type && !IncludesClient(type.RawData))
        {
            throw new AuthenticationException("the nsCertType of its certificate does not include client");
        }
    }

    private static bool IncludesClient(byte[] netscapeType)
    {
        try
        {
            return AsnDecoder.ReadBitString(netscapeType, AsnEncodingRules.BER, out _, out _) is [var bits, ..] &&
                (bits & NetscapeClientBit) != 0;
        }
        catch (AsnContentException)
        {
            return false;
        }
    }
}
