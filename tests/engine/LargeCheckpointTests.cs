using System.Text;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Storage;
using Marekvs.Modules.Keys;
using Marekvs.Modules.Strings;
using Marekvs.Testing;

namespace Marekvs.Storage.Engine.Tests;

/// <summary>A large collection goes to the store in parts, between which others change it.</summary>
[TestClass]
public sealed class LargeCheckpointTests
{
    private const int Names = 4_000;
    private readonly SortedDictionary<string, string> _model = new(StringComparer.Ordinal);
    private readonly Random _random = new(1);

    [TestMethod]
    [TestCategory(Tier.Integration)]
    public async Task Checkpoint_WhileTheCollectionChanges_ACrashLosesNothing()
    {
        await using KeyspaceRunner runner = Open(new SortedStore());
        for (int round = 0; round < 6; round++)
        {
            Change(runner, Names);
            Task checkpoint = Task.Run(() => runner.Keyspace.CheckpointAsync());
            while (!checkpoint.IsCompleted)
            {
                Change(runner, 1);
            }

            await checkpoint;
            if (round == 4)
            {
                runner.Run("DEL bag");
                _model.Clear();
            }

            ulong[] digests = Digests(runner.Keyspace);
            await runner.CrashAsync();
            Check(runner);
            CollectionAssert.AreEqual(digests, Digests(runner.Keyspace), $"round {round}: the store agrees with itself");
        }
    }

    [TestMethod]
    public async Task Checkpoint_TheStoreRefuses_TheNextOneWritesAll()
    {
        var store = new SortedStore();
        await using KeyspaceRunner runner = Open(store);
        Change(runner, Names);
        await runner.Keyspace.CheckpointAsync();
        Change(runner, Names);
        store.FailsCommits = true;
        await Assert.ThrowsExactlyAsync<StorageException>(() => runner.Keyspace.CheckpointAsync());
        Change(runner, Names / 10);
        store.FailsCommits = false;
        await runner.ReopenAsync();
        Check(runner);
    }

    /// <summary>The rollback is held up at a key of the other shard, after it has passed the collection.</summary>
    [TestMethod]
    [DataRow(100)]
    [DataRow(Names)]
    public async Task Checkpoint_TheStoreRefuses_UnloadingDuringTheRollbackLosesNothing(int changes)
    {
        var store = new SortedStore();
        await using var runner = new KeyspaceRunner(
            new RunnerSettings(Shards: 2, ResidentElementsMax: 16), store, new BagModule(), new KeysModule(), new StringsModule());
        KeyspaceData data = runner.Keyspace.Data;
        ushort partition = KeyspaceData.PartitionOf("bag"u8);
        Shard shard = data.ShardOf(partition);
        string later = Enumerable.Range(0, 10_000).Select(static number => $"k{number}").First(name =>
            KeyspaceData.PartitionOf(Encoding.ASCII.GetBytes(name)) is var other && other > partition && data.ShardOf(other) != shard);
        Change(runner, Names);
        await runner.Keyspace.CheckpointAsync();
        Change(runner, changes);
        runner.Run($"SET {later} v");
        KeyEntry bag = shard.Find(data.HashOf("bag"u8), "bag"u8)!;
        (store.HoldsCommits, store.FailsCommits) = (true, true);
        Task checkpoint = Task.Run(() => runner.Keyspace.CheckpointAsync());
        await Eventually.HoldsAsync("the batch is taken", () => store.IsHoldingCommit);

        lock (data.ShardOf(Encoding.ASCII.GetBytes(later)).Lock)
        {
            store.HoldsCommits = false;
            Assert.IsTrue(SpinWait.SpinUntil(() => Volatile.Read(ref bag.IsDirty), Eventually.Patience));
            data.Memory.Ceiling = 0;
            data.Memory.Unload(shard);
            data.Memory.Ceiling = long.MaxValue;
        }

        await Assert.ThrowsExactlyAsync<StorageException>(() => checkpoint);
        store.FailsCommits = false;
        Check(runner);
        await runner.ReopenAsync();
        Check(runner);
    }

    private static KeyspaceRunner Open(SortedStore store) => new(
        new RunnerSettings(Shards: 1, ResidentElementsMax: 2 * Names), store, new BagModule(), new KeysModule());

    private static ulong[] Digests(Keyspace keyspace)
    {
        var all = new ulong[Limits.Partitions * Limits.DigestBuckets];
        for (int i = 0; i < Limits.Partitions; i++)
        {
            keyspace.ReadDigest((ushort)i, all.AsSpan(i * Limits.DigestBuckets, Limits.DigestBuckets));
        }

        return all;
    }

    private void Change(KeyspaceRunner runner, int times)
    {
        for (int i = 0; i < times; i++)
        {
            string name = $"n{_random.Next(Names):D5}";
            if (_random.Next(3) == 0)
            {
                Assert.AreEqual($":{(_model.Remove(name) ? 1 : 0)}\r\n", runner.Run($"BAG.REMOVE bag {name}"));
            }
            else
            {
                _model[name] = $"{_random.Next(100, 1000)}";
                runner.Run($"BAG.PUT bag {name} {_model[name]}");
            }
        }
    }

    private void Check(KeyspaceRunner runner) => Assert.AreEqual(
        Resp.Bulks([.. _model.SelectMany(element => new[] { element.Key, element.Value })]), runner.Run("BAG.ALL bag"));
}
