using System.Text;
using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Records;
using Marekvs.Modules.Strings;
using Marekvs.Testing;

namespace Marekvs.Storage.Engine.Tests.Replication;

/// <summary>A peer takes a key that is not listed for deleted.</summary>
[TestClass]
public sealed class KeyListingTests
{
    [TestMethod]
    public async Task ListKeys_WhileACheckpointCarriesAKeyToTheStore_HasIt()
    {
        var store = new SortedStore();
        await using var runner = new KeyspaceRunner(new RunnerSettings(), store, new StringsModule());
        runner.Run("SET k value");
        store.AfterScanOpened = () =>
        {
            store.AfterScanOpened = null;
            runner.Keyspace.CheckpointAsync().GetAwaiter().GetResult();
        };

        byte[] all = [.. Enumerable.Repeat(byte.MaxValue, Abstractions.Limits.DigestBuckets / 8)];
        IReadOnlyList<KeyDigest> listed = ((IReplica)runner.Keyspace).Partitions.ListKeys(KeyAddress.PartitionOf("k"u8), all);
        Assert.IsNull(store.AfterScanOpened);
        Assert.AreEqual("k", string.Join(' ', listed.Select(key => Encoding.ASCII.GetString(key.Name))));
    }
}
