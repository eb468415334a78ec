using System.Text;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Rdb;
using Marekvs.Testing;
using static Marekvs.Storage.Engine.Tests.Replication.PacedReplication;

namespace Marekvs.Storage.Engine.Tests.Replication;

/// <summary>A lagging replica gets keys whose TTL has ended, and writes that another node has made since. It keeps both, in bounded memory,
/// until it knows whether the TTL was cancelled.</summary>
[TestClass]
[TestCategory(Tier.Integration)]
public sealed class HiddenContentTests : IAsyncDisposable
{
    private const int Budget = 1024 * 1024;
    private const int Keys = 600;
    private const int ListedMax = 300;
    private const string Create = "ZADD k# 1 old;PEXPIRE k# 1000";
    private const string Add = "ZADD k# 2 new";

    private static readonly string Last = $"k{Keys - 1}";

    private readonly Sites _sites = new(3, new RunnerSettings(Shards: 1, SegmentBytes: 16 * Budget, MemoryMax: Budget));

    /// <summary>Writes the keys with their TTL.</summary>
    private KeyspaceRunner Early => _sites.A;

    private KeyspaceRunner Replica => _sites.B;

    /// <summary>Writes them after the TTL, without having seen it.</summary>
    private KeyspaceRunner Later => _sites.C;

    public ValueTask DisposeAsync() => _sites.DisposeAsync();

    [TestMethod]
    [DataRow(Create, Add, "ZRANGE k# 0 -1", "*1\r\n$3\r\nnew\r\n", false)]
    [DataRow(Create, Add, "ZRANGE k# 0 -1", "*1\r\n$3\r\nnew\r\n", true)]
    [DataRow("INCRBY k# 10;PEXPIRE k# 1000", "INCR k#", "GET k#", "$1\r\n1\r\n", false)]
    [DataRow(Create, Add + ";ZREM k# new", "EXISTS k#", ":0\r\n", false)]
    public async Task ManyKeys_LeaveMemory_AndShowOnlyTheLaterWrites(string early, string later, string read, string reply, bool isOvertaken)
    {
        await ReceiveAsync(early, later, isOvertaken);
        await AssertUnloadedAsync();
        AssertEach(read, reply);

        await CrashAsync(Replica);
        await AssertUnloadedAsync();
        AssertEach(read, reply);

        await StabilizeAsync(Replica);
        AssertEach(read, reply);
        bool exists = reply != ":0\r\n";
        AssertEach("PTTL k#", exists ? ":-1\r\n" : ":-2\r\n");
        Assert.AreEqual(exists ? Keys : 0, Replica.Keyspace.Data.Keys);
        Assert.AreEqual((0, 0), (CountRows(Replica, StorageKeys.TombstoneSpace), Replica.Keyspace.Data.Tombstones.Count));
    }

    [TestMethod]
    [DataRow(Add, "old new")]
    [DataRow(Add + ";ZREM k# new", "old")]
    public async Task CancelledTtl_BringsTheOldContentBack(string later, string members)
    {
        await ReceiveAsync(Create, later);
        await AssertUnloadedAsync();

        RunForEach(Later, "ZADD k# 3 last");
        await PullAsync(Replica, Later);
        RunForEach(Early, "PERSIST k#");
        await PullAsync(Replica, Early);
        await StabilizeAsync(Replica);

        AssertEach("ZRANGE k# 0 -1", Resp.Bulks([.. members.Split(' '), "last"]));
    }

    /// <summary>They are too few to fill the table, and have element rows.</summary>
    [TestMethod]
    public async Task FewLargerKeys_ShowOnlyTheLaterWrites()
    {
        const int Count = 10;
        string members = string.Join(' ', Enumerable.Range(0, 100).Select(static i => $"1 {i}{new string('o', 200)}"));
        await ReceiveAsync($"ZADD k# {members};PEXPIRE k# 1000", Add, keys: Count);
        await AssertUnloadedAsync();

        AssertEach("ZRANGE k# 0 -1", Resp.Bulks("new"), Count);
        string file = Export();
        Assert.AreEqual((Count, 0), (file.AsSpan().Count("new"), file.AsSpan().Count("oo")));
    }

    [TestMethod]
    public async Task KeysOnDisk_AreListedAndExported_AsClientsSeeThem()
    {
        await ReceiveAsync(Create, Add);
        await AssertUnloadedAsync();

        string file = Export();
        Assert.AreEqual((Keys, 0), (file.AsSpan().Count("new"), file.AsSpan().Count("old")));
        Assert.StartsWith($"*{Keys}\r\n", Replica.Run("KEYS *"));
        Assert.AreEqual(Resp.Bulks("new"), Replica.Run($"ZUNION {Keys} {string.Join(' ', Enumerable.Range(0, Keys).Select(static i => $"k{i}"))}"));
    }

    [TestMethod]
    public async Task KeyOnDisk_ThatAClientEmpties_LeavesNoRow()
    {
        await ReceiveAsync(Create, Add);
        await AssertUnloadedAsync();

        RunForEach(Replica, "ZREM k# new");
        await AssertUnloadedAsync();
        await StabilizeAsync(Replica);

        Assert.AreEqual(":0\r\n", Replica.Run($"EXISTS k0 {Last}"));
        Assert.AreEqual((0, 0), (CountRows(Replica, StorageKeys.TombstoneSpace), CountRows(Replica, StorageKeys.Heads)));
    }

    /// <summary>The TTL ends while the replica is down, and only a counter's reset lists the key. </summary>
    [TestMethod]
    [DataRow(false)]
    [DataRow(true)]
    public async Task HiddenElements_OfAPagedKey_ArePurgedAfterAStart(bool isStored)
    {
        await using var sites = new Sites(3, new RunnerSettings(ResidentElementsMax: 16));
        sites.A.Run("ZADD z " + string.Join(' ', Enumerable.Range(0, 30).Select(static i => $"{i} m{i}")));
        RunForEach(sites.A, "ZINCRBY z 1 gone;ZREM z gone;PEXPIRE z 1000", keys: 1);
        sites.C.Advance(2000);
        sites.C.Run("ZADD z 1 new");
        await PullAsync(sites.B, sites.C);
        await PullAsync(sites.B, sites.A);
        await sites.B.Keyspace.CheckpointAsync();
        sites.B.Advance(3000);
        await sites.B.CrashAsync();
        sites.B.Keyspace.Data.Tombstones.WeightMaxInTests = isStored ? 0 : null;
        (sites.B.Cluster.IsAlone, sites.B.Cluster.StableThrough) = (false, static (_, _) => Stamp.Zero);
        await sites.B.Keyspace.TickAsync();

        await StabilizeAsync(sites.B);

        Assert.AreEqual(Resp.Bulks("new") + ":-1\r\n", sites.B.Run("ZRANGE z 0 -1") + sites.B.Run("PTTL z"));
    }

    private static async Task StabilizeAsync(KeyspaceRunner site)
    {
        site.Cluster.StableThrough = static (_, now) => now;
        for (int second = 0; second < 10; second++)
        {
            site.Advance(1000);
            await site.Keyspace.TickAsync();
            await site.Keyspace.CheckpointAsync();
        }
    }

    private static void RunForEach(KeyspaceRunner site, string commands, int keys = Keys)
    {
        foreach (string command in Enumerable.Range(0, keys).SelectMany(i => commands.Replace("#", $"{i}", StringComparison.Ordinal).Split(';')))
        {
            Assert.DoesNotStartWith("-", site.Run(command));
        }
    }

    private async Task ReceiveAsync(string early, string later, bool isOvertaken = false, int keys = Keys)
    {
        RunForEach(Early, early, keys);
        Later.Advance(2000);
        RunForEach(Later, later, keys);
        Replica.Advance(3000);
        await PullAsync(Replica, isOvertaken ? Later : Early);
        await PullAsync(Replica, isOvertaken ? Early : Later);
    }

    private async Task AssertUnloadedAsync()
    {
        await Replica.Keyspace.TickAsync();
        await Replica.Keyspace.CheckpointAsync();
        Replica.Keyspace.Data.Memory.DropClean();
        Assert.IsLessThanOrEqualTo(ListedMax, Replica.Keyspace.Data.Shards[0].ResidentKeys);
    }

    private void AssertEach(string command, string reply, int keys = Keys)
    {
        for (int i = 0; i < keys; i++)
        {
            Assert.AreEqual(reply, Replica.Run(command.Replace("#", $"{i}", StringComparison.Ordinal)), $"key {i}");
        }
    }

    private string Export()
    {
        using var file = new MemoryStream();
        var writer = new RdbFileWriter(file, isForValkey: false);
        using (KeyspaceSnapshot snapshot = Replica.Keyspace.Export.TakeSnapshot(atMoment: null, CancellationToken.None)!)
        {
            snapshot.WriteTo(writer, Replica.Keyspace.Data.Scratch!.Create, CancellationToken.None);
        }

        writer.End();
        return Encoding.Latin1.GetString(file.ToArray());
    }
}
