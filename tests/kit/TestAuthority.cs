using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Marekvs.Testing;

/// <summary>The PEM files of a certificate and its key.</summary>
public sealed record IssuedFiles(string Certificate, string Key);

/// <summary>A certificate authority in a temporary folder. It signs through an intermediate one, as real ones do.</summary>
public sealed class TestAuthority : IDisposable
{
    private static readonly DateTimeOffset From = new(2000, 1, 1, 0, 0, 0, TimeSpan.Zero);
    private static readonly DateTimeOffset Until = From.AddYears(200);

    private readonly TemporaryDirectory _directory = new();
    private readonly X509Certificate2 _root;
    private readonly X509Certificate2 _signer;

    public TestAuthority()
    {
        var signs = new X509BasicConstraintsExtension(certificateAuthority: true, false, 0, critical: true);
        _root = Create($"root {Path.GetFileName(_directory.Path)}", issuer: null, Until, signs);
        _signer = Create($"signer {Path.GetFileName(_directory.Path)}", _root, Until, signs);
        File.WriteAllText(RootFile, _root.ExportCertificatePem());
        Node = Issue("node");
    }

    public string RootFile => _directory.Combine("root.pem");

    /// <summary>What servers use.</summary>
    public IssuedFiles Node { get; }

    /// <summary>What lets a node use it.</summary>
    public (string Name, string Value)[] Variables =>
        [("MAREKVS_TLS_CERT_FILE", Node.Certificate), ("MAREKVS_TLS_KEY_FILE", Node.Key), ("MAREKVS_TLS_CA_CERT_FILE", RootFile)];

    /// <summary>What lets redis-server use it.</summary>
    public string[] Arguments => ["--tls-cert-file", Node.Certificate, "--tls-key-file", Node.Key, "--tls-ca-cert-file", RootFile];

    /// <summary>A certificate for 127.0.0.1 with a common name, and the URI <c>user:</c> and that name.</summary>
    public IssuedFiles Issue(string name, bool hasExpired = false)
    {
        var names = new SubjectAlternativeNameBuilder();
        names.AddIpAddress(IPAddress.Loopback);
        names.AddUri(new Uri($"user:{name}"));
        using X509Certificate2 certificate = Create(name, _signer, hasExpired ? From.AddDays(1) : Until, names.Build());
        using ECDsa key = certificate.GetECDsaPrivateKey()!;
        var files = new IssuedFiles(_directory.Combine($"{name}.chain"), _directory.Combine($"{name}.key"));
        File.WriteAllLines(files.Certificate, [certificate.ExportCertificatePem(), _signer.ExportCertificatePem()]);
        File.WriteAllText(files.Key, key.ExportPkcs8PrivateKeyPem());
        return files;
    }

    /// <summary>For a client that trusts this authority, and may show a certificate.</summary>
    public SslClientAuthenticationOptions ClientOptions(IssuedFiles? own = null)
    {
        SslClientAuthenticationOptions options = new()
        {
            TargetHost = "127.0.0.1",
            AllowTlsResume = false,
            CertificateChainPolicy = new X509ChainPolicy
            {
                TrustMode = X509ChainTrustMode.CustomRootTrust,
                RevocationMode = X509RevocationMode.NoCheck,
                CustomTrustStore = { _root },
            },
        };
        if (own is not null)
        {
            X509Certificate2Collection chain = [];
            chain.ImportFromPemFile(own.Certificate);
            options.ClientCertificateContext = SslStreamCertificateContext.Create(
                X509Certificate2.CreateFromPemFile(own.Certificate, own.Key), chain, offline: true);
        }

        return options;
    }

    /// <summary>Connects as such a client.</summary>
    public SslStream Connect(int port, IssuedFiles? own = null, SslProtocols protocols = SslProtocols.None)
    {
        SslClientAuthenticationOptions options = ClientOptions(own);
        options.EnabledSslProtocols = protocols;
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { ReceiveTimeout = (int)Eventually.Patience.TotalMilliseconds };
        socket.Connect(IPAddress.Loopback, port);
        var stream = new SslStream(new NetworkStream(socket, ownsSocket: true));
        stream.AuthenticateAsClient(options);
        return stream;
    }

    public void Dispose()
    {
        _root.Dispose();
        _signer.Dispose();
        _directory.Dispose();
    }

    private static X509Certificate2 Create(string name, X509Certificate2? issuer, DateTimeOffset until, X509Extension extension)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest($"CN={name}", key, HashAlgorithmName.SHA256) { CertificateExtensions = { extension } };
        if (issuer is null)
        {
            return request.CreateSelfSigned(From, until);
        }

        using X509Certificate2 signed = request.Create(issuer, From, until, [1, .. RandomNumberGenerator.GetBytes(8)]);
        return signed.CopyWithPrivateKey(key);
    }
}
