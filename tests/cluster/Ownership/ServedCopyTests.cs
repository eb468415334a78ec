using Marekvs.Abstractions;
using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;
using Marekvs.Cluster.Gossip.AntiEntropy;
using Marekvs.Cluster.Gossip.Ownership;
using Marekvs.Cluster.Gossip.Reads;
using Marekvs.Cluster.Gossip.Wire;
using Marekvs.Modules.Strings;
using Marekvs.Testing;

namespace Marekvs.Cluster.Tests.Ownership;

/// <summary>An owner compares its partition with copies of single keys. The test speaks for the owner.</summary>
[TestClass]
public sealed class ServedCopyTests
{
    private static readonly ushort Partition = KeyAddress.PartitionOf("k"u8);

    [TestMethod]
    [DataRow(false, DisplayName = "a copy that stays is told of")]
    [DataRow(true, DisplayName = "one that went meanwhile was not deleted")]
    public async Task Copy_OfAKey_WhileAnOwnerCompares(bool goes)
    {
        await using var node = new KeyspaceRunner(new StringsModule());
        node.Run("SET k v");
        node.Keyspace.Holdings.Detach([Partition]);
        var fences = new FenceTable(node.Keyspace.Copies, wake: static () => { });
        var leases = new LeaseTable(new ReadOptions(), seed: 1, fences, wake: static () => { });
        leases.SetSeen(Partition, Stamp.Latest);
        node.Cluster.Leases = leases;
        var keeper = new PartitionKeeper(node.Keyspace, new OwnershipOptions(), new Queue<Outgoing>());
        var server = new PartitionServer(node.Keyspace, keeper.With(2), new ReplicationOptions());

        var roots = new RootsMessage(Round: 1, WantsVectors: false, [new RootRow(Partition, Root: 0, LooksCloser: true)]);
        Assert.HasCount(2, server.Answer(roots, new List<ushort>()), "a verdict, and what is applied here");
        if (goes)
        {
            Assert.IsTrue(node.Keyspace.Copies.TryDrop(Partition, "k"u8));
        }

        byte[] all = [.. Enumerable.Repeat(byte.MaxValue, Limits.DigestBuckets / 8)];
        server.Take(new KeysMessage(1, Partition, all, [new KeyDigest([.. "k"u8], Hash: 1)]));
        Assert.AreEqual(goes, server.Next() is null);
    }
}
