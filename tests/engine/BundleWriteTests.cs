using Marekvs.Abstractions;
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
    public async Task WrittenCollections_StayInTheirBlocksAsRows_UntilACheckpointBundlesThem()
    {
        for (int set = 0; set < Sets; set++)
        {
            Assert.AreEqual(":1\r\n", _runner.Run($"ZADD z{set} 100 member:100"));
            Assert.AreEqual(":1\r\n", _runner.Run($"ZREMRANGEBYRANK z{set} 0 0"));
            Assert.AreEqual(":1\r\n", _runner.Run($"EXPIRE z{set} 1000"));
            Assert.IsTrue(KeyBlock.HasRows(BlockOf($"z{set}")));
        }

        Assert.AreEqual(0, Shard.Table.Counts.Entries);
        int rowBytes = BlockOf("z0").Length;
        await _runner.Keyspace.CheckpointAsync();

        Assert.IsFalse(KeyBlock.HasRows(BlockOf("z0")));
        Assert.IsLessThan(rowBytes / 4, BlockOf("z0").Length);
        Assert.AreEqual(":99\r\n", _runner.Run("ZRANK z0 member:100"));
    }

    [TestMethod]
    [DataRow(false, DisplayName = "until they are idle")]
    [DataRow(true, DisplayName = "until memory is short")]
    public async Task Rows_ThatSeveralWritesHaveChanged_OutlastTheirCheckpoint(bool isMemoryShort)
    {
        const long Now = 1_000_000;
        Data.Memory.BytesMax = long.MaxValue / 4;
        _runner.Run("ZADD z0 100 member:100");
        _runner.Run("EXPIRE z0 1000");
        await _runner.Keyspace.CheckpointAsync();
        Data.Packing.PackIdle(Now);
        _runner.Run("ZADD z0 101 member:101");
        await _runner.Keyspace.CheckpointAsync();
        Data.Packing.PackIdle(Now + 30);
        Assert.AreEqual(":0\r\n", _runner.Run("ZREM z0 absent"));
        Assert.IsTrue(KeyBlock.HasRows(BlockOf("z0")));

        long bytes = Shard.ResidentBytes - BlockOf("z0").Length;
        Data.Memory.BytesMax = isMemoryShort ? MemoryBytes : Data.Memory.BytesMax;
        Data.Packing.PackIdle(Now + (isMemoryShort ? 31 : 60));

        Assert.IsFalse(KeyBlock.HasRows(BlockOf("z0")));
        Assert.AreEqual(bytes, Shard.ResidentBytes - BlockOf("z0").Length);
        Assert.AreEqual(":101\r\n", _runner.Run("ZRANK z0 member:101"));
        Data.Memory.DropClean();
        Assert.AreEqual(":101\r\n", _runner.Run("ZRANK z0 member:101"));
        Assert.AreNotEqual(":-1\r\n", _runner.Run("TTL z0"));
    }

    [TestMethod]
    public void Rows_ThatAreRewrittenForLong_KeepTheirSize()
    {
        _runner.Run("ZADD z0 100 member:100");
        int bytes = BlockOf("z0").Length;
        for (int i = 0; i < 5_000; i++)
        {
            Assert.AreEqual(":1\r\n", _runner.Run($"ZADD z0 CH {i + 0.5} member:{i % 100}"));
        }

        Assert.IsLessThan(bytes * 3 / 2, BlockOf("z0").Length);
    }

    [TestMethod]
    public void Digest_OfAWrittenCollection_IsThatOfItsElements()
    {
        _runner.Run("EXPIRE z0 1000");
        Data.Packing.PackIdle(long.MaxValue);
        _runner.Run("ZADD z0 0.5 member:5 100 member:100");
        _runner.Run("ZREM z0 member:7");

        ReadOnlySpan<ulong> buckets = Data.Partitions.Digest(KeyspaceData.PartitionOf("z0"u8), new ulong[Limits.DigestBuckets]);
        KeyEntry entry = Shard.Find(Data.HashOf("z0"u8), "z0"u8)!;
        Assert.Contains(entry.Elements!.DigestSum, buckets.ToArray());
    }

    private Span<byte> BlockOf(string key)
    {
        byte[] name = System.Text.Encoding.ASCII.GetBytes(key);
        return Shard.Blocks.At(Shard.Table.FindBlock(Data.HashOf(name), name));
    }
}
