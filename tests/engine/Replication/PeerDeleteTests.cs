using Marekvs.Abstractions.Cluster;
using Marekvs.Testing;

namespace Marekvs.Storage.Engine.Tests.Replication;

/// <summary>A peer finds what survives the delete of a large collection before it locks the key for that delete.</summary>
[TestClass]
public sealed class PeerDeleteTests
{
    private const int Fields = 30_000;

    /// <summary>Visiting an element allocates a copy of it, so the bytes show whether the join has visited all.</summary>
    [TestMethod]
    [TestCategory(Tier.Integration)]
    [DataRow("EXISTS k", "EXISTS k", 0)]
    [DataRow("HSET k before v", "EXISTS k", 1)]
    [DataRow("EXISTS k", "HSET k meanwhile v f7 w", 2)]
    [DataRow("HSET k f1 w f2 w", "HDEL k f1 f3", 1)]
    [DataRow("HINCRBY k n 1", "HINCRBY k m 1", 2)]
    [DataRow("HSET k f1 w", "HEXPIRE k 100 FIELDS 2 f1 f2", 1)]
    [DataRow("HSET k before v", "DEL k; HSET k new v", 1)]
    public async Task Join_VisitsOnlyTheSurvivors(string before, string meanwhile, int survivors)
    {
        await using Sites sites = Fill();
        sites.B.Run(before);
        using IPendingBatch batch = ScanForDelete(sites);
        Array.ForEach(meanwhile.Split("; "), line => sites.B.Run(line));
        long allocated = GC.GetAllocatedBytesForCurrentThread();

        Assert.IsTrue(batch.ApplySome());

        Assert.IsLessThan(4 * Fields, GC.GetAllocatedBytesForCurrentThread() - allocated);
        AssertConverges(sites, batch, survivors);
    }

    [TestMethod]
    public async Task ManyWrites_DuringTheScan_AllSurvive()
    {
        await using Sites sites = Fill();
        using IPendingBatch batch = ScanForDelete(sites);

        Write(sites.B, "new", 5000);

        Assert.IsTrue(batch.ApplySome());
        AssertConverges(sites, batch, 5000);
    }

    [TestMethod]
    public async Task StoredSurvivors_ThatAreLoadedOrRemovedDuringTheScan_AreTakenFromMemory()
    {
        await using Sites sites = Fill();
        sites.B.Run("HSET k loaded v removed v stored v");
        await sites.B.Keyspace.ReloadAsync();
        sites.B.Run("EXISTS k");
        using IPendingBatch batch = ScanForDelete(sites);

        sites.B.Run("HGET k loaded");
        sites.B.Run("HDEL k removed");
        await sites.B.Keyspace.CheckpointAsync();

        Assert.IsTrue(batch.ApplySome());
        AssertConverges(sites, batch, 2);
    }

    [TestMethod]
    public async Task Collection_ThatIsPagedOutDuringTheScan_IsScannedAgain()
    {
        await using Sites sites = Fill();
        Write(sites.B, "kept", 100);
        using IPendingBatch batch = ScanForDelete(sites);

        sites.B.Keyspace.MemoryMax = 256 * 1024;
        await sites.B.Keyspace.CheckpointAsync();

        Assert.IsFalse(batch.TryApplyInline());
        Assert.IsFalse(batch.ApplySome());
        Assert.IsTrue(batch.ApplySome());
        AssertConverges(sites, batch, 100);
    }

    private static Sites Fill()
    {
        var sites = new Sites(2);
        Array.ForEach(sites.All, static site => Sites.Of(site).Journal.Retain(0));
        Write(sites.A, "f", Fields);
        sites.PullAll();
        return sites;
    }

    private static void Write(KeyspaceRunner node, string prefix, int count) =>
        node.Run("HSET k " + string.Join(' ', Enumerable.Range(0, count).Select(i => $"{prefix}{i} v")));

    private static IPendingBatch ScanForDelete(Sites sites)
    {
        sites.A.Run("DEL k");
        IPendingBatch batch = Sites.NextBatch(sites.B, sites.A);
        Assert.IsFalse(batch.TryApplyInline());
        Assert.IsFalse(batch.ApplySome());
        return batch;
    }

    private static void AssertConverges(Sites sites, IPendingBatch batch, int survivors)
    {
        Assert.AreEqual(ApplyOutcome.Applied, batch.Complete());
        sites.PullAll();
        sites.AssertAll(Resp.Integer(survivors), "HLEN k");
        sites.AssertSame();
    }
}
