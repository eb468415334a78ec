using Marekvs.Testing;
using Marekvs.Testing.Processes;

namespace Marekvs.Cluster.Tests.Processes;

/// <summary>Nodes advertised by a name that the others cannot resolve: under Kubernetes the name of a pod is published
/// only once the pod is ready.</summary>
[TestClass]
[TestCategory(Tier.Extended)]
public sealed class UnresolvedNameTests
{
    // Longer than a label may be, so that no name server is asked.
    private static readonly string Unresolved = new('x', 64);

    [TestMethod]
    [Timeout(120_000)]
    public async Task Newcomer_WhoseNameDoesNotResolve_ServesWhatTheOthersHave()
    {
        using ProcessCluster cluster = await ProcessCluster.StartAsync(1, isPatient: true);
        Assert.AreEqual("OK", ProcessCluster.Ask(cluster.Nodes[0], "SET", "k", "v"));
        NodeProcess newcomer = await cluster.AddAsync(
            new Dictionary<string, string>(ProcessCluster.SlowRounds) { ["MAREKVS_ADVERTISE"] = Unresolved });

        string answer = "";
        await cluster.WaitAsync("the newcomer serves", node => node != newcomer ||
            !(answer = ProcessCluster.Ask(node, "GET", "k")).StartsWith("LOADING", StringComparison.Ordinal));

        Assert.AreEqual("v", answer);
        await cluster.WaitForMembersAsync(2);
        Assert.AreEqual("OK", ProcessCluster.Ask(cluster.Nodes[0], "SET", "k", "w"));
        await cluster.WaitAsync("what is written is replicated", node => ProcessCluster.Find(node, "GET", "k") == "w");
    }
}
