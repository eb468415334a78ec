using Marekvs.Modules.Keys;
using Marekvs.Modules.Strings;
using Marekvs.Modules.Zsets;
using Marekvs.Testing;

namespace Marekvs.Storage.Engine.Tests;

/// <summary>Writes to compact collections while memory is nearly full.</summary>
[TestClass]
[TestCategory(Tier.Integration)]
public sealed class BundleWriteTests : IAsyncDisposable
{
    private const long MemoryBytes = 8 * 1024 * 1024;
    private const int Sets = 400;

    /// <summary>The entries that wait to be packed in any case.</summary>
    private const int RecentKeys = 65;

    private readonly KeyspaceRunner _runner =
        new(new RunnerSettings(Shards: 1), new SortedStore(), new StringsModule(), new ZsetsModule(), new KeysModule());

    private KeyspaceData Data => _runner.Keyspace.Data;

    private Shard Shard => Data.Shards[0];

    public ValueTask DisposeAsync() => _runner.DisposeAsync();

    [TestInitialize]
    public async Task FillAsync()
    {
        string members = string.Join(' ', Enumerable.Range(0, 100).Select(static i => $"{i} member:{i}"));
        for (int set = 0; set < Sets; set++)
        {
            _runner.Run($"ZADD z{set} {members}");
        }

        for (int key = 0; key < 6_000; key++)
        {
            _runner.Run($"SET k{key} {new string('v', 1_000)}");
        }

        await _runner.Keyspace.CheckpointAsync();
        Data.Packing.PackIdle(long.MaxValue);
        Data.Memory.BytesMax = MemoryBytes;
        Assert.IsTrue(Data.Memory.IsNearlyFull(Shard));
    }

    [TestMethod]
    public void Collections_WithAFewWritesEach_AreNotExpanded_AndArePackedAgain()
    {
        for (int set = 0; set < Sets; set++)
        {
            Assert.AreEqual(":1\r\n", _runner.Run($"ZADD z{set} 100 member:100"));
            Assert.AreEqual(":1\r\n", _runner.Run($"ZREMRANGEBYRANK z{set} 0 0"));
            Assert.AreEqual(":1\r\n", _runner.Run($"EXPIRE z{set} 1000"));
            Assert.IsNotNull(EntryOf($"z{set}")!.Elements!.Tree.Edited);
        }

        Assert.IsLessThanOrEqualTo(RecentKeys, Shard.Table.Counts.Entries);
        Assert.AreEqual(":99\r\n", _runner.Run("ZRANK z0 member:100"));
    }

    [TestMethod]
    public void Collection_WithManyWritesInARow_IsExpanded_AndStaysUnpacked()
    {
        for (int member = 0; member < 100; member++)
        {
            Assert.AreEqual(":1\r\n", _runner.Run($"ZADD z0 CH {member + 0.5} member:{member}"));
        }

        for (int set = 1; set < Sets; set++)
        {
            _runner.Run($"ZADD z{set} 100 member:100");
        }

        Assert.IsFalse(EntryOf("z0")!.Elements!.Tree.IsView);
    }

    [TestMethod]
    public void Digest_OfAnEditedCollection_IsThatOfItsElements()
    {
        _runner.Run("EXPIRE z0 1000");
        Data.Packing.PackIdle(long.MaxValue);
        _runner.Run("ZADD z0 0.5 member:5 100 member:100");
        _runner.Run("ZREM z0 member:7");

        KeyEntry entry = EntryOf("z0")!;
        Assert.IsNotNull(entry.Elements!.Tree.Edited);
        Assert.AreEqual(new RecordDigests(Data.Types).SumOf(entry), entry.Elements.DigestSum);
    }

    private KeyEntry? EntryOf(string key)
    {
        byte[] name = System.Text.Encoding.ASCII.GetBytes(key);
        return Shard.Table.EntryAt(Shard.Table.Locate(Data.HashOf(name), name));
    }
}
