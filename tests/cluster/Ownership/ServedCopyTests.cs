using Marekvs.Abstractions;
using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;
using Marekvs.Abstractions.Storage;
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
    [DataRow(Mishap.None, false, DisplayName = "a copy that stays is told of")]
    [DataRow(Mishap.GoesBefore, false, DisplayName = "one that went meanwhile was not deleted, for no vector covers it")]
    [DataRow(Mishap.GoesWhileRead, false, DisplayName = "nor one that went while another thread was to read it")]
    [DataRow(Mishap.GoesBefore, true, DisplayName = "where a vector is told, no key goes alone")]
    [DataRow(Mishap.StoreFails, false, DisplayName = "what could not be read has not ended")]
    public async Task Copy_OfAKey_WhileAnOwnerCompares(Mishap mishap, bool tellsVector)
    {
        var store = new SortedStore();
        await using var node = new KeyspaceRunner(new RunnerSettings(), store, new StringsModule());
        node.Run("SET k v");
        if (tellsVector)
        {
            var ofAnother = new VersionVector();
            ofAnother.Raise(new Origin(3, 1), Stamp.FromUnixMilliseconds(1));
            Assert.IsTrue(((IReplica)node.Keyspace).Partitions.Adopt([Partition], ofAnother));
        }

        node.Keyspace.Holdings.Detach([Partition]);
        var fences = new LockTable(node.Keyspace.Copies, new ReadOptions(), wake: static () => { });
        var leases = new LeaseTable(new ReadOptions(), seed: 1, fences, wake: static () => { });
        leases.SetSeen(Partition, Stamp.Latest);
        node.Cluster.Leases = leases;
        var keeper = new PartitionKeeper(node.Keyspace, new OwnershipOptions(), new Queue<Outgoing>());
        Task? reading = null;
        var server = new PartitionServer(node.Keyspace, keeper.With(2), new ReplicationOptions(), read => reading = new Task(read));

        var roots = new RootsMessage(Round: 1, WantsVectors: false, [new RootRow(Partition, Root: 0, LooksCloser: true)]);
        byte[][] answers = [.. server.Answer(roots, new List<ushort>())];
        Assert.HasCount(2, answers, "a verdict, and what is applied here");
        Assert.AreEqual(tellsVector, VectorIn(answers[1]).Count > 0);
        Assert.IsTrue(mishap != Mishap.GoesBefore || node.Keyspace.Copies.TryDrop(Partition, "k"u8) != tellsVector);

        byte[] all = [.. Enumerable.Repeat(byte.MaxValue, Limits.DigestBuckets / 8)];
        server.Take(new KeysMessage(1, Partition, all, [new KeyDigest([.. "k"u8], Hash: 1)]));
        Assert.IsNull(server.Next(now: 0), "nothing is read on this thread");

        Assert.IsTrue(mishap != Mishap.GoesWhileRead || node.Keyspace.Copies.TryDrop(Partition, "k"u8));
        store.AfterScanOpened = mishap == Mishap.StoreFails ? static () => throw new StorageException("the disk has failed") : null;
        reading?.RunSynchronously(TaskScheduler.Default);
        store.AfterScanOpened = null;
        Assert.AreEqual(mishap != Mishap.StoreFails, server.Next(now: 0) is not null);
        Assert.IsTrue(reading?.IsCompleted ?? true, "it is not read again");
    }

    private static VersionVector VectorIn(byte[] buckets)
    {
        var reader = new RecordReader(buckets);
        Assert.AreEqual(MessageKind.Buckets, (MessageKind)reader.ReadByte());
        return BucketsMessage.Read(ref reader, buckets).Applied;
    }

    public enum Mishap
    {
        None,
        GoesBefore,
        GoesWhileRead,
        StoreFails,
    }
}
