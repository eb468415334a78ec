using Marekvs.Abstractions;
using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Records;
using Marekvs.Modules.Keys;
using Marekvs.Testing;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;

namespace Marekvs.Storage.Engine.Tests;

/// <summary>A full collection stops everybody, so it comes once after a load, when the node has nothing else to do.</summary>
[TestClass]
public sealed class QuietCollectionTests
{
    [TestMethod]
    [TestCategory(Tier.Extended)]
    [DataRow(20_000, "", 1, DisplayName = "after a load")]
    [DataRow(20_000, "client", 0, DisplayName = "not while a client reads")]
    [DataRow(20_000, "glance", 0, DisplayName = "not while a peer glances")]
    [DataRow(20_000, "fetch", 0, DisplayName = "not while a peer fetches")]
    [DataRow(20_000, "survey", 0, DisplayName = "not while a peer counts keys")]
    [DataRow(100, "", 0, DisplayName = "not for little")]
    public async Task Garbage_IsCollectedOnce_WhenTheStoreHasAll(int elements, string reader, int collections)
    {
        using var directory = new TemporaryDirectory();
        var modules = new ModuleTable([new BagModule()]);
        var time = new FakeTimeProvider();
        var store = new SortedStore();
        List<int> rowsAtCollections = [];
        var options = new KeyspaceOptions
        {
            JournalDirectory = directory.Path,
            SegmentBytes = 8 * 1024 * 1024,
            RunsInline = true,
            Room = new HeapRoom(1L << 30, () => 0, () => rowsAtCollections.Add(store.Count), time),
        };
        await using Keyspace keyspace = Keyspace.Open(options, store, modules.Types, time, new Random(1), NullLogger.Instance);
        var client = new KeyspaceConnection(1, keyspace, modules);
        for (int i = 0; i < elements; i++)
        {
            client.Run($"BAG.PUT b n{i} {new string('v', 200)}");
        }

        for (int tick = 0; tick < 600; tick++)
        {
            time.Advance(TimeSpan.FromMilliseconds(100));
            switch (reader)
            {
                case "client":
                    client.Run("BAG.COUNT b");
                    break;
                case "glance":
                    keyspace.Copies.FetchGlanced("b"u8, [Range.All]);
                    break;
                case "fetch":
                    keyspace.Copies.Keep(KeyAddress.PartitionOf("b"u8), "b"u8.ToArray(), static () => { }).Dispose();
                    break;
                case "survey":
                    await keyspace.Copies.ListAsync(new KeyQuery(Space: 0, PartitionSet.None, From: 0, Limit: 0, []), static () => { });
                    break;
            }
        }

        Assert.HasCount(collections, rowsAtCollections);
        Assert.IsTrue(rowsAtCollections.TrueForAll(rows => rows >= elements), "A checkpoint was still to come.");
    }

    /// <summary>Packing the keys of a load shrinks the resident data as a mass delete does.</summary>
    [TestMethod]
    [TestCategory(Tier.Integration)]
    public async Task Load_ThatEndsBelowItsPeak_IsCollectedOnceTheNodeIsIdle()
    {
        using var directory = new TemporaryDirectory();
        var modules = new ModuleTable([new BagModule(), new KeysModule()]);
        var time = new FakeTimeProvider();
        var heap = new RegionHeap(time, 40 << 20);
        await using Keyspace keyspace = Open(directory, modules, heap, time);
        var client = new KeyspaceConnection(1, keyspace, modules);
        for (int i = 0; i < 30_000; i++)
        {
            client.Run($"BAG.PUT k{i} n v");
            client.Run($"BAG.PUT b n{i} {new string('v', 700)}");
        }

        time.Advance(TimeSpan.FromMilliseconds(100));
        client.Run("DEL b");
        for (int tick = 0; tick < 100; tick++)
        {
            time.Advance(TimeSpan.FromMilliseconds(100));
        }

        Assert.AreEqual(1, heap.Compactions);
    }

    [TestMethod]
    [DataRow(40, false, 0, DisplayName = "most regions are free")]
    [DataRow(40, true, 0, DisplayName = "the runtime frees them first")]
    [DataRow(600, false, 1, DisplayName = "survivors are in most regions")]
    public async Task MassDelete_OnABusyNode_IsCompactedOnlyIfNothingElseReturnsItsMemory(int occupiedMegabytes, bool runtimeCollects, int expected)
    {
        using var directory = new TemporaryDirectory();
        var modules = new ModuleTable([new BagModule(), new KeysModule()]);
        var time = new FakeTimeProvider();
        var heap = new RegionHeap(time, (long)occupiedMegabytes << 20);
        await using Keyspace keyspace = Open(directory, modules, heap, time);
        var client = new KeyspaceConnection(1, keyspace, modules);
        for (int i = 0; i < 5_000; i++)
        {
            client.Run($"BAG.PUT b n{i} {new string('v', 4000)}");
        }

        KeepBusy(ticks: 10);
        Assert.AreEqual(":1\r\n", client.Run("DEL b"));
        KeepBusy(ticks: 20);
        Assert.AreEqual(0, heap.YoungCollections, "They would copy data that is still being freed.");
        if (runtimeCollects)
        {
            heap.CollectInBackground();
        }

        KeepBusy(ticks: 580);

        Assert.AreEqual(expected, heap.Compactions);
        Assert.IsLessThanOrEqualTo(40 << 20, heap.CommittedBytes);
        Assert.IsLessThanOrEqualTo(16 << 20, heap.LargestDecommit);

        for (int second = 0; second < 10; second++)
        {
            time.Advance(TimeSpan.FromSeconds(1));
        }

        Assert.AreEqual(expected + 1, heap.Compactions, "An idle node returns the rest.");

        void KeepBusy(int ticks)
        {
            for (int tick = 0; tick < ticks; tick++)
            {
                time.Advance(TimeSpan.FromMilliseconds(100));
                client.Run("BAG.COUNT b");
            }
        }
    }

    /// <summary>Regions that are still being emptied look like fragmentation.</summary>
    [TestMethod]
    public async Task MassDelete_ThatGoesOnDuringTheRelease_IsNotCompactedYet()
    {
        using var directory = new TemporaryDirectory();
        var modules = new ModuleTable([new BagModule(), new KeysModule()]);
        var time = new FakeTimeProvider();
        var heap = new RegionHeap(time, 600 << 20);
        await using Keyspace keyspace = Open(directory, modules, heap, time);
        var client = new KeyspaceConnection(1, keyspace, modules);
        for (int i = 0; i < 6_000; i++)
        {
            client.Run($"BAG.PUT b{i / 5000} n{i} {new string('v', 4000)}");
        }

        RunWhile(() => true, ticks: 10);
        client.Run("DEL b0");
        RunWhile(() => heap.LastFullCollection == 0, ticks: 400);
        client.Run("DEL b1");
        RunWhile(() => true, ticks: 250);
        Assert.AreEqual(0, heap.Compactions);

        RunWhile(() => heap.Compactions == 0, ticks: 300);
        Assert.AreEqual(1, heap.Compactions);

        void RunWhile(Func<bool> goesOn, int ticks)
        {
            for (int tick = 0; tick < ticks && goesOn(); tick++)
            {
                time.Advance(TimeSpan.FromMilliseconds(100));
                client.Run("BAG.COUNT b0");
            }
        }
    }

    private static Keyspace Open(TemporaryDirectory directory, ModuleTable modules, RegionHeap heap, TimeProvider time)
    {
        var options = new KeyspaceOptions
        {
            JournalDirectory = directory.Path,
            SegmentBytes = 8 * 1024 * 1024,
            RunsInline = true,
            Room = new HeapRoom(1L << 30, () => 0, heap.Compact, time),
            Process = heap,
        };
        return Keyspace.Open(options, new SortedStore(), modules.Types, time, new Random(1), NullLogger.Instance);
    }
}
