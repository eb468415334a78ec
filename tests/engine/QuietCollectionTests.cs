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

    /// <summary>Such keys go straight into blocks, but their checkpoints leave garbage.</summary>
    [TestMethod]
    [TestCategory(Tier.Integration)]
    public async Task Load_OfSmallKeys_IsCollectedOnce()
    {
        using var directory = new TemporaryDirectory();
        var modules = new ModuleTable([new BagModule()]);
        var time = new FakeTimeProvider();
        int compactions = 0;
        await using Keyspace keyspace = Open(directory, modules, () => compactions++, time);
        var client = new KeyspaceConnection(1, keyspace, modules);
        for (int i = 0; i < 20_000; i++)
        {
            client.Run($"BAG.PUT k{i} n {new string('v', 200)}");
        }

        for (int tick = 0; tick < 600; tick++)
        {
            time.Advance(TimeSpan.FromMilliseconds(100));
        }

        Assert.AreEqual(1, compactions);
    }

    /// <summary>Packing the keys of a load shrinks the resident data as a mass delete does.</summary>
    [TestMethod]
    [TestCategory(Tier.Integration)]
    public async Task Load_ThatEndsBelowItsPeak_IsCollectedOnceTheNodeIsIdle()
    {
        using var directory = new TemporaryDirectory();
        var modules = new ModuleTable([new BagModule(), new KeysModule()]);
        var time = new FakeTimeProvider();
        int compactions = 0;
        await using Keyspace keyspace = Open(directory, modules, () => compactions++, time);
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

        Assert.AreEqual(1, compactions);
    }

    [TestMethod]
    [DataRow(false, 1, DisplayName = "the memory stays unused")]
    [DataRow(true, 0, DisplayName = "the memory is used again")]
    public async Task MassDelete_OnABusyNode_IsCollectedOnce_AfterHalfAMinute(bool refills, int expected)
    {
        using var directory = new TemporaryDirectory();
        var modules = new ModuleTable([new BagModule(), new KeysModule()]);
        var time = new FakeTimeProvider();
        int compactions = 0;
        await using Keyspace keyspace = Open(directory, modules, () => compactions++, time);
        var client = new KeyspaceConnection(1, keyspace, modules);
        Fill();
        KeepBusy(ticks: 10);
        Assert.AreEqual(":1\r\n", client.Run("DEL b"));

        KeepBusy(ticks: 250);
        Assert.AreEqual(0, compactions);
        if (refills)
        {
            Fill();
        }

        KeepBusy(ticks: 400);
        Assert.AreEqual(expected, compactions);

        void Fill()
        {
            for (int i = 0; i < 5_000; i++)
            {
                client.Run($"BAG.PUT b n{i} {new string('v', 4000)}");
            }
        }

        void KeepBusy(int ticks)
        {
            for (int tick = 0; tick < ticks; tick++)
            {
                time.Advance(TimeSpan.FromMilliseconds(100));
                client.Run("BAG.COUNT b");
            }
        }
    }

    private static Keyspace Open(TemporaryDirectory directory, ModuleTable modules, Action compact, TimeProvider time)
    {
        var options = new KeyspaceOptions
        {
            JournalDirectory = directory.Path,
            SegmentBytes = 8 * 1024 * 1024,
            RunsInline = true,
            Room = new HeapRoom(1L << 30, () => 0, compact, time),
        };
        return Keyspace.Open(options, new SortedStore(), modules.Types, time, new Random(1), NullLogger.Instance);
    }
}
