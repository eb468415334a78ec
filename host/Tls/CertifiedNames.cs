using System.Formats.Asn1;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Marekvs.Host.Settings;

namespace Marekvs.Host.Tls;

/// <summary>The names in a certificate that may be those of users (RFC 5280, 4.1.2.6 and 4.2.1.6).</summary>
internal static class CertifiedNames
{
    private const string CommonName = "2.5.4.3";
    private const string AlternativeNames = "2.5.29.17";

    private static readonly Asn1Tag Uri = new(TagClass.ContextSpecific, 6);

    /// <returns>None where they do not decode.</returns>
    public static IReadOnlyList<string> In(X509Certificate2 certificate, CertifiedName kind)
    {
        try
        {
            return kind switch
            {
                CertifiedName.CN => [.. CommonNames(certificate).Take(1)],
                CertifiedName.URI when certificate.Extensions[AlternativeNames] is { } names => [.. Uris(names)],
                _ => [],
            };
        }
        catch (Exception e) when (e is AsnContentException or CryptographicException)
        {
            return [];
        }
    }

    private static IEnumerable<string> CommonNames(X509Certificate2 certificate) =>
        certificate.SubjectName.EnumerateRelativeDistinguishedNames(reversed: false)
            .Where(part => !part.HasMultipleElements && part.GetSingleElementType().Value == CommonName)
            .Select(part => part.GetSingleElementValue())
            .OfType<string>();

    private static IEnumerable<string> Uris(X509Extension extension)
    {
        AsnReader names = new AsnReader(extension.RawData, AsnEncodingRules.DER).ReadSequence();
        while (names.HasData)
        {
            if (names.PeekTag() == Uri)
            {
                yield return names.ReadCharacterString(UniversalTagNumber.IA5String, Uri);
            }
            else
            {
                names.ReadEncodedValue();
            }
        }
    }
}
