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
    private const long OccupiedBytes = 40 << 20;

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
        var heap = new RegionHeap(time, OccupiedBytes);
        var options = new KeyspaceOptions
        {
            JournalDirectory = directory.Path,
            RunsInline = true,
            Room = new HeapRoom(1L << 30, () => 0, heap.Compact, time),
            Process = heap,
        };
        await using Keyspace keyspace = Keyspace.Open(options, store, modules.Types, time, new Random(1), NullLogger.Instance);
        var client = new KeyspaceConnection(1, keyspace, modules);
        string[] keys = [.. Enumerable.Range(0, Keys).Select(i => $"{{slot}}{i}")];
        string value = new('v', 100_000);
        Array.ForEach(keys, key => client.Run($"SET {key} {value}"));
        await keyspace.CheckpointAsync();
        time.Advance(TimeSpan.FromMilliseconds(100));
        Assert.IsGreaterThan(OccupiedBytes, heap.CommittedBytes);

        Array.ForEach([.. keys.Select(key => delete.Replace("{key}", key, StringComparison.Ordinal)).Distinct()], line => client.Run(line));
        for (int tick = 0; tick < 600; tick++)
        {
            time.Advance(TimeSpan.FromMilliseconds(100));
            if (meanwhile.Length > 0)
            {
                client.Run(meanwhile);
            }
        }

        Assert.IsLessThanOrEqualTo(OccupiedBytes, heap.CommittedBytes);
        Assert.AreEqual(meanwhile.Length == 0 ? 1 : 0, heap.Compactions, "Only an idle node compacts its heap.");
        Assert.AreEqual(store.Count, store.RowsAtReclaim);
        Assert.IsLessThan(Keys / 10, store.Count);
    }
}
