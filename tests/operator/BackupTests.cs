using k8s.Models;
using Marekvs.Operator.Decisions;
using Marekvs.Operator.Model;
using Marekvs.Operator.Objects;
using Marekvs.Operator.Tests.Doubles;
using Marekvs.Testing;

namespace Marekvs.Operator.Tests;

[TestClass]
[TestCategory(Tier.Integration)]
public sealed class BackupTests : ModelTest
{
    private const string Backup = "backup 1 and keep 7";

    private static readonly BackupsSpec Never = new(new(ClaimName: "backups"));
    private static readonly BackupsSpec Once = Never with { Request = "now" };

    private bool IsGone => World.Store.All<MarekvsCluster>() is [];

    [TestMethod]
    public async Task Backup_ThatIsRequested_IsMadeOnceAndBeforeOtherChanges()
    {
        await World.SettleAsync(spec => spec with { Backups = Once, Size = 3 });
        World.Time.Advance(TimeSpan.FromDays(9));
        await World.SettleAsync();

        Assert.AreEqual($"{Backup}, remove 4", History);
        Assert.MatchesRegex(@"^marekvs-\d+/20000101T\d{6}Z$", World.Cluster.Status!.Backups!.Last!.Name);
        Assert.IsEmpty(World.Store.All<V1Job>());
    }

    [TestMethod]
    public async Task Backups_ByTheClock_LetScalingGoFirstAndLeaveTheClusterReady()
    {
        await World.SettleAsync(spec => spec with { Backups = Never with { EveryHours = 6 }, Size = 3 });
        World.Time.Advance(TimeSpan.FromHours(5));
        await World.SettleAsync();
        Assert.AreEqual($"remove 4, {Backup}", History);

        World.Time.Advance(TimeSpan.FromHours(1));
        await World.RunUntilAsync("Backing up to");
        Assert.AreEqual("True", World.Cluster.Status!.Conditions.Single().Status);
    }

    [TestMethod]
    public async Task Backup_WhileANodeIsLost_Waits()
    {
        Nodes.Lost.Add(4);
        World.Ask(spec => spec with { Backups = Once });
        await AssertStaysAsync("node 4 does not answer");
        Assert.AreEqual("", History);
        Nodes.Lost.Clear();
        await World.SettleAsync();
        Assert.AreEqual(Backup, History);
    }

    [TestMethod]
    public async Task Backup_ThatFails_SaysWhyHoldsNothingBackAndIsTriedAgain()
    {
        Nodes.JobFailure = "No space left on device\n";
        World.Ask(spec => spec with { Backups = Once, Size = 5 });
        await AssertStaysAsync("but the last backup failed: No space left on device");
        Assert.AreEqual($"{Backup}, start 5", History);
        Assert.AreEqual("Warning", World.Store.All<Corev1Event>().Single(told => told.Reason == "BackupFailed").Type);

        Nodes.JobFailure = null;
        World.Time.Advance(Backups.RetryAfter);
        await World.SettleAsync();
        Assert.AreEqual($"{Backup}, start 5, {Backup}", History);
    }

    [TestMethod]
    public async Task Backup_WithAWarning_IsCompleteAndReportsIt()
    {
        World.Jobs.Warning = "older backups were not deleted";
        await World.SettleAsync(spec => spec with { Backups = Once });
        Assert.EndsWith($"is complete, but {World.Jobs.Warning}", World.Store.All<Corev1Event>().Single(item => item.Type == "Warning").Message);
        Assert.AreEqual(Backup, History);
    }

    [TestMethod]
    public async Task Backup_ThatCannotBegin_FailsWithTheReason()
    {
        World.Ask(spec => spec with { Backups = Once with { To = new(S3: new("http://127.0.0.1/bucket", "keys")) } });
        await AssertStaysAsync("failed: The Secret keys does not exist");

        World.Jobs.Obstacle = "no such claim";
        World.Ask(spec => spec with { Backups = Once });
        await AssertStaysAsync("Backing up to");
        World.Time.Advance(Backups.StartWithin);
        await AssertStaysAsync("last backup failed: its Job did not start: no such claim");
        Assert.AreEqual("", History);
    }

    [TestMethod]
    public async Task Backup_NoLongerWanted_IsEnded()
    {
        World.Ask(spec => spec with { Backups = Once });
        await World.RunUntilAsync(() => World.Store.All<V1Job>() is [_]);
        await World.SettleAsync(spec => spec with { Backups = null });
        Assert.AreEqual("", History);
        Assert.HasCount(4, World.Store.All<V1Pod>());
    }

    [TestMethod]
    public async Task Deletion_WaitsForALastBackup_AndLeavesTheVolumes()
    {
        await World.SettleAsync(spec => spec with { Backups = Once with { BeforeDeletion = true } });
        World.Store.Delete(MarekvsCluster.Plural, World.Name);
        await World.RunUntilAsync(() => IsGone);

        Assert.AreEqual($"{Backup}, {Backup}", History);
        Assert.IsEmpty(World.Store.All<V1StatefulSet>());
        Assert.HasCount(4, World.Store.All<V1PersistentVolumeClaim>());
        Assert.StartsWith("Deleting after the backup marekvs-", World.Store.All<Corev1Event>()[^1].Message);
        Assert.DoesNotContain("failed", World.Log.ToString());
    }

    [TestMethod]
    [DataRow(false)]
    [DataRow(true)]
    public async Task Deletion_WhoseBackupFails_GoesOnOnceNoneIsWantedOrTheNodesAreGone(bool areGone)
    {
        MarekvsCluster cluster = World.Cluster;
        cluster.AddFinalizer("of/another");
        World.Store.Put(cluster);
        await World.SettleAsync(spec => spec with { Backups = Never with { BeforeDeletion = true } });
        Nodes.JobFailure = "no";
        World.Store.Delete(MarekvsCluster.Plural, World.Name);
        await AssertStaysAsync("the last backup failed");
        Assert.IsTrue(World.Cluster.HasFinalizer(Names.Finalizer));

        if (areGone)
        {
            World.Store.Remove<V1StatefulSet>(World.Name);
        }
        else
        {
            World.Ask(spec => spec with { Backups = Never });
        }

        await World.RunAsync(rounds: 2);
        Assert.AreEqual("of/another", World.Cluster.Finalizers().Single());
        Assert.HasCount(areGone ? 0 : 1, World.Store.All<V1StatefulSet>());
    }
}
