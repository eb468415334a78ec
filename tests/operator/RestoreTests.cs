using k8s.Models;
using Marekvs.Operator.Model;
using Marekvs.Operator.Tests.Doubles;

namespace Marekvs.Operator.Tests;

[TestClass]
public sealed class RestoreTests : ModelTest
{
    private const string All = "restore 1, restore 2, restore 3, start 1, start 2, start 3";

    private static readonly RestoreSpec Monday = new(new(ClaimName: "backups"), "series/monday");

    private protected override ClusterSpec Spec => World.Usual with { Partial = true, Restore = Monday };

    [TestMethod]
    public async Task Restore_FillsAllVolumesBeforeANodeStarts_AndNeverAgain()
    {
        World.FailAtRandom(seed: 1);
        await World.SettleAsync();
        await World.SettleAsync(spec => spec with { Size = 4, Restore = Monday with { Backup = "series/friday" } });
        World.Store.Remove<V1StatefulSet>(World.Name);
        await World.RunUntilAsync(() => World.Store.All<V1StatefulSet>() is [_]);
        await World.SettleAsync(spec => spec with { Restore = null });
        Assert.AreEqual($"{All}, start 4", History);
    }

    [TestMethod]
    public async Task Nodes_ThatGetNoData_StartOnceTheFirstServes()
    {
        Nodes.Lost.Add(1);
        World.Ask(spec => spec with { Partial = false });
        await AssertStaysAsync("node 1 does not answer");
        Assert.AreEqual("restore 1, start 1", History);
        Nodes.Lost.Clear();
        await World.SettleAsync();
    }

    [TestMethod]
    [DataRow(3, "restore 1, start 1")]
    [DataRow(4, "restore 1, restore 2, restore 3, restore 4, start 1")]
    public async Task Restore_WithoutAWordOnPartial_FillsAllVolumesWhereThereAreMoreNodesThanCopies(int size, string history)
    {
        await World.SettleAsync(spec => spec with { Partial = null, Size = size });
        Assert.StartsWith(history, History);
    }

    [TestMethod]
    public async Task Restore_ThatFails_StartsNoNodeAndBeginsAnewWithAnotherBackup()
    {
        World.Ask(spec => spec with { Size = 4 });
        await World.RunUntilAsync("Restoring node 2");
        Nodes.JobFailure = "damaged";
        await AssertStaysAsync("Restoring node 2 from series/monday failed: damaged");

        Nodes.JobFailure = null;
        await World.SettleAsync(spec => spec with { Size = 3, Version = "0.2.0", Restore = Monday with { Backup = "series/friday" } });
        Assert.AreEqual($"restore 1, restore 2, {All}", History);
    }

    [TestMethod]
    public async Task Restore_OverAClusterOrItsVolumes_TouchesNothing()
    {
        await World.SettleAsync(spec => spec with { Restore = null });
        await World.SettleAsync(spec => spec with { Restore = Monday });
        World.Store.Remove<V1StatefulSet>(World.Name);
        await AssertStaysAsync("A restore needs new volumes, and data-marekvs-1 exists");
        Assert.AreEqual("start 1, start 2, start 3", History);
    }
}
