using Marekvs.Abstractions;
using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;
using Marekvs.Cluster.Gossip.Applying;
using Marekvs.Cluster.Gossip.Ownership;
using Marekvs.Cluster.Gossip.Wire;
using Marekvs.Modules.Strings;
using Marekvs.Storage.Engine;
using Marekvs.Testing;

namespace Marekvs.Cluster.Tests.Ownership;

/// <summary>When a partition that was given up goes. Node 2 is its owner.</summary>
[TestClass]
public sealed class HandOverTests
{
    private const ushort Owner = 2;

    private static readonly ushort Partition = KeyAddress.PartitionOf("k"u8);

    [TestMethod]
    public async Task Partition_WrittenHereBeforeARestart_StaysUntilTheOwnerHasThat()
    {
        await using var node = new KeyspaceRunner(new StringsModule());
        IncomingTransfers(node);
        node.Run("SET k 1");
        await node.ReopenAsync();
        var replica = (IReplica)node.Keyspace;
        var outgoing = new OutgoingTransfers(replica, new OwnershipOptions());
        replica.Holdings.Detach([Partition]);
        outgoing.Migrate([Partition]);

        VersionVector applied = replica.Partitions.AppliedIn(Partition);
        Assert.AreEqual(0, DropWith(replica, outgoing, applied), "its vector does not speak of the write");
        applied.Raise(replica.Origin, replica.Applied[replica.Origin]);
        Assert.AreEqual(1, DropWith(replica, outgoing, applied));
        await node.Keyspace.TickAsync();
        Assert.AreEqual(0, replica.Holdings.KeysIn(Partition));
    }

    [TestMethod]
    public async Task Partition_GivenUpUnderAnEarlierIncarnation_GoesWithWhatWasWrittenThen()
    {
        await using var node = new KeyspaceRunner(new StringsModule());
        Keyspace replica = node.Keyspace;
        node.Run("SET k 1");
        var outgoing = new OutgoingTransfers(replica, new OwnershipOptions());
        replica.Holdings.Detach([Partition]);
        outgoing.Migrate([Partition]);
        replica.TakeIncarnation((ushort)(replica.Origin.Incarnation + 1), isComplete: true);

        Assert.AreEqual(1, DropWith(replica, outgoing, replica.Applied));
        await node.Keyspace.TickAsync();
        Assert.AreEqual(0, replica.Holdings.KeysIn(Partition));
    }

    /// <summary>The node holds the partition, which has a vector of its own.</summary>
    private static void IncomingTransfers(KeyspaceRunner node)
    {
        IPartitionHoldings holdings = node.Keyspace.Holdings;
        holdings.Detach([Partition]);
        holdings.Hold([Partition]);
    }

    /// <summary>Looks whether partitions may go.</summary>
    /// <param name="replica">This node.</param>
    /// <param name="outgoing">The partitions.</param>
    /// <param name="applied">What the owner says it has applied.</param>
    /// <returns>How many have gone.</returns>
    private static long DropWith(IReplica replica, OutgoingTransfers outgoing, VersionVector applied)
    {
        var owner = new PeerHoldings(Owner);
        owner.Connect(isTold: true);
        owner.Hear(new HoldingMessage(1, Holding.Everything));
        owner.Hear(new StatusMessage(new Origin(Owner, 1), default, 1, applied));
        var owners = new OwnerTable(1, [.. Enumerable.Repeat(Owner, Limits.Partitions)]);
        ClusterMember[] members =
        [
            new(new Origin(1, 1), true, MemberState.Active), new(new Origin(Owner, 1), false, MemberState.Active),
        ];
        using var pause = new ApplyPause(replica);
        Assert.IsTrue(pause.IsHeld);
        outgoing.AdvanceMigrations(
            new ClusterView(1, members, 1, owners, owners), new Dictionary<ushort, PeerHoldings> { [Owner] = owner },
            PartitionSet.All);
        return outgoing.Dropped;
    }
}
