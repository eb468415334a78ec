using Marekvs.Abstractions;
using Marekvs.Testing;

namespace Marekvs.Storage.Engine.Tests;

[TestClass]
public sealed class LockAssertionTests
{
    [TestMethod]
    public async Task Change_WithoutTheShardLock_IsABug()
    {
        await using var runner = new KeyspaceRunner(new SortedStore(), new BagModule());
        KeyspaceData data = runner.Keyspace.Data;
        var entry = new KeyEntry([1], data.HashOf([1]), KeyspaceData.PartitionOf([1]));

        Assert.Throws<InvariantException>(() => data.Resident.Settle(data.ShardOf(entry.Partition), entry));
    }

    [TestMethod]
    public async Task Locks_OutOfOrder_AreABug()
    {
        await using var runner = new KeyspaceRunner(new SortedStore(), new BagModule());
        Shard[] shards = runner.Keyspace.Data.Shards;

        lock (shards[1].Lock)
        {
            Assert.Throws<InvariantException>(() => new ShardLocks(shards).Enter(mask: 1));
            Assert.Throws<InvariantException>(() => runner.Keyspace.ApplyLock.Exclusive().Dispose());
        }
    }
}
