using Marekvs.Abstractions.Records;
using Marekvs.Testing;

namespace Marekvs.Storage.Engine.Tests;

/// <summary>Ranks in a collection larger than memory.</summary>
[TestClass]
public sealed class ElementRankTests : IAsyncDisposable
{
    private const int Names = 60;

    private readonly KeyspaceRunner _runner = new(
        new RunnerSettings(Shards: 1, ResidentElementsMax: 10), new SortedStore(),
        new BagModule(isIndexed: true, ElementOrder.ByName));

    public ValueTask DisposeAsync() => _runner.DisposeAsync();

    /// <summary>What earlier versions left behind does not count.</summary>
    [TestMethod]
    public async Task Rank_BesideRunsOfAnEarlierCollection_IsRight()
    {
        for (int i = 0; i < Names; i++)
        {
            _runner.Run($"BAG.PUT bag {NameOf(i)} v");
        }

        await _runner.Keyspace.CheckpointAsync();
        ushort partition = KeyAddress.PartitionOf("bag"u8);
        var key = new Abstractions.Crdt.RecordWriter();
        StorageKeys.WriteElement(key, space: 0, ObjectIds.FirstOf(partition) + 1, [StorageKeys.RunTag, 200, .. "n030x"u8]);
        var batch = new Abstractions.Storage.WriteBatch();
        batch.Put(key.Written, RowOf(count: 4));
        _runner.Store.Commit(batch);
        await _runner.CrashAsync();
        for (int i = 0; i < Names; i++)
        {
            Assert.AreEqual($":{i}\r\n", _runner.Run($"BAG.RANK bag {NameOf(i)}"));
        }
    }

    private static byte[] RowOf(ulong count)
    {
        byte[] payload = new byte[sizeof(ulong)];
        System.Buffers.Binary.BinaryPrimitives.WriteUInt64LittleEndian(payload, count);
        var row = new Abstractions.Crdt.RecordWriter();
        new RecordState { Payload = payload, Length = payload.Length }.Write(row);
        return row.ToArray();
    }

    private static string NameOf(int i) => $"n{i:000}";
}
