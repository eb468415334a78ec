using Marekvs.Host.Tests.Cluster;
using Marekvs.Host.Tests.Startup;
using Marekvs.Testing;
using Replies = Marekvs.Testing.Resp;

namespace Marekvs.Host.Tests.Tls;

[TestClass]
public sealed class ClusterTlsTests
{
    [TestMethod]
    [TestCategory(Tier.Integration)]
    public async Task Cluster_GoesOverOneNodeAfterTheOther()
    {
        using var authority = new TestAuthority();
        (string, string)[] settings = [.. authority.Variables, ("MAREKVS_PORT_TLS", "auto")];
        await using TestNode first = await GossipNode.ServeAsync(1, [.. settings, ("MAREKVS_TLS_CLUSTER", "optional")]);
        await using TestNode second = await GossipNode.ServeAsync(2, [.. settings, GossipNode.SeedOf(first)]);
        using RedisConnection one = first.Connect(), other = second.Connect();
        int step = 0;
        foreach ((RedisConnection at, string demand) in new[] { (other, "no"), (other, "optional"), (one, "yes"), (other, "yes") })
        {
            Assert.AreEqual(Replies.Ok, at.Run($"CONFIG SET tls-cluster {demand}"));
            await Eventually.HoldsAsync(
                $"connected in step {++step}", () => first.Server.Cluster.Links.Count(link => link.IsEncrypted == (demand != "no")) == 2);
            await Eventually.HoldsAsync("it is written", () => one.Run($"SET k {step}") == Replies.Ok);
            await Eventually.HoldsAsync("it arrives", () => other.Run("GET k") == Replies.Bulk($"{step}"));
        }

        using var client = new RedisConnection(authority.Connect(first.Server.Ports.Own.Tls, authority.Node));
        await Eventually.HoldsAsync(
            "clients are sent to ports of their kind",
            () => client.Run("CLUSTER NODES").Contains($":{second.Server.Ports.Own.Tls}@", StringComparison.Ordinal) &&
                one.Run("CLUSTER NODES").Contains($":{second.Server.RespEndPoint!.Port}@", StringComparison.Ordinal));
    }

    [TestMethod]
    [TestCategory(Tier.Integration)]
    [DataRow("no")]
    [DataRow("optional")]
    public async Task Node_WithoutATrustedCertificate_IsKeptOut(string demand)
    {
        using TestAuthority authority = new(), strangers = new();
        await using TestNode member = await GossipNode.ServeAsync(2, [.. authority.Variables, ("MAREKVS_TLS_CLUSTER", "yes")]);
        await using TestNode stranger = await GossipNode.StartAsync(1, [
            .. strangers.Variables, ("MAREKVS_TLS_CA_CERT_FILE", authority.RootFile), ("MAREKVS_TLS_CLUSTER", demand),
            GossipNode.SeedOf(member)]);

        await Eventually.HoldsAsync(
            "it is refused again and again",
            () => member.Server.Cluster.ReadFigures().Single(figure => figure.Name == "mesh_refused_total").Value >= 16);
        Assert.IsEmpty(member.Server.Cluster.Links);

        using RedisConnection client = stranger.Connect();
        Assert.AreEqual(Replies.Ok, client.Run(
            $"CONFIG SET tls-cluster yes tls-cert-file {authority.Node.Certificate} tls-key-file {authority.Node.Key}"));
        await Eventually.HoldsAsync("it is let in with one", () => member.Server.Cluster.Links.Count == 2);
    }
}
