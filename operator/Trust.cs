using System.Net.Security;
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
        policy.CustomTrustStore.ImportFromPem(authorities);
        return policy;
    }

    /// <summary>Names are not checked: no certificate has a pod's address.</summary>
    public static SslClientAuthenticationOptions InNodes(string authorities) => new()
    {
        CertificateChainPolicy = Only(authorities),
        RemoteCertificateValidationCallback = (_, _, _, errors) =>
            errors is SslPolicyErrors.None or SslPolicyErrors.RemoteCertificateNameMismatch,
    };
}
