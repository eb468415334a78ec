using Marekvs.Abstractions;
using Marekvs.Abstractions.Cluster;
using Marekvs.Cluster.Gossip.Transport;
using Marekvs.Testing;
using Microsoft.Extensions.Logging.Abstractions;

namespace Marekvs.Cluster.Tests.Transport;

[TestClass]
public sealed class ClusterSecretsTests
{
    [TestMethod]
    [DataRow("", "new", null, "needs MAREKVS_CLUSTER_SECRET")]
    [DataRow("old", "", "new", "excludes")]
    [DataRow("", "", " \n", "one or two lines")]
    [DataRow("", "", "a\nb\nc", "one or two lines")]
    public void Settings_ThatAreAmbiguousOrLeaveTheNodeOpen_StopTheStart(string secret, string accepted, string? content, string message)
    {
        using var directory = new TemporaryDirectory();
        File.WriteAllText(directory.Combine("secret"), content);
        var values = new Dictionary<string, string>
        {
            ["secret"] = secret,
            ["acceptedSecret"] = accepted,
            ["secretFile"] = content is null ? "" : directory.Combine("secret"),
        };
        GossipSettings settings = GossipSettings.Read(new ProviderSettings(GossipSettings.Declared, values));

        Assert.Contains(message, Assert.ThrowsExactly<ClusterException>(() => new ClusterSecrets(settings, TimeProvider.System, NullLogger.Instance)).Message);
    }
}
