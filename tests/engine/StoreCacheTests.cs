using Marekvs.Modules.Strings;
using Marekvs.Testing;

namespace Marekvs.Storage.Engine.Tests;

/// <summary>The cache of the store is for keys that are on disk alone.</summary>
[TestClass]
[TestCategory(Tier.Integration)]
public sealed class StoreCacheTests
{
    [TestMethod]
    [DataRow(1L << 30, true, DisplayName = "all keys in memory")]
    [DataRow(64L << 10, false, DisplayName = "keys on disk alone")]
    public async Task Cache_IsEmptied_OnlyWhileNoClientNeedsIt(long memoryMax, bool isEmptied)
    {
        var store = new SortedStore();
        await using var runner = new KeyspaceRunner(new RunnerSettings(MemoryMax: memoryMax), store, new StringsModule());
        for (int i = 0; i < 500; i++)
        {
            runner.Run($"SET key{i} {new string('v', 1000)}");
            await runner.Keyspace.CheckpointAsync();
        }

        await PassASecondAsync(runner);
        int before = store.CacheClears;
        await PassASecondAsync(runner);
        Assert.AreEqual(isEmptied, store.CacheClears > before);
    }

    private static Task PassASecondAsync(KeyspaceRunner runner)
    {
        runner.Advance(1000);
        return runner.Keyspace.TickAsync();
    }
}
