using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Marekvs.Host.Tests.Startup;
using Marekvs.Testing;
using Replies = Marekvs.Testing.Resp;

namespace Marekvs.Host.Tests.Tls;

[TestClass]
public sealed class CertificateRulesTests : IDisposable
{
    private const string KeyUsage = "2.5.29.15";
    private const string NetscapeType = "2.16.840.1.113730.1.1";

    private readonly TestAuthority _authority = new();

    public void Dispose() => _authority.Dispose();

    [TestMethod]
    [TestCategory(Tier.Integration)]
    [DataRow(KeyUsage, "03020780", true, DisplayName = "digitalSignature")]
    [DataRow(KeyUsage, "03020520", false, DisplayName = "keyEncipherment")]
    [DataRow(NetscapeType, "030206C0", true, DisplayName = "client and server")]
    [DataRow(NetscapeType, "03020640", false, DisplayName = "server")]
    public async Task ClientCertificate_MustAllowClientAuthentication(string oid, string value, bool isAccepted)
    {
        using var directory = new TemporaryDirectory();
        using var key = RSA.Create(2048);
        var request = new CertificateRequest("CN=client", key, HashAlgorithmName.SHA256, RSASignaturePadding.Pkcs1);
        request.CertificateExtensions.Add(new X509Extension(oid, Convert.FromHexString(value), critical: false));
        using X509Certificate2 certificate = request.CreateSelfSigned(DateTimeOffset.UnixEpoch, DateTimeOffset.UnixEpoch.AddYears(200));
        var files = new IssuedFiles(directory.Combine("client.pem"), directory.Combine("client.key"));
        File.WriteAllText(files.Certificate, certificate.ExportCertificatePem());
        File.WriteAllText(files.Key, key.ExportPkcs8PrivateKeyPem());
        await using TestNode node = await StartAsync(("MAREKVS_TLS_CA_CERT_FILE", files.Certificate));

        Assert.AreEqual(isAccepted, IsServed(node, files));
    }

    [TestMethod]
    public async Task AuthoritiesWithoutRoot_AreRefusedWhereCertificatesAreRequired()
    {
        X509Certificate2Collection chain = [];
        chain.ImportFromPemFile(_authority.Node.Certificate);
        string intermediate = _authority.RootFile + ".intermediate";
        File.WriteAllText(intermediate, chain[1].ExportCertificatePem());
        await using TestNode node = await StartAsync();
        using RedisConnection plain = node.Connect();

        Assert.Contains($"add the certificate of {chain[1].Issuer}", plain.Run($"CONFIG SET tls-ca-cert-file {intermediate}"));
        Assert.IsTrue(IsServed(node, _authority.Node));

        Assert.AreEqual(Replies.Ok, plain.Run($"CONFIG SET tls-auth-clients no tls-ca-cert-file {intermediate}"));
        Assert.IsTrue(IsServed(node, null));
        Assert.Contains("self-signed root", plain.Run("CONFIG SET tls-cluster yes"));
    }

    private Task<TestNode> StartAsync(params (string Name, string Value)[] environment) =>
        TestNode.StartAsync(["strings"], [("MAREKVS_PORT_TLS", "auto"), .. _authority.Variables, .. environment]);

    private bool IsServed(TestNode node, IssuedFiles? own)
    {
        try
        {
            using var client = new RedisConnection(_authority.Connect(node.Server.Ports.Own.Tls, own));
            return client.Run("PING") == Replies.Simple("PONG");
        }
        catch (Exception e) when (e is IOException or AuthenticationException)
        {
            return false;
        }
    }
}
