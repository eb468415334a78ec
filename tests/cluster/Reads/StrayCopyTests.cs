using Marekvs.Abstractions;
using Marekvs.Cluster.Gossip.Reads;
using Marekvs.Testing;

namespace Marekvs.Cluster.Tests.Reads;

/// <summary>What a hand-over leaves of keys in use goes later, and holds nobody up meanwhile.</summary>
[TestClass]
[TestCategory(Tier.Extended)]
public sealed class StrayCopyTests
{
    private const int Keys = 1000;

    private static readonly ReadOptions Options = new() { SweepPartitions = Limits.Partitions, DropAfterMilliseconds = 10_000 };

    [TestMethod]
    public async Task Copies_AreListedByAnotherThread_AndTakenOverAndDroppedAFewAtATime()
    {
        await using var sites = new Sites(Options);
        sites.Follow(1, 3);
        sites.Advance(1500);
        sites.Run("MSET " + string.Join(' ', Enumerable.Range(0, Keys).Select(i => $"{{p}}{i} v")));
        Queue<Task> listings = sites.Copier.Listings = new();
        sites.Follow(1, 2);
        sites.Advance(4000);
        Assert.AreEqual(Keys, sites.Copier.Copies);
        Assert.AreEqual(0, sites.Copier.Reads.Table.Count);

        Assert.ContainsSingle(listings).RunSynchronously(TaskScheduler.Default);
        sites.Copier.Listings = null;
        sites.Copier.Reads.Tick(sites.Now);
        Assert.AreEqual(Options.CopiesPerTurn, sites.Copier.Reads.Table.Count);
        sites.Advance(1000);
        Assert.AreEqual(Keys, sites.Copier.Reads.Table.Count);

        sites.Copier.Reads.Tick(sites.Now + Options.DropAfterMilliseconds);
        Assert.AreEqual(Keys - Options.CopiesPerTurn, sites.Copier.Copies);
        sites.Advance(11_000);
        Assert.AreEqual(0, sites.Copier.Copies);
    }

    [TestMethod]
    public async Task Copies_InAnyPartition_GoWithinTwoMinutes()
    {
        await using var sites = new Sites();
        sites.Follow(1, 3);
        sites.Advance(1500);
        sites.Run("MSET " + string.Join(' ', Enumerable.Range(0, Keys).Select(i => $"key{i} v")));
        sites.Follow(1, 2);
        sites.Advance(4000);
        Assert.AreEqual(Keys, sites.Copier.Copies);

        sites.Advance(116_000);
        Assert.AreEqual(0, sites.Copier.Copies);
    }

    /// <summary>The table has more entries than there are copies, so their number does not reveal the strays. The rest of two
    /// minutes is for the checkpoint and the compaction.</summary>
    [TestMethod]
    public async Task Copies_BesideLeasesOfMissingKeys_GoWithinNinetySeconds()
    {
        await using var sites = new Sites(new ReadOptions { RecentKeysMax = 0 });
        sites.Follow(1, 3);
        sites.Advance(1500);
        sites.Run("MSET " + string.Join(' ', Enumerable.Range(0, 100).Select(i => $"key{i} v")));
        sites.Follow(1, 2);
        sites.Advance(4000);
        for (long end = sites.Now + 86_000; sites.Now < end; sites.Advance(Math.Min(20_000, (int)(end - sites.Now))))
        {
            sites.Run("MGET " + string.Join(' ', Enumerable.Range(0, 200).Select(i => $"{{missing}}{i}")));
            Assert.IsGreaterThanOrEqualTo(200, sites.Copier.Reads.Table.Count);
        }

        Assert.AreEqual(0, sites.Copier.Copies);
    }
}
