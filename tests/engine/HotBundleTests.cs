using Marekvs.Modules.Strings;
using Marekvs.Modules.Zsets;
using Marekvs.Storage.Engine.Resident;
using Marekvs.Testing;

namespace Marekvs.Storage.Engine.Tests;

/// <summary>Small collections that are written while memory is nearly full. An eighth of it holds about a hundred of them unpacked.</summary>
[TestClass]
public sealed class HotBundleTests : IAsyncDisposable
{
    private const long MemoryBytes = 8 * 1024 * 1024;
    private const int Sets = 400;

    /// <summary>More than wait to be packed in any case.</summary>
    private const int HotSets = 80;

    private readonly KeyspaceRunner _runner = new(new RunnerSettings(Shards: 1), new SortedStore(), new StringsModule(), new ZsetsModule());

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
    public void FewCollections_WrittenInTurn_StayUnpacked()
    {
        WriteInTurn(0, HotSets);

        Assert.AreEqual(HotSets, Shard.Table.Counts.Entries);
    }

    [TestMethod]
    public void ManyCollections_WrittenInTurn_KeepAnEighthOfMemoryUnpacked()
    {
        WriteInTurn(0, Sets);

        Assert.AreEqual(MemoryBytes / 8, Shard.Hot.Where(static entry => !entry.IsDropped).Sum(static entry => entry.Cost), delta: MemoryBytes / 80);
    }

    [TestMethod]
    public void IdleCollections_OncePacked_MakeRoomForOthers()
    {
        WriteInTurn(HotSets, Sets);
        Data.Packing.PackIdle(long.MaxValue);

        FewCollections_WrittenInTurn_StayUnpacked();
    }

    private void WriteInTurn(int first, int end)
    {
        for (int round = 0; round < 3; round++)
        {
            for (int set = first; set < end; set++)
            {
                Assert.AreEqual(":1\r\n", _runner.Run($"ZADD z{set} CH {round + 0.5} member:5"));
            }
        }
    }
}
