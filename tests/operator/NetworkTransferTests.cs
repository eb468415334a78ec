using k8s.Models;
using Marekvs.Operator.Model;
using Marekvs.Operator.Tests.Doubles;

namespace Marekvs.Operator.Tests;

/// <summary>Jobs that run <c>marekvs backup</c> and <c>marekvs restore</c>.</summary>
[TestClass]
public sealed class NetworkTransferTests : ModelTest
{
    private static readonly StoreSpec Claim = new(ClaimName: "backups");
    private static readonly RestoreSpec Monday = new(Claim, "series/20260131T040000Z", Until: "2026-01-31T05:00:00Z");

    private protected override ClusterSpec Spec => World.Usual with { Size = 4, Restore = Monday };

    private bool HasClientService => World.Store.All<V1Service>().Any(service => service.Name() == World.Name);

    [TestMethod]
    public async Task Restore_RunsOnceOnAClusterWithoutClients_AlsoAfterAFailure()
    {
        Nodes.JobFailure = "the backup is damaged";
        World.FailAtRandom(seed: 1);
        await AssertStaysAsync("failed: the backup is damaged");
        Assert.IsFalse(HasClientService);
        Assert.Contains("--until=2026-01-31T05:00:00Z", World.Store.All<V1Job>().Single().Spec.Template.Spec.Containers[0].Args);

        Nodes.JobFailure = null;
        await World.SettleAsync(spec => spec with { Restore = Monday with { Backup = "series/20260130T040000Z" } });
        await World.SettleAsync(spec => spec with { Restore = Monday });

        Assert.EndsWith("start 4, restore 1, restore 1", History);
        Assert.IsTrue(HasClientService);
    }

    [TestMethod]
    public async Task Restore_ThatIsAddedToARunningCluster_DoesNothing()
    {
        await World.SettleAsync(spec => spec with { Restore = null });
        await World.SettleAsync(spec => spec with { Restore = Monday });

        Assert.DoesNotContain("restore", History);
    }

    [TestMethod]
    public async Task Backup_IsOneJob_AndNodesArchiveBesideIt()
    {
        await World.SettleAsync(spec => spec with { Restore = null, Backups = new(Claim, Request: "now", Archive: true) });

        string[] name = World.Cluster.Status!.Backups!.Last!.Name.Split('/');
        Assert.EndsWith("start 4, backup 1 and keep 7", History);
        Assert.MatchesRegex(@"^20000101T\d{6}Z$", name[1]);
        Assert.AreEqual($"/store/{name[0]}", Nodes.Starts[^1].Single(variable => variable.Name == "MAREKVS_ARCHIVE_TO").Value);
    }
}
