using Marekvs.Testing;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;

namespace Marekvs.Storage.Engine.Tests;

/// <summary>The disk refuses to sync the journal, once: the next sync would succeed without the pages that were lost.
/// </summary>
[TestClass]
public sealed class JournalFailureTests
{
    private bool _refuses;

    [TestMethod]
    public async Task Checkpoint_SyncRefused_EndsWritesForGood()
    {
        using var directory = new TemporaryDirectory();
        var store = new SortedStore();
        await using Keyspace keyspace = Open(directory, store);
        var client = new KeyspaceConnection(1, keyspace, Modules);
        Assert.AreEqual(":1\r\n", client.Run("BAG.PUT b before 1"));

        _refuses = true;
        await Assert.ThrowsExactlyAsync<IOException>(() => keyspace.CheckpointAsync());
        _refuses = false;

        StringAssert.StartsWith(client.Run("BAG.PUT b after 1"), "-MISCONF ", StringComparison.Ordinal);
        await Assert.ThrowsExactlyAsync<IOException>(() => keyspace.CheckpointAsync());
        long end = keyspace.Statistics.JournalBytes;
        await Assert.ThrowsExactlyAsync<IOException>(() => keyspace.WhenSynced(end).AsTask());
        Assert.IsGreaterThan(0, keyspace.Statistics.UnsyncedBytes);
        Assert.IsFalse(keyspace.Statistics.IsWritable);
        Assert.AreEqual("$1\r\n1\r\n", client.Run("BAG.GET b before"));
        await keyspace.WhenFailed.WaitAsync(TimeSpan.FromMinutes(1));
        Assert.IsNull(store.Get(StorageKeys.Slice(space: 0, Abstractions.Records.KeyAddress.PartitionOf("b"u8))));
    }

    [TestMethod]
    public async Task Open_AfterASyncWasRefused_WritesAnewBeforeItCounts()
    {
        using var directory = new TemporaryDirectory();
        var store = new SortedStore();
        await using (Keyspace keyspace = Open(directory, store))
        {
            new KeyspaceConnection(1, keyspace, Modules).Run("BAG.PUT b before 1");
            _refuses = true;
        }

        Assert.ThrowsExactly<IOException>(() => Open(directory, store));

        _refuses = false;
        await using Keyspace again = Open(directory, store);
        Assert.AreEqual(0, again.Statistics.UnsyncedBytes);
        Assert.AreEqual("$1\r\n1\r\n", new KeyspaceConnection(1, again, Modules).Run("BAG.GET b before"));
    }

    private static ModuleTable Modules { get; } = new([new BagModule()]);

    private Keyspace Open(TemporaryDirectory directory, SortedStore store)
    {
        var options = new KeyspaceOptions
        {
            JournalDirectory = directory.Path,
            SegmentBytes = 1024 * 1024,
            BackgroundWork = false,
            SyncFile = (_, name) =>
            {
                if (_refuses)
                {
                    throw new IOException($"{name}: no");
                }
            },
        };
        return Keyspace.Open(
            options, store, Modules.Types, new FakeTimeProvider(), new Random(1), NullLogger.Instance);
    }
}
