using Marekvs.Abstractions.Cluster;
using Marekvs.Testing;

namespace Marekvs.Storage.Engine.Tests.Replication;

/// <summary>Background passes over a paged collection read the store before they lock it.</summary>
[TestClass]
public sealed class BackgroundScanTests
{
    private const int Fields = 6000;

    private int _underLock;

    [TestMethod]
    public async Task Scrub_DoesNotScanUnderALock()
    {
        await using var sites = new Sites(1, new RunnerSettings(ScrubRecordsPerSecond: 100_000));
        Fill(sites.A, "f", Fields);
        await ObserveAsync(sites.A);

        while (sites.A.Keyspace.Statistics.ScrubRounds == 0)
        {
            sites.A.Advance(1000);
            await sites.A.Keyspace.TickAsync();
        }

        Assert.AreEqual(0, _underLock);
        Assert.AreEqual(0, sites.A.Keyspace.Statistics.DigestMismatches);
    }

    /// <summary>The join of the delete itself still passes over the survivors under the lock.</summary>
    [TestMethod]
    [DataRow("FLUSHALL", 0)]
    [DataRow("DEL k", 4)]
    public async Task SweepForAPeersDelete_WithManySurvivors_DoesNotScanUnderALock(string delete, int scansOfTheJoin)
    {
        await using var sites = new Sites(2, new RunnerSettings(MemoryMax: 8 << 20, ResidentElementsMax: 128));
        Fill(sites.A, "f", Fields);
        sites.PullAll();
        Fill(sites.B, "kept", 200);
        await ObserveAsync(sites.B);

        sites.A.Run(delete);
        using IPendingBatch batch = Sites.NextBatch(sites.B, sites.A);
        for (bool isDone = false; !isDone;)
        {
            isDone = batch.ApplySome();
        }

        Assert.AreEqual(Resp.Integer(200), sites.B.Run("HLEN k"));
        Assert.IsLessThanOrEqualTo(scansOfTheJoin, _underLock);
    }

    private static void Fill(KeyspaceRunner node, string prefix, int count) =>
        node.Run("HSET k " + string.Join(' ', Enumerable.Range(0, count).Select(i => $"{prefix}{i} {new string('v', 100)}")));

    private async Task ObserveAsync(KeyspaceRunner node)
    {
        await node.Keyspace.ReloadAsync();
        ((SortedStore)node.Store).AfterScanOpened = () =>
            Interlocked.Add(ref _underLock, node.Keyspace.Data.Shards.Any(static shard => shard.Lock.IsHeldByCurrentThread) ? 1 : 0);
    }
}
