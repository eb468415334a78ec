using Marekvs.Abstractions;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Storage;
using Marekvs.Modules.Keys;
using Marekvs.Modules.Strings;
using Marekvs.Testing;

namespace Marekvs.Storage.Engine.Tests;

/// <summary>How checkpoints store the counts and the digest of a well-filled partition.</summary>
[TestClass]
public sealed class SliceRowTests : IAsyncDisposable
{
    private const int Keys = 300;
    private static readonly ushort Partition = KeyspaceData.PartitionOf("p"u8);
    private static readonly byte[] Row = StorageKeys.Slice(space: 0, Partition);

    private readonly KeyspaceRunner _runner = new(new StringsModule(), new KeysModule());

    [TestInitialize]
    public Task FillAsync() => CheckpointAfterAsync("MSET " + string.Join(' ', Enumerable.Range(0, Keys).Select(i => $"{{p}}{i} v")));

    public ValueTask DisposeAsync() => _runner.DisposeAsync();

    [TestMethod]
    public async Task OneChangedKey_WritesOneBucket()
    {
        byte[] full = _runner.Store.Get(Row)!;
        await CheckpointAfterAsync("SET {p}1 w");
        CollectionAssert.AreEqual(full, _runner.Store.Get(Row));
        Assert.HasCount(25 + 9 + 9, _runner.Store.Get([.. Row, 0])!);
    }

    [TestMethod]
    public async Task BulkLoad_KeepsWhatTheDeltaRowSaid()
    {
        await CheckpointAfterAsync("DEL {p}1");
        var batch = new WriteBatch();
        SliceRows.Add(Row, new Slice { Keys = 5 }, _runner.Store, batch, new RecordWriter());
        _runner.Store.Load(batch);
        AssertStored(keys: Keys + 4);
    }

    [TestMethod]
    public async Task StoredSlice_MatchesMemory_AfterFailedCheckpointsAndRestarts()
    {
        var random = new Random(1);
        var store = (SortedStore)_runner.Store;
        for (int step = 1; step <= 150; step++)
        {
            for (int left = random.Next(20); left > 0; left--)
            {
                _runner.Run($"{(random.Next(3) == 0 ? "DEL" : "SET")} {{p}}{random.Next(Keys)} v");
            }

            if (store.FailsCommits = random.Next(3) == 0)
            {
                await Assert.ThrowsExactlyAsync<StorageException>(() => _runner.Keyspace.CheckpointAsync());
                store.FailsCommits = false;
            }

            await (step % 40 == 0 ? _runner.ReopenAsync() : _runner.Keyspace.CheckpointAsync());
            AssertStored(_runner.Keyspace.Data.Keys);
        }
    }

    private Task CheckpointAfterAsync(string command)
    {
        _runner.Run(command);
        return _runner.Keyspace.CheckpointAsync();
    }

    private void AssertStored(long keys)
    {
        Slice stored = SliceRows.ReadAll(_runner.Store).Single(slice => slice.Partition == Partition).Slice;
        ulong[] difference = new ulong[Limits.DigestBuckets];
        _runner.Keyspace.Data.Partitions.Digest(Partition, difference);
        stored.Digest.AddTo(difference);
        Assert.AreEqual(keys, stored.Keys);
        Assert.IsFalse(difference.AsSpan().ContainsAnyExcept(0UL));
    }
}
