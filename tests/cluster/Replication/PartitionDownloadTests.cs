using Marekvs.Abstractions;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;
using Marekvs.Cluster.Gossip.AntiEntropy;
using Marekvs.Modules.Strings;
using Marekvs.Testing;

namespace Marekvs.Cluster.Tests.Replication;

/// <summary>When a partition of a bulk load counts as whole, so that the donor's vector is adopted.</summary>
[TestClass]
public sealed class PartitionDownloadTests
{
    private const uint Round = 8;

    private static readonly ushort Partition = KeyAddress.PartitionOf("k"u8);

    [TestMethod]
    [DataRow("GET k", true, 0u, 1u)]
    [DataRow("GET k", true, 0u, 0u, 1u)]
    [DataRow("GET k", false, 0u, 2u, DisplayName = "a piece is lost")]
    [DataRow("SET k v", false, 0u, 1u, DisplayName = "a key is here, of whose delete the donor would not tell")]
    public async Task Partition_IsWhole_WithAllPieces_WhereNothingWasBefore(string before, bool isWhole, params uint[] pieces)
    {
        await using var node = new KeyspaceRunner(new StringsModule());
        node.Run(before);
        var arrived = new ArrivedPieces(batchBytes: 100);
        var download = new PartitionDownload(node.Keyspace, [Partition], arrived, new ReplicationOptions(), Round - 1);
        Assert.IsNotNull(download.Say(now: 0, Partition));
        download.Take(new VerdictMessage(Round, [], [Partition], [], []), now: 0);
        Assert.IsNotNull(download.Take(new BucketsMessage(Round, Partition, false, new VersionVector(), new ulong[Limits.DigestBuckets]), now: 0));
        Array.ForEach(pieces, number => download.Take(new RecordsMessage(Round, Partition, number, IsLast: number > 0), [], now: 0));

        Assert.IsNull(download.Next);
        Assert.AreEqual(isWhole, arrived.Take(frontier: null).Single().IsComplete);
    }
}
