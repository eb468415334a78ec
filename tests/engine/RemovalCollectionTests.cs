using Marekvs.Storage.Engine.Tests.Replication;
using Marekvs.Testing;

namespace Marekvs.Storage.Engine.Tests;

/// <summary>Each removed counter of a cluster leaves a reset in memory, which the next young collection has to copy.</summary>
[TestClass]
public sealed class RemovalCollectionTests
{
    private const int Counters = 5120;

    /// <summary>A trim that leaves no member goes by element.</summary>
    [TestMethod]
    [DataRow(Counters, 0, 4, 6)]
    [DataRow(16, 16, 0, 0)]
    public async Task Resets_OfLargeRemovals_ArePromotedInSteps_OnEveryNode(int perCommand, int kept, int least, int most)
    {
        await using Sites sites = Fill(Counters);
        int[] collections = new int[2];
        sites.A.Keyspace.Data.Promotion.CollectYoung = () => Task.FromResult(collections[0]++);
        sites.B.Keyspace.Data.Promotion.CollectYoung = () => Task.FromResult(collections[1]++);

        for (int left = Counters; left > kept; left -= perCommand)
        {
            Assert.AreEqual(Resp.Integer(perCommand), sites.A.Run($"ZREMRANGEBYRANK z 0 {perCommand - 1}"));
        }

        sites.PullAll();

        Array.ForEach(collections, count => Assert.IsInRange(least, most, count));
    }

    /// <summary>Repair lists them under the partition's lock.</summary>
    [TestMethod]
    public async Task Resets_AreListedForRepair_WithLittleGarbage()
    {
        const int Removed = 1000;
        await using Sites sites = Fill(Removed + 1);
        sites.A.Run($"ZREMRANGEBYRANK z 1 {Removed}");
        long before = GC.GetAllocatedBytesForCurrentThread();

        int listed = Sites.Of(sites.A).Partitions.Read(PacedReplication.Partition, new ulong[Abstractions.Limits.DigestBuckets]).Removals.Count;

        Assert.IsLessThan(Removed * 700, GC.GetAllocatedBytesForCurrentThread() - before);
        Assert.AreEqual(Removed, listed);
    }

    private static Sites Fill(int counters)
    {
        var sites = new Sites(2);
        for (int i = 0; i < counters; i++)
        {
            sites.A.Run($"ZINCRBY z {i + 1} m{i}");
        }

        sites.PullAll();
        return sites;
    }
}
