using System.Net;
using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Text;
using Marekvs.Host.Tests.Startup;
using Marekvs.Testing;
using Marekvs.Testing.Processes;
using Replies = Marekvs.Testing.Resp;

namespace Marekvs.Host.Tests.Tls;

[TestClass]
[TestCategory(Tier.Integration)]
public sealed class ClientTlsTests : IDisposable
{
    private readonly TestAuthority _authority = new();

    public void Dispose() => _authority.Dispose();

    [TestMethod]
    public async Task Connection_CarriesPipelinesLargeValuesAndPushes_AndEndsInOrder()
    {
        await using TestNode node = await StartAsync();
        using RedisConnection client = Connect(node), listener = Connect(node), victim = Connect(node);
        string large = string.Concat(Enumerable.Range(0, 300_000));
        for (int i = 0; i < 5; i++)
        {
            client.Send(["ECHO", large + i]);
        }

        for (int i = 0; i < 5; i++)
        {
            Assert.AreEqual(Replies.Bulk(large + i), client.ReadReply());
        }

        listener.Run("SUBSCRIBE news");
        client.Run("PUBLISH news hello");
        Assert.AreEqual(Replies.Bulks("message", "news", "hello"), listener.ReadReply());

        client.Run($"CLIENT KILL ID {victim.Run("CLIENT ID")[1..^2]}");
        Assert.Throws<IOException>(victim.ReadReply);
        Assert.AreEqual(Replies.Ok, client.Run("QUIT"));
        Assert.ThrowsExactly<EndOfStreamException>(client.ReadReply);
        listener.Dispose();
        await Eventually.HoldsAsync("all have left", () => node.Server.Clients.Count == 0);
    }

    /// <summary>A wake runs on a thread of the pool, where a failure ends the process.</summary>
    [TestMethod]
    public async Task Session_ThatHasEnded_CanStillBeWoken()
    {
        await using TestNode node = await StartAsync();
        using RedisConnection client = Connect(node);
        client.Run("PING");
        var session = node.Server.Clients.Sessions.Single();
        await node.StopAsync();

        ((IThreadPoolWorkItem)session).Execute();
        session.Kill();
        ((IThreadPoolWorkItem)session).Execute();
    }

    [TestMethod]
    public async Task Clients_AreLetInByCertificateAndVersion()
    {
        using var strangers = new TestAuthority();
        await using TestNode node = await StartAsync();
        using RedisConnection plain = node.Connect();
        IssuedFiles?[] shown = [_authority.Issue("good"), null, _authority.Issue("old", hasExpired: true), strangers.Node];
        foreach ((string demand, string served) in new[] { ("yes", "+---"), ("optional", "++--"), ("no", "++++") })
        {
            Assert.AreEqual(Replies.Ok, plain.Run($"CONFIG SET tls-auth-clients {demand}"));
            foreach (SslProtocols version in new[] { SslProtocols.Tls12, SslProtocols.Tls13 })
            {
                Assert.AreEqual(served, string.Concat(shown.Select(own => IsServed(node, own, version) ? '+' : '-')), $"{demand} {version}");
            }
        }

        plain.Run("CONFIG SET tls-protocols TLSv1.3");
        Assert.IsFalse(IsServed(node, null, SslProtocols.Tls12));
        Assert.IsTrue(IsServed(node, null, SslProtocols.Tls13));

        using RespClient mistaken = RespClient.Connect(new IPEndPoint(IPAddress.Loopback, node.Server.Ports.Own.Tls));
        mistaken.Send("PING");
        Assert.DoesNotContain("PONG", mistaken.ReadToEnd());
    }

    [TestMethod]
    public async Task Certificate_NamesTheUser_IfThatIsEnabled()
    {
        await using TestNode node = await StartAsync(
            ("MAREKVS_REQUIREPASS", "secret"), ("MAREKVS_USERS", "alice on +@all\nuser:alice on +@all\nbob off +@all"));
        using RedisConnection plain = node.Connect();
        plain.Run("AUTH secret");
        string who(string field, string name)
        {
            plain.Run($"CONFIG SET tls-auth-clients-user {field}");
            using var client = new RedisConnection(_authority.Connect(node.Server.Ports.Own.Tls, _authority.Issue(name)));
            return client.Run("ACL WHOAMI");
        }

        Assert.StartsWith("-NOAUTH", who("off", "alice"));
        Assert.AreEqual(Replies.Bulk("alice"), who("cn", "alice"));
        Assert.AreEqual(Replies.Bulk("user:alice"), who("URI", "alice"));
        Assert.StartsWith("-NOAUTH", who("CN", "bob"));
        Assert.StartsWith("-NOAUTH", who("CN", "nobody"));
        Assert.Contains("acl_access_denied_tls_cert:2", plain.Run("INFO stats"));
    }

    [TestMethod]
    public async Task Files_AreTakenOnceTheyFitTogether_AndConnectionsStay()
    {
        await using TestNode node = await StartAsync(("MAREKVS_TLS_AUTO_RELOAD_INTERVAL", "1"));
        using RedisConnection client = Connect(node);
        (IssuedFiles second, IssuedFiles third) = (_authority.Issue("second"), _authority.Issue("third"));

        Replace(_authority.Node.Certificate, second.Certificate);
        node.Server.Tls.Reload();
        Assert.AreEqual("CN=node", Shown(node));
        Replace(_authority.Node.Key, second.Key);
        await Eventually.HoldsAsync("the files are read again", () => Shown(node) == "CN=second");

        Assert.Contains("has no RSA or ECDSA key", client.Run($"CONFIG SET timeout 500 tls-cert-file {third.Certificate}"));
        Assert.AreEqual(
            Replies.Bulks("timeout", "0", "tls-cert-file", _authority.Node.Certificate), client.Run("CONFIG GET timeout tls-cert-file"));
        Assert.AreEqual(Replies.Ok, client.Run($"CONFIG SET tls-cert-file {third.Certificate} tls-key-file {third.Key}"));
        Assert.AreEqual("CN=third", Shown(node));
    }

    [TestMethod]
    public async Task Files_AsPeopleSaveThem_ReadTheSame()
    {
        using var key = ECDsa.Create();
        key.ImportFromPem(File.ReadAllText(_authority.Node.Key));
        string locked = key.ExportEncryptedPkcs8PrivateKeyPem("größe", new(PbeEncryptionAlgorithm.Aes128Cbc, HashAlgorithmName.SHA256, 1));
        File.WriteAllText(_authority.Node.Key, locked.ReplaceLineEndings("\r\n"), Encoding.Unicode);
        string chain = File.ReadAllText(_authority.Node.Certificate).Replace("-----BEGIN", "\uFEFF-----BEGIN", StringComparison.Ordinal);
        File.WriteAllText(_authority.Node.Certificate, chain.ReplaceLineEndings("\t\r\n"));

        await using TestNode node = await StartAsync(
            ("MAREKVS_TLS_KEY_FILE_PASS", "größe"), ("MAREKVS_TLS_CA_CERT_FILE", ""),
            ("MAREKVS_TLS_CA_CERT_DIR", Path.GetDirectoryName(_authority.RootFile)!));
        using RedisConnection client = Connect(node);

        Assert.Contains("its password is wrong", client.Run("CONFIG SET tls-key-file-pass other"));
        Assert.Contains("no PEM certificate in", client.Run($"CONFIG SET tls-cert-file {_authority.Node.Key}"));
        Assert.Contains("there is no certificate", client.Run("CONFIG SET tls-cert-file \"\""));
        Assert.Contains("absent.pem", client.Run("CONFIG SET tls-cert-file absent.pem"));
        Assert.Contains("of clients cannot be checked", client.Run("CONFIG SET tls-ca-cert-dir \"\""));
        Assert.Contains("TLSv1.2 and TLSv1.3", client.Run("CONFIG SET tls-protocols TLSv1.1"));
    }

    [TestMethod]
    public async Task Https_AsksForNoCertificate()
    {
        await using TestNode node = await StartAsync(("MAREKVS_TLS_HTTP", "true"), ("MAREKVS_PLAIN", "false"));
        using var http = new HttpClient(new SocketsHttpHandler { SslOptions = _authority.ClientOptions(), UseProxy = false });

        Assert.Contains("serving", await http.GetStringAsync(new Uri($"https://{node.Server.HttpEndPoint}/status")));
        Assert.IsNull(node.Server.RespEndPoint);
    }

    [TestMethod]
    public async Task Migrate_ToRedis_GoesOnlyToWhomTheNodeTrusts()
    {
        using var ports = new ReservedPorts();
        using var strangers = new TestAuthority();
        using var redis = new RedisServer();
        int port = ListenWithTls(redis, ports);
        await using TestNode node = await StartAsync(("MAREKVS_TLS_REPLICATION", "true"), ("MAREKVS_TLS_CHECK_NAMES", "true"));
        using RedisConnection client = node.Connect();
        client.Run("MSET a 1 b 2");

        Assert.AreEqual(Replies.Ok, client.Run($"MIGRATE 127.0.0.1 {port} a 0 60000"));
        Assert.StartsWith("-IOERR", client.Run($"MIGRATE localhost {port} b 0 60000"));
        client.Run($"CONFIG SET tls-ca-cert-file {strangers.RootFile}");
        Assert.StartsWith("-IOERR", client.Run($"MIGRATE 127.0.0.1 {port} b 0 60000"));
        Assert.AreEqual(Replies.Bulks("1", null), redis.Run("MGET a b"));
    }

    /// <summary>By name, for the node may have the file open at this moment.</summary>
    private static void Replace(string file, string by) => File.Move(by, file, overwrite: true);

    private int ListenWithTls(RedisServer redis, ReservedPorts ports)
    {
        int port = ports.Next();
        Assert.AreEqual(Replies.Ok, redis.Connection.RunArguments(
            ["CONFIG", "SET", .. _authority.Arguments.Select(word => word.TrimStart('-')), "tls-port", $"{port}"]));
        return port;
    }

    private Task<TestNode> StartAsync(params (string Name, string Value)[] environment) =>
        TestNode.StartAsync(["keys", "strings", "pubsub"], [("MAREKVS_PORT_TLS", "auto"), .. _authority.Variables, .. environment]);

    private RedisConnection Connect(TestNode node) => new(_authority.Connect(node.Server.Ports.Own.Tls, _authority.Issue("client")));

    private string Shown(TestNode node)
    {
        using SslStream stream = _authority.Connect(node.Server.Ports.Own.Tls, _authority.Issue("client"));
        return stream.RemoteCertificate!.Subject;
    }

    private bool IsServed(TestNode node, IssuedFiles? own, SslProtocols version)
    {
        try
        {
            using var client = new RedisConnection(_authority.Connect(node.Server.Ports.Own.Tls, own, version));
            return client.Run("PING") == Replies.Simple("PONG");
        }
        catch (Exception e) when (e is IOException or AuthenticationException)
        {
            return false;
        }
    }
}
