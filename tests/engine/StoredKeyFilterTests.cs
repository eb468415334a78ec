using Marekvs.Modules.Strings;
using Marekvs.Testing;

namespace Marekvs.Storage.Engine.Tests;

/// <summary>No key that was added is ever denied, and few that were not are affirmed.</summary>
[TestClass]
public sealed class StoredKeyFilterTests
{
    private static readonly TimeSpan Patience = Eventually.Patience;

    /// <param name="isLearnt">Whether they come in the order of their hashes, as the store lists them after a start.</param>
    /// <param name="oneIn">How seldom it errs at most.</param>
    [TestMethod]
    [DataRow(false, 200)]
    [DataRow(true, 700)]
    public void MayContain_AddedKeys_AllAffirmedAndFewOthers(bool isLearnt, int oneIn)
    {
        const int Keys = 200_000;
        var random = new Random(5);
        var filter = StoredKeyFilter.For(isLearnt ? Keys - 1000 : 0);
        filter.IsComplete = true;
        ulong[] added = [.. Enumerable.Range(0, Keys).Select(_ => (ulong)random.NextInt64())];
        Array.ForEach(isLearnt ? [.. added.Order()] : added, filter.Add);

        Assert.IsTrue(Array.TrueForAll(added, filter.MayContain));
        int wrong = Enumerable.Range(0, Keys).Count(_ => filter.MayContain((ulong)random.NextInt64()));
        Assert.IsLessThan(Keys / oneIn, wrong);
        Assert.IsLessThan(isLearnt ? 3 * Keys : 4 * Keys, filter.Bytes);
    }

    [TestMethod]
    [DataRow(0)]
    [DataRow(500_000)]
    public void Filter_AtItsLimit_StopsGrowingAndDeniesNoKey(int expected)
    {
        const int BytesMax = 300_000;
        var random = new Random(5);
        var filter = StoredKeyFilter.For(expected, BytesMax);
        filter.IsComplete = true;
        ulong[] added = [.. Enumerable.Range(0, 500_000).Select(_ => (ulong)random.NextInt64())];
        Array.ForEach(added, filter.Add);

        Assert.IsLessThanOrEqualTo(BytesMax, filter.Bytes);
        Assert.IsTrue(Array.TrueForAll(added, filter.MayContain));
        Assert.IsLessThan(500, Enumerable.Range(0, 1000).Count(_ => filter.MayContain((ulong)random.NextInt64())));
    }

    [TestMethod]
    public void MayContain_BeforeItIsComplete_AffirmsEverything()
    {
        var filter = new StoredKeyFilter();
        Assert.IsTrue(filter.MayContain(1));
        filter.IsComplete = true;
        Assert.IsFalse(filter.MayContain(1));
    }

    [TestMethod]
    [TestCategory(Tier.Integration)]
    public async Task Filter_OfAStoreWhoseKeysComeAndGo_StaysSmall()
    {
        const int Keys = 50_000;
        await using var runner = new KeyspaceRunner(new RunnerSettings(Shards: 1), new SortedStore(), new StringsModule());
        Shard shard = runner.Keyspace.Data.Shards[0];
        long once = 0;
        for (int round = 0; round < 4; round++)
        {
            for (int i = 0; i < Keys; i++)
            {
                runner.Run($"SET {round}:{i} v PX 100");
            }

            await runner.Keyspace.CheckpointAsync();
            once = Math.Max(once, round == 0 ? shard.StoredFilter.Bytes : 0);
            runner.Advance(1000);
            await runner.Keyspace.TickAsync();
        }

        await runner.Keyspace.TickAsync();

        Assert.IsTrue(SpinWait.SpinUntil(() => IsAtMost(shard, once), Patience), "the filter is learnt anew");
        runner.Run("SET new v");
        await runner.Keyspace.ReloadAsync();
        Assert.AreEqual("$1\r\nv\r\n", runner.Run("GET new"));
    }

    [TestMethod]
    public async Task NewKeys_InASliceWithoutColdKeys_NeedNeitherFilterNorStore()
    {
        var store = new SortedStore();
        await using var runner = new KeyspaceRunner(new RunnerSettings(Shards: 1), store, new StringsModule());
        runner.Run("SET {a}old v");
        await runner.Keyspace.ReloadAsync();
        runner.Keyspace.Data.Shards[0].StoredFilter.IsComplete = false;
        long lookups = store.Lookups;

        runner.Run("SET {b}new v");
        Assert.AreEqual(lookups, store.Lookups);
        Assert.AreEqual("$1\r\nv\r\n", runner.Run("SET {a}old w GET"));
        Assert.IsGreaterThan(lookups, store.Lookups);
    }

    private static bool IsAtMost(Shard shard, long bytes)
    {
        lock (shard.Lock)
        {
            return shard.StoredFilter.Bytes <= bytes;
        }
    }
}
