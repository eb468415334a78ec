using System.Text;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Crdt;
using Marekvs.Testing;

namespace Marekvs.Storage.Engine.Tests.Replication;

/// <summary>Repair of a partition that a hash tag has made larger than memory.</summary>
[TestClass]
public sealed class LargePartitionTests
{
    private const int Budget = 1024 * 1024;
    private const int Keys = 4000;

    private static readonly ushort Partition = KeyspaceData.PartitionOf("{t}"u8);
    private static readonly byte[] AllBuckets = [.. Enumerable.Repeat(byte.MaxValue, Limits.DigestBuckets / 8)];

    [TestMethod]
    [TestCategory(Tier.Integration)]
    [DataRow("SET", 2000)]
    [DataRow("SET", 9000)]
    [DataRow("RPUSH", 9000)]
    public async Task ListKeys_KeepsNoValuesInMemory(string write, int valueBytes)
    {
        await using var sites = new Sites(1, new RunnerSettings(MemoryMax: Budget));
        Fill(sites.A, write, valueBytes);
        await sites.A.ReopenAsync();

        Assert.HasCount(Keys, Sites.Of(sites.A).Partitions.ListKeys(Partition, AllBuckets));

        Assert.IsLessThan(Budget, sites.A.ResidentBytes);
    }

    [TestMethod]
    [DataRow("SET")]
    [DataRow("RPUSH")]
    public async Task KeyList_LongerThanMemory_GivesOnlyTheKeysThatDiffer(string write)
    {
        await using var sites = new Sites(2, new RunnerSettings(MemoryMax: Budget));
        Sites.Of(sites.A).Journal.Retain(0);
        Fill(sites.A, write, valueBytes: 1);
        sites.PullAll();
        string[] deleted = [.. Enumerable.Range(1, 50).Select(static key => $"{{t}}{key}")];
        sites.A.Connection.RunTransaction([["DEL", .. deleted], [write, "{t}0", "changed"], [write, "{t}new", "1"]]);
        await sites.A.ReopenAsync();
        using IPeerKeyList list = Sites.Of(sites.A).Partitions.CreateKeyList(Partition);

        Sites.Of(sites.B).Partitions.EnumerateKeys(Partition, AllBuckets).Chunk(100).ToList().ForEach(list.Add);

        CollectionAssert.AreEquivalent(
            (string[])[.. deleted, "{t}0", "{t}new"],
            list.ReadDiffering(AllBuckets, Budget).Select(static chunk => Encoding.ASCII.GetString(KeyChunk.Read(chunk.Span).Name)).ToArray());
    }

    [TestMethod]
    public async Task Chunks_ThatHaveArrived_WaitForALaggingCheckpoint()
    {
        await using var sites = new Sites(2, new RunnerSettings(MemoryMax: Budget, SegmentBytes: 16 * Budget));
        Fill(sites.A, "SET", valueBytes: 2000);
        sites.B.Run("SET opens-the-journal 1");
        await sites.B.Keyspace.TickAsync();
        (IPartitionStore source, IPartitionStore target) = (Sites.Of(sites.A).Partitions, Sites.Of(sites.B).Partitions);
        VersionVector applied = source.AppliedIn(Partition);

        ((SortedStore)sites.B.Store).HoldsCommits = true;
        int joined = source.ReadDiffering(Partition, AllBuckets, [], Budget)
            .Count(chunk => target.JoinTogether(Partition, [chunk], applied, static () => true, mayWait: false) == ApplyOutcome.Applied);
        ((SortedStore)sites.B.Store).HoldsCommits = false;

        Assert.IsInRange(1, Keys / 4, joined);
    }

    private static void Fill(KeyspaceRunner site, string write, int valueBytes) =>
        site.Connection.RunTransaction(Enumerable.Range(0, Keys).Select(key => (string[])[write, $"{{t}}{key}", new string('x', valueBytes)]));
}
