using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Marekvs.Operator;

/// <summary>Whose certificates count, given the authorities of a Secret in PEM.</summary>
internal static class Trust
{
    public static X509ChainPolicy Only(string authorities)
    {
        var policy = new X509ChainPolicy
        {
            TrustMode = X509ChainTrustMode.CustomRootTrust,
            RevocationMode = X509RevocationMode.NoCheck,
            DisableCertificateDownloads = true,
        };
        policy.CustomTrustStore.AddRange(Parse(authorities));
        return policy;
    }

    /// <summary>Names are not checked: no certificate has a pod's address.</summary>
    public static SslClientAuthenticationOptions InNodes(string authorities) => new()
    {
        CertificateChainPolicy = Only(authorities),
        RemoteCertificateValidationCallback = (_, _, _, errors) =>
            errors is SslPolicyErrors.None or SslPolicyErrors.RemoteCertificateNameMismatch,
    };

    /// <summary>.NET accepts a chain only if it ends at a self-signed certificate, so an intermediate CA alone verifies nothing.</summary>
    public static bool HasRoot(string authorities) => Parse(authorities).Any(certificate => certificate.Subject == certificate.Issuer);

    /// <summary>Damaged PEM yields no certificates.</summary>
    private static X509Certificate2Collection Parse(string pem)
    {
        try
        {
            X509Certificate2Collection certificates = [];
            certificates.ImportFromPem(pem);
            return certificates;
        }
        catch (CryptographicException)
        {
            return [];
        }
    }
}
