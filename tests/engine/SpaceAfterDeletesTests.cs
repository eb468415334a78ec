using Marekvs.Abstractions;
using Marekvs.Modules.Keys;
using Marekvs.Modules.Strings;
using Marekvs.Testing;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;

namespace Marekvs.Storage.Engine.Tests;

/// <summary>The memory and disk space of deleted keys come back by themselves.</summary>
[TestClass]
public sealed class SpaceAfterDeletesTests
{
    private const int Keys = 200;

    [TestMethod]
    [DataRow("DEL {key}", "")]
    [DataRow("DEL {key}", "INCR other")]
    [DataRow("PEXPIRE {key} 10", "GET other")]
    [DataRow("FLUSHDB", "")]
    public async Task MassDelete_IsFollowedByCollectionAndCompaction_WithinAMinute(string delete, string meanwhile)
    {
        using var directory = new TemporaryDirectory();
        var modules = new ModuleTable([new StringsModule(), new KeysModule(), new FlushModule()]);
        var time = new FakeTimeProvider();
        var store = new SortedStore();
        int compactions = 0;
        var options = new KeyspaceOptions
        {
            JournalDirectory = directory.Path,
            RunsInline = true,
            Room = new HeapRoom(1L << 30, () => 0, () => compactions++, time),
        };
        await using Keyspace keyspace = Keyspace.Open(options, store, modules.Types, time, new Random(1), NullLogger.Instance);
        var client = new KeyspaceConnection(1, keyspace, modules);
        string[] keys = [.. Enumerable.Range(0, Keys).Select(i => $"{{slot}}{i}")];
        string value = new('v', 100_000);
        Array.ForEach(keys, key => client.Run($"SET {key} {value}"));
        await keyspace.CheckpointAsync();
        time.Advance(TimeSpan.FromMilliseconds(100));
        Assert.AreEqual(0, compactions);

        Array.ForEach([.. keys.Select(key => delete.Replace("{key}", key, StringComparison.Ordinal)).Distinct()], line => client.Run(line));
        for (int tick = 0; tick < 600; tick++)
        {
            time.Advance(TimeSpan.FromMilliseconds(100));
            if (meanwhile.Length > 0)
            {
                client.Run(meanwhile);
            }
        }

        Assert.AreEqual(1, compactions);
        Assert.AreEqual(store.Count, store.RowsAtReclaim);
        Assert.IsLessThan(Keys / 10, store.Count);
    }
}
