using Marekvs.EndToEnd.Wire;
using Marekvs.Testing;
using Marekvs.Testing.Processes;

namespace Marekvs.EndToEnd.Faults;

/// <summary>A replica with a full disk refuses its peer's writes, but not its deletes.</summary>
[TestClass]
[TestCategory(Tier.Extended)]
public sealed class FullReplicaTests : IDisposable
{
    private const int ValueBytes = 100_000;

    private readonly FullDiskNodes _nodes = new()
    {
        Settings = { ["MAREKVS_STORAGE_COMPRESSION"] = "none", ["MAREKVS_PARTIAL"] = "false", ["MAREKVS_REPLICAS"] = "2" },
    };

    /// <summary>The writes are shorter than the deletes, so none of those would fit into what they leave of the journal.</summary>
    [TestMethod]
    [DataRow("FLUSHALL", 0)]
    [DataRow("DEL string hash list; HDEL partly b", 2)]
    [DataRow("UNLINK string; HDEL hash a b; LPOP list 2; HDEL partly b", 2)]
    public async Task FullDisk_TakesDeletesFromItsPeer(string deletes, int keysLeft)
    {
        using NodeProcess peer = await _nodes.StartOnRoomyDiskAsync(1);
        _nodes.Settings["MAREKVS_SEGMENT"] = "1mb";
        using NodeProcess replica = await _nodes.StartOnSmallDiskAsync(2);
        using RespClient writer = peer.Connect(), reader = replica.Connect();
        await FullDiskNodes.AwaitServingAsync(writer, reader);
        Run(writer, "SET string v; HSET hash a 1 b 2; RPUSH list a b; HSET partly a 1 b 2");
        await Eventually.HoldsAsync("the replica has the keys", () => reader.Call("DBSIZE").Integer == 5);
        _nodes.Disk.Fill();
        await Eventually.HoldsAsync("the replica's journal is full", () =>
        {
            Enumerable.Range(0, 2000).ToList().ForEach(_ => writer.Call("SET", "k", ""));
            return IsFull(reader);
        });
        Assert.AreEqual(5, reader.Call("DBSIZE").Integer);

        Run(writer, deletes);

        await Eventually.HoldsAsync("the replica has deleted them", () =>
            reader.Call("DBSIZE").Integer == keysLeft && reader.Call("HEXISTS", "partly", "b").Integer == 0);
    }

    /// <summary>The replica lags by many windows, and most partitions have keys that it cannot take.</summary>
    [TestMethod]
    [DataRow(false)]
    [DataRow(true)]
    public async Task FullOfItsOwnData_KeysDeletedOnItsPeer_CatchesUp(bool restarts)
    {
        const int Keys = 2200;
        const int Left = 200;
        using NodeProcess peer = await _nodes.StartOnRoomyDiskAsync(1), replica = await _nodes.StartOnSmallDiskAsync(2);
        using RespClient writer = peer.Connect();
        using (RespClient reader = replica.Connect())
        {
            await FullDiskNodes.AwaitServingAsync(writer, reader);
        }

        SampleData.Write(writer, 0, Keys, ValueBytes);
        await Reconnecting.HoldsAsync("the replica's disk is full", Eventually.Patience, replica, IsFull);
        if (restarts)
        {
            replica.Kill();
            await replica.RestartAsync();
        }

        Assert.AreEqual(Keys - Left, writer.Call(["DEL", .. Enumerable.Range(0, Keys - Left).Select(SampleData.Key)]).Integer);

        await Reconnecting.HoldsAsync(
            "the replica has caught up",
            2 * Eventually.Patience,
            replica,
            static reader => reader.Call("DBSIZE") is { IsError: false, Integer: Left + 1 } && !IsFull(reader),
            static reader => SampleData.AssertAllThere(reader, Keys - Left, Left, ValueBytes));
    }

    /// <summary>Each has writes that the other has no room for, so neither can catch up.</summary>
    [TestMethod]
    public async Task AllFull_WhenShardedAndRestarted_OneServesDeletes()
    {
        (_nodes.Settings["MAREKVS_PARTIAL"], _nodes.Settings["MAREKVS_SEGMENT"]) = ("true", "1mb");
        using NodeProcess first = await _nodes.StartOnSmallDiskAsync(1), second = await _nodes.StartOnSmallDiskAsync(2);
        NodeProcess[] nodes = [first, second];
        using (RespClient writer = first.Connect(), reader = second.Connect())
        {
            await FullDiskNodes.AwaitServingAsync(writer, reader);
        }

        second.Kill();
        await WriteAloneAsync(first, from: 0);
        await second.RestartAsync();
        await WriteAloneAsync(second, from: 100);
        using (FileStream ballast = File.OpenWrite(_nodes.Disk.Fill()))
        {
            ballast.SetLength(ballast.Length - (10 * 1024 * 1024));
        }

        await Task.WhenAll(nodes.Select(static node => node.RestartAsync()));

        await Eventually.HoldsAsync("a node takes a flush", () => Array.Exists(nodes, static node =>
        {
            using RespClient client = node.Connect();
            return !client.Call("FLUSHALL").IsError;
        }));
    }

    /// <summary>Each key has one owner, and each node has about half of them.</summary>
    [TestMethod]
    public async Task AllFull_WhenSharded_RemoteKeysCanBeReadAndDeleted()
    {
        const int Keys = 200;
        (_nodes.Settings["MAREKVS_PARTIAL"], _nodes.Settings["MAREKVS_REPLICAS"]) = ("true", "1");
        using NodeProcess first = await _nodes.StartOnSmallDiskAsync(1), second = await _nodes.StartOnSmallDiskAsync(2);
        using RespClient writer = first.Connect(), client = second.Connect();
        await FullDiskNodes.AwaitServingAsync(writer, client);
        SampleData.Write(writer, 0, Keys, valueBytes: 4000);
        await _nodes.Disk.FillToReserveAsync(writer, client);

        SampleData.AssertAllThere(client, 0, Keys, valueBytes: 4000);
        Assert.AreEqual($":{Keys}", SampleData.Answer(client.Call(["DEL", .. Enumerable.Range(0, Keys).Select(SampleData.Key)])));
    }

    /// <summary>A third of the keys are remote for the reader, and the full node is the first owner of half of those.</summary>
    [TestMethod]
    public async Task FullDisk_WhenSharded_OtherNodesReadFromTheOwnerThatHasTheWrites()
    {
        const int Keys = 300;
        (_nodes.Settings["MAREKVS_PARTIAL"], _nodes.Settings["MAREKVS_SEGMENT"]) = ("true", "1mb");
        using NodeProcess first = await _nodes.StartOnRoomyDiskAsync(1), full = await _nodes.StartOnSmallDiskAsync(2), third = await _nodes.StartOnRoomyDiskAsync(3);
        using RespClient writer = first.Connect(), client = full.Connect(), reader = third.Connect();
        await FullDiskNodes.AwaitServingAsync(writer, client, reader);
        SampleData.Write(writer, 0, Keys / 2, valueBytes: 10);
        await Eventually.HoldsAsync("the reader has the first keys", () => SampleData.Faults(reader, Enumerable.Range(0, Keys / 2), valueBytes: 10).Count == 0);

        // The second use caches them.
        SampleData.Faults(reader, Enumerable.Range(0, Keys / 2), valueBytes: 10);
        _nodes.Disk.Fill();
        await Eventually.HoldsAsync("its journal is full", () =>
        {
            SampleData.Write(writer, Keys, Keys, valueBytes: 1000);
            return IsFull(client);
        });

        SampleData.Write(writer, 0, Keys, valueBytes: 2000);

        await Eventually.HoldsAsync("the reader lists all keys", () => reader.Call("KEYS", "sample:*").Items.Count == 2 * Keys);
        await Eventually.HoldsAsync(
            "the reader has all values, before its leases are renewed", Eventually.Patience / 2, () => SampleData.Faults(reader, Enumerable.Range(0, Keys), valueBytes: 2000).Count == 0);
        Assert.IsTrue(IsFull(client));
    }

    /// <summary>The new nodes take about half of the partitions. The full one lacks some of its peer's writes.</summary>
    [TestMethod]
    [DataRow(false)]
    [DataRow(true)]
    public async Task FullDisk_AfterNodesAreAdded_DropsTheMigratedPartitions(bool restarts)
    {
        const int Keys = 1800;
        const string Dropped = "cluster_partitions_dropped_total";
        (_nodes.Settings["MAREKVS_PARTIAL"], _nodes.Settings["MAREKVS_DROP_SECONDS"]) = ("auto", "1");
        using NodeProcess peer = await _nodes.StartOnRoomyDiskAsync(1), full = await _nodes.StartOnSmallDiskAsync(2);
        using (RespClient writer = peer.Connect(), client = full.Connect())
        {
            await FullDiskNodes.AwaitServingAsync(writer, client);
            SampleData.Write(writer, 0, Keys, ValueBytes);
        }

        await Reconnecting.HoldsAsync("its disk is full", Eventually.Patience, full, IsFull, FillJournal);
        if (restarts)
        {
            full.Kill();
            await full.RestartAsync();
        }

        using NodeProcess third = await _nodes.StartOnRoomyDiskAsync(3), fourth = await _nodes.StartOnRoomyDiskAsync(4);

        await Reconnecting.HoldsAsync("it has dropped them", 2 * Eventually.Patience, full, static client =>
            client.Call("INFO", "cluster").Text.Contains(Dropped, StringComparison.Ordinal) && ServerFigures.InfoNumber(client, Dropped) > 1500);

        using RespClient reader = third.Connect();
        await Eventually.HoldsAsync("no key is lost", () => SampleData.Faults(reader, Enumerable.Range(0, Keys), ValueBytes).Count == 0);
    }

    public void Dispose() => _nodes.Dispose();

    /// <summary>Takes the room that longer entries have left.</summary>
    private static void FillJournal(RespClient client)
    {
        while (!client.Call("SET", "k", "").IsError)
        {
        }
    }

    private static void Run(RespClient client, string commands) =>
        Array.ForEach(commands.Split("; "), command => Assert.IsFalse(client.Call(command.Split(' ')).IsError, command));

    private static bool IsFull(RespClient client) =>
        client.Call("INFO", "persistence").Text.Contains("aof_last_write_status:err", StringComparison.Ordinal);

    private static async Task WriteAloneAsync(NodeProcess node, int from)
    {
        using RespClient client = node.Connect();
        await Eventually.HoldsAsync("it serves alone", () => !client.Call("SET", "k", "").IsError);

        // More than half of a segment.
        SampleData.Write(client, from, 7, ValueBytes);
        node.Kill();
    }
}
