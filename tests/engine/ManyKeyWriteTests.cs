using Marekvs.Modules.Strings;
using Marekvs.Testing;

namespace Marekvs.Storage.Engine.Tests;

[TestClass]
public sealed class ManyKeyWriteTests
{
    private const int Budget = 4 * 1024 * 1024;
    private const int KeysPerCommand = 1000;

    [TestMethod]
    public async Task Command_UnloadsAsManyKeysAsItAdds()
    {
        using var store = new SortedStore();
        await using var runner = new KeyspaceRunner(new RunnerSettings(Shards: 1, MemoryMax: Budget), store, new StringsModule());
        for (int first = 0; first < 40_000; first += KeysPerCommand)
        {
            runner.Run($"MSET {string.Join(' ', Enumerable.Range(first, KeysPerCommand).Select(static i => $"k{i} {i:D100}"))}");
            await runner.Keyspace.CheckpointAsync();
            Assert.IsLessThan(Budget + (Budget / 8), runner.Keyspace.Data.Shards[0].ResidentBytes, "Beyond this, writes wait for a checkpoint.");
        }

        Assert.IsTrue(runner.Keyspace.Data.Shards[0].HasColdKeys);
        Assert.IsGreaterThan(100 * KeysPerCommand, runner.Keyspace.Data.Memory.CheckpointReserve);
    }
}
