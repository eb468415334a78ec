using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Marekvs.Host.Settings;

namespace Marekvs.Host.Tls;

/// <summary>Who this node is and whom it trusts, as options for handshakes. Never changes, and asks no network for
/// certificates.</summary>
internal sealed class TlsCredentials
{
    private readonly TlsOptions _options;
    private readonly SslProtocols _protocols;
    private readonly X509Certificate2Collection _authorities;
    private readonly SslStreamCertificateContext? _server;
    private readonly SslStreamCertificateContext? _client;

    /// <exception cref="TlsException">The files are not what they should be.</exception>
    public TlsCredentials(TlsOptions options, TlsFiles files)
    {
        _options = options;
        _protocols = options.ReadProtocols();
        if (_protocols == default)
        {
            throw new TlsException($"the protocols are TLSv1.2 and TLSv1.3, not \"{options.Protocols}\"");
        }

        string place = $"{options.AuthoritiesFile} {options.AuthoritiesDirectory}".Trim();
        _authorities = place.Length == 0 ? [] : CertificatesIn(files.Authorities, place);
        _server = Identity(options.Server, files.ServerCertificate, files.ServerKey);
        _client = Identity(options.Client, files.ClientCertificate, files.ClientKey) ?? _server;
    }

    /// <summary>What clients are shown; null for a node that only calls others.</summary>
    public X509Certificate2? Certificate => _server?.TargetCertificate;

    public bool HasAuthorities => _authorities.Count > 0;

    /// <summary>Whether an authority is self-signed. Only chains that end in such a one are trusted.</summary>
    public bool HasRoot => _authorities.Any(authority => authority.Subject == authority.Issuer);

    /// <summary>The issuer of an intermediate authority, if it is not among the authorities itself.</summary>
    public string? MissingIssuer =>
        _authorities.Select(authority => authority.Issuer).Except(_authorities.Select(authority => authority.Subject)).FirstOrDefault();

    /// <summary>For the end that was connected to.</summary>
    /// <param name="certificate">Whether the other end has to show one. One that is shown has to be right.</param>
    public SslServerAuthenticationOptions Answering(Demand certificate) => new()
    {
        ServerCertificateContext = _server,
        EnabledSslProtocols = _protocols,
        ClientCertificateRequired = certificate != Demand.No,
        CertificateChainPolicy = Trust(),
        RemoteCertificateValidationCallback = certificate == Demand.Optional
            ? static (_, _, _, errors) => errors is SslPolicyErrors.None or SslPolicyErrors.RemoteCertificateNotAvailable
            : null,

        // A resumed session has lost the certificates between the client's and the authority's.
        AllowTlsResume = _options.ResumesSessions && certificate == Demand.No,
    };

    /// <summary>For the end that connects. As in Redis, a certificate of the configured authorities will do whatever name
    /// it has; those that the system trusts sign for everybody, so with them the name always counts.</summary>
    public SslClientAuthenticationOptions Calling(string host) => new()
    {
        TargetHost = host,
        ClientCertificateContext = _client,
        EnabledSslProtocols = _protocols,
        CertificateChainPolicy = Trust(),
        RemoteCertificateValidationCallback = HasAuthorities && !_options.ChecksNames ? AcceptAnyName : null,
        AllowRenegotiation = false,
        AllowTlsResume = false,
    };

    private static bool AcceptAnyName(object sender, X509Certificate? certificate, X509Chain? chain, SslPolicyErrors errors) =>
        errors is SslPolicyErrors.None or SslPolicyErrors.RemoteCertificateNameMismatch
            ? true
            : throw new AuthenticationException(
                $"its certificate is not trusted: {string.Join(", ", chain?.ChainStatus.Select(s => s.Status) ?? [])}");

    private static X509Certificate2Collection CertificatesIn(string text, string place)
    {
        X509Certificate2Collection certificates = [];
        try
        {
            certificates.ImportFromPem(text);
        }
        catch (CryptographicException e)
        {
            throw new TlsException($"a certificate in {place} is damaged: {e.Message}", e);
        }

        return certificates.Count > 0 ? certificates : throw new TlsException($"there is no PEM certificate in {place}");
    }

    private SslStreamCertificateContext? Identity(KeyPair files, string certificate, string key)
    {
        if (files.Certificate.Length == 0)
        {
            return null;
        }

        X509Certificate2Collection chain = CertificatesIn(certificate, files.Certificate);
        chain.AddRange(_authorities);
        (string keyFile, key) = files.Key.Length > 0 ? (files.Key, key) : (files.Certificate, certificate);
        bool isEncrypted = key.Contains("BEGIN ENCRYPTED PRIVATE KEY", StringComparison.Ordinal);
        try
        {
            X509Certificate2 own = isEncrypted
                ? X509Certificate2.CreateFromEncryptedPem(certificate, key, files.Password)
                : X509Certificate2.CreateFromPem(certificate, key);

            // Windows does not sign with a key that is only in memory.
            own = OperatingSystem.IsWindows() ? X509CertificateLoader.LoadPkcs12(own.Export(X509ContentType.Pkcs12), null) : own;
            return SslStreamCertificateContext.Create(own, chain, offline: true);
        }
        catch (Exception e) when (e is CryptographicException or ArgumentException or NotSupportedException)
        {
            throw new TlsException(
                key.Contains("DEK-Info:", StringComparison.Ordinal)
                    ? $"{keyFile} is encrypted in OpenSSL's old way; convert it with: openssl pkcs8 -topk8"
                    : $"{keyFile} has no RSA or ECDSA key that belongs to {files.Certificate}" +
                        (isEncrypted ? ", or its password is wrong" : ""),
                e);
        }
    }

    private X509ChainPolicy Trust()
    {
        X509ChainPolicy policy = new()
        {
            TrustMode = HasAuthorities ? X509ChainTrustMode.CustomRootTrust : X509ChainTrustMode.System,
            RevocationMode = X509RevocationMode.NoCheck,
            DisableCertificateDownloads = true,
        };
        policy.CustomTrustStore.AddRange(_authorities);
        return policy;
    }
}
