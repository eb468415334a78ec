using System.Globalization;
using System.Text;
using Marekvs.Abstractions.Rdb;
using Marekvs.Host.Tests.Access;
using Marekvs.Host.Tests.Import;
using Marekvs.Host.Tests.Startup;
using Marekvs.Modules.RedisReplication.Import;
using Marekvs.Testing;

namespace Marekvs.Host.Tests.Following;

/// <summary>Time series come from RDB files and masters, and go to replicas.</summary>
[TestClass]
public sealed class TimeSeriesExchangeTests
{
    private static readonly string[] Modules = [.. AclNode.Modules, "timeseries"];

    private static readonly string[] Before =
    [
        "TS.CREATE raw RETENTION 1000 LABELS room hall", "TS.CREATE sum LABELS room hall", "TS.CREATERULE raw sum AGGREGATION sum 10",
        "TS.MADD raw 1 1 raw 2 2.5 raw 11 4",
    ];

    private static readonly string[] After =
    [
        "TS.ADD raw 12 1", "TS.ADD raw 2 1 ON_DUPLICATE SUM", "TS.INCRBY raw 2 TIMESTAMP 21", "TS.DECRBY raw 1 TIMESTAMP 21", "TS.DEL raw 1 1",
        "TS.ALTER sum LABELS room hall unit total", "TS.ADD new 5 5 LABELS room hall",
    ];

    private static readonly string[] Reads = ["TS.MRANGE - + LATEST WITHLABELS FILTER room=hall", "TS.QUERYINDEX unit=total", "DUMP raw", "DUMP sum"];

    [TestMethod]
    public async Task Follower_LoadsTheSnapshot_AndRunsTheCommands()
    {
        using var master = new ScriptedMaster();
        await using TestNode model = await TestNode.StartAsync(Modules);
        await using TestNode node = await TestNode.StartAsync(Modules);
        using RedisConnection expected = model.Connect();
        using RedisConnection client = node.Connect();
        expected.Do(Before);
        client.Do($"REPLICAOF {master.Address}");
        await master.SynchronizeAsync(FileOf(expected, "raw", "sum"));

        expected.Do(After);
        await master.RunAsync(After);

        AssertSame(expected, client);
        Assert.AreEqual("*2\r\n*2\r\n:0\r\n+3.5\r\n*2\r\n:10\r\n+5\r\n", client.Run("TS.RANGE sum - +"));
        Assert.AreEqual("0", client.Info("master_left_out"));
    }

    [TestMethod]
    public async Task Replica_GetsTheSnapshot_AndLaterChanges()
    {
        await using TestNode master = await TestNode.StartAsync(Modules);
        await using TestNode replica = await TestNode.StartAsync(Modules);
        using RedisConnection writer = master.Connect();
        using RedisConnection reader = replica.Connect();
        writer.Do(Before);
        reader.Do($"REPLICAOF 127.0.0.1 {master.Server.RespEndPoint!.Port}");
        await reader.CatchUpAsync(writer);

        writer.Do(After);
        await reader.CatchUpAsync(writer);

        AssertSame(writer, reader);
    }

    /// <summary>It splits, cuts and replaces more chunks than the working memory holds.</summary>
    [TestMethod]
    [TestCategory(Tier.Integration)]
    public async Task Replica_GetsALargeScript()
    {
        await using TestNode master = await TestNode.StartAsync(Modules);
        await using TestNode replica = await TestNode.StartAsync(Modules);
        using RedisConnection writer = master.Connect();
        using RedisConnection reader = replica.Connect();
        writer.Do([.. Before, "TS.ALTER raw RETENTION 0", "EVAL \"for i = 1, 30000 do redis.call('TS.ADD', 'raw', i * 20, math.sin(i)) end\" 0"]);
        reader.Do($"REPLICAOF 127.0.0.1 {master.Server.RespEndPoint!.Port}");
        await reader.CatchUpAsync(writer);
        writer.Do("CONFIG SET maxmemory 1mb");

        writer.Do("EVAL \"for i = 1, 600 do redis.call('TS.DEL', 'raw', i * 1000, i * 1000 + 300) " +
            "for j = 1, 5 do redis.call('TS.ADD', 'raw', i * 1000 + j * 101, math.cos(i * j)) end end\" 0");
        await reader.CatchUpAsync(writer);

        Assert.AreEqual("1", writer.Info("sync_full"));
        Assert.AreEqual(writer.Run(Reads[0]), reader.Run(Reads[0]));
    }

    [TestMethod]
    public async Task Import_KeepsSamplesLabelsAndRules()
    {
        await using TestNode model = await TestNode.StartAsync(Modules);
        await using TestNode node = await TestNode.StartAsync(Modules);
        using RedisConnection expected = model.Connect();
        using RedisConnection client = node.Connect();
        expected.Do(Before);
        using var directory = new TemporaryDirectory();
        using var output = new StringWriter(CultureInfo.InvariantCulture);
        using var input = new MemoryStream(FileOf(expected, "raw", "sum"));
        var tools = ImportProgram.On(new Dictionary<string, string>(), new Terminal(input, output, output, isWatched: false, TimeProvider.System));

        Assert.AreEqual(0, tools.Run(["import", "--to", $"{node.Server.RespEndPoint}", "--state", directory.Combine("state"), "-"]), $"{output}");

        expected.Do(After);
        client.Do(After);
        AssertSame(expected, client);
    }

    [TestMethod]
    public async Task Module_IsListed_HasAnAclCategory_AndLabelQueriesRespectKeyPatterns()
    {
        await using TestNode node = await TestNode.StartAsync(Modules, ("MAREKVS_ENABLE_DEBUG_COMMAND", "yes"));
        using RedisConnection client = node.Connect();
        Assert.Contains("timeseries\r\n$3\r\nver\r\n:81000\r\n", client.Run("MODULE LIST"));
        client.Do("TS.ADD mine 1 1 LABELS a b", "COPY mine other");
        Assert.AreEqual(client.Run("DEBUG DIGEST-VALUE mine"), client.Run("DEBUG DIGEST-VALUE other"));
        Assert.StartsWith("*1", client.Run("DEBUG DIGEST-VALUE mine"));

        client.Do("ACL SETUSER reader on nopass ~mine +@timeseries -@write", "AUTH reader any");

        Assert.AreEqual("*2\r\n:1\r\n+1\r\n", client.Run("TS.GET mine"));
        Assert.StartsWith("-NOPERM", client.Run("TS.ADD mine 2 2"));
        Assert.AreEqual(Testing.Resp.Bulks("mine"), client.Run("TS.QUERYINDEX a=b"));
        Assert.StartsWith("-NOPERM", client.Run("TS.MGET FILTER a=b"));
    }

    private static void AssertSame(RedisConnection expected, RedisConnection actual) =>
        Array.ForEach(Reads, read => Assert.AreEqual(expected.Run(read), actual.Run(read), read));

    private static byte[] FileOf(RedisConnection client, params string[] keys) => HandMadeRdb.File(
        "REDIS0011", [.. keys.SelectMany(key => (object[])[RdbValueType.Module, key, ValueOf(client.Run($"DUMP {key}"))])]);

    /// <summary>A reply of DUMP without its framing, type, version and checksum.</summary>
    private static byte[] ValueOf(string reply) => Encoding.Latin1.GetBytes(reply[(reply.IndexOf('\n') + 2)..^12]);
}
