using Marekvs.Host.Settings;
using Marekvs.Host.Tests.Startup;
using Marekvs.Testing;

namespace Marekvs.Host.Tests.Cluster;

/// <summary>These nodes are only configured, and open no port.</summary>
[TestClass]
public sealed class ExposedPortsTests
{
    private const string Remedy = "set the same MAREKVS_CLUSTER_SECRET on all nodes";

    private static readonly (string, string) Exposed = ("MAREKVS_MESH_ADDR", "*:7373");

    [TestMethod]
    [DataRow("MAREKVS_GOSSIP_ADDR", "*:7946")]
    [DataRow("MAREKVS_MESH_ADDR", "0.0.0.0:7373")]
    [DataRow("MAREKVS_MESH_ADDR", "[2001:db8::1]:7373")]
    public async Task PortBeyondLoopback_WithoutASecret_IsAConfigurationError(string variable, string address)
    {
        await using TestNode node = Draw((variable, address), ("MAREKVS_REQUIREPASS", "hush"), ("MAREKVS_PROTECTED_MODE", "false"));

        Assert.Contains(Remedy, node.Mistakes.Single());
    }

    [TestMethod]
    [DataRow("MAREKVS_CLUSTER_SECRET", "hush", true)]
    [DataRow("MAREKVS_CLUSTER_SECRET_FILE", "secret", true)]
    [DataRow("MAREKVS_CLUSTER_ALLOW_UNAUTHENTICATED", "true", true)]
    [DataRow("MAREKVS_TLS_CLUSTER", "yes", true)]
    [DataRow("MAREKVS_TLS_CLUSTER", "optional", false)]
    [DataRow("MAREKVS_CLUSTER_SECRET", "", false)]
    public async Task PortBeyondLoopback_NeedsASecretRequiredTlsOrTheWaiver(string variable, string value, bool isAccepted)
    {
        using var authority = new TestAuthority();
        await using TestNode node = Draw([Exposed, .. authority.Variables, (variable, value)]);

        Assert.HasCount(isAccepted ? 0 : 1, node.Mistakes);
    }

    [TestMethod]
    public async Task Tls_ThatAloneProtectsThePorts_CannotBeTurnedOff()
    {
        using var authority = new TestAuthority();
        await using TestNode node = Draw([Exposed, .. authority.Variables, ("MAREKVS_TLS_CLUSTER", "yes")]);

        node.Blueprint.Tls.Wanted = node.Blueprint.Tls.Options with { BetweenNodes = Demand.Optional };

        Assert.Contains(Remedy, node.Blueprint.Tls.Apply()!);
        Assert.IsTrue(node.Blueprint.Tls.ForPeers()!.IsRequired);
    }

    private static TestNode Draw(params (string, string)[] environment) => TestNode.Draw(["strings"], [("MAREKVS_CLUSTER", "gossip"), .. environment]);
}
