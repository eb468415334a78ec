using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Records;
using Marekvs.Abstractions.Storage;
using Marekvs.Modules.Hashes;
using Marekvs.Modules.Keys;
using Marekvs.Modules.Strings;
using Marekvs.Storage.Engine.Export;
using Marekvs.Storage.Engine.Resident;
using Marekvs.Testing;

namespace Marekvs.Storage.Engine.Tests;

/// <summary>Which rows reads and key listings touch, and that deleted keys leave none.</summary>
[TestClass]
public sealed class HeadRowTests : IAsyncDisposable
{
    private static readonly string Large = new('v', KeyRows.InlineValueBytesMax);

    private readonly KeyspaceRunner _runner = new(
        new RunnerSettings(ResidentElementsMax: 4), new SortedStore(), new StringsModule(), new HashesModule(), new KeysModule());

    private SortedStore Store => (SortedStore)_runner.Store;

    public ValueTask DisposeAsync() => _runner.DisposeAsync();

    [TestMethod]
    [DataRow("SET k v", "GET k")]
    [DataRow("HSET k f v g w", "HGET k f")]
    public async Task ColdRead_OfASmallKey_ReadsOneRow(string write, string read)
    {
        await UnloadAfterAsync(write, "EXPIRE k 100");
        Assert.AreEqual(("$1\r\nv\r\n", 1L), RunCounted(read));
    }

    [TestMethod]
    public async Task LargeValue_HasItsOwnRow_UntilItShrinks()
    {
        await UnloadAfterAsync($"SET k {Large}");
        Assert.AreEqual(("*1\r\n$1\r\nk\r\n", 1L), RunCounted("KEYS *"));
        Assert.AreEqual(($"${Large.Length}\r\n{Large}\r\n", 2L), RunCounted("GET k"));
        await UnloadAfterAsync("SET k v", $"SET other {Large}");
        await UnloadAfterAsync("DEL other");
        Assert.AreEqual(1, CountRows());
    }

    [TestMethod]
    public async Task PagedCollection_ThatLosesItsLastElement_LeavesNoRow()
    {
        await UnloadAfterAsync("HSET k a 1 b 2 c 3 d 4 e 5");
        await UnloadAfterAsync("HDEL k a b c d e");
        Assert.AreEqual(0, CountRows());
    }

    [TestMethod]
    public async Task ObjectIds_AreNotReused_AfterACrashWithinACheckpoint()
    {
        await UnloadAfterAsync("HSET {p}1 a 1 b 2 c 3 d 4 e 5");
        await _runner.CrashAsync(withinCheckpoint: true);
        await UnloadAfterAsync("HSET {p}2 a 6 b 7 c 8 d 9 e 0");
        Assert.AreEqual(12, CountRows());
    }

    [TestMethod]
    [DataRow(0, 1)]
    [DataRow(1, 0)]
    [DataRow(2, 1)]
    public async Task SmallDatabase_BesideALargeOne_IsListedInOneCall_FromItsOwnRows(int small, int large)
    {
        _runner.Connection.Database = large;
        _runner.Run("MSET " + string.Join(' ', Enumerable.Range(0, 4000)));
        _runner.Connection.Database = small;
        _runner.Run("MSET " + string.Join(' ', Enumerable.Range(0, 20)));
        string all = _runner.Run("KEYS *");
        Assert.StartsWith("*10\r\n", all);
        Assert.AreEqual("*2\r\n$1\r\n0\r\n" + all, _runner.Run("SCAN 0"));

        await UnloadAfterAsync();
        Assert.AreEqual((all, 10L), RunCounted("KEYS *"));
        Assert.AreEqual(("*2\r\n$1\r\n0\r\n" + all, 10L), RunCounted("SCAN 0"));
        (string drawn, long rows) = RunCounted("RANDOMKEY");
        Assert.Contains(drawn, all);
        Assert.IsLessThanOrEqualTo(10, rows);

        // What a peer asks for when the cluster is sharded.
        long before = Store.RowsRead;
        KeyListing? listing = await _runner.Keyspace.Copies.ListAsync(
            new KeyQuery(small, PartitionSet.All, From: 0, Limit: 100, [(byte)'*']), static () => { });
        Assert.AreEqual((10, 10L), (listing!.Keys.Count, Store.RowsRead - before));
    }

    [TestMethod]
    [DataRow(false)]
    [DataRow(true)]
    public async Task RandomKey_IsFair_WhenMostKeysShareAHashTag(bool isCold)
    {
        _runner.Run("MSET " + string.Join(' ', Enumerable.Range(0, 100).Select(i => i < 90 ? $"{{p}}{i} v" : $"{i} v")));
        await (isCold ? UnloadAfterAsync() : Task.CompletedTask);
        int[] draws = [.. Enumerable.Range(0, 1500).CountBy(_ => _runner.Run("RANDOMKEY")).Select(pair => pair.Value)];
        Assert.HasCount(100, draws);
        Assert.IsLessThan(45, draws.Max());
    }

    [TestMethod]
    public void KeysCreatedInATransaction_AreListedInIt() => Assert.AreEqual(
        "*3\r\n+OK\r\n*1\r\n$1\r\nk\r\n$1\r\nk\r\n", _runner.Connection.RunTransaction([["SET", "k", "v"], ["KEYS", "*"], ["RANDOMKEY"]]));

    [TestMethod]
    public void DeferredHeads_ComeBySpaceAndObjectId_FromSeveralRuns()
    {
        using var heads = new ExternalSort<DeferredHead>(
            DeferredHead.Compare, wanted: long.MaxValue, bytesMax: 1000, static () => new MemoryStream());
        foreach (int i in Enumerable.Range(0, 100).Select(i => i * 37 % 100))
        {
            heads.Add(new DeferredHead(StoredName.Of(space: i / 50, [(byte)i]), Home: 0, (ulong)(i % 50), new byte[i]));
        }

        CollectionAssert.AreEqual(
            Enumerable.Range(0, 100).Select(i => (i, i)).ToArray(),
            heads.Complete().Select(key => ((int)key.Name[^1], key.Head.Length)).ToArray());
    }

    private async Task UnloadAfterAsync(params string[] commands)
    {
        Array.ForEach(commands, command => _runner.Run(command));
        await _runner.Keyspace.ReloadAsync();
    }

    private (string Reply, long Rows) RunCounted(string command)
    {
        long before = Store.RowsRead;
        return (_runner.Run(command), Store.RowsRead - before);
    }

    private int CountRows()
    {
        using IStoreScan scan = Store.Scan([StorageKeys.Heads], [StorageKeys.Slices]);
        return Enumerable.Range(0, int.MaxValue).TakeWhile(_ => scan.MoveNext()).Count();
    }
}
