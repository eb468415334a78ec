using System.Globalization;
using System.Text;
using Marekvs.Abstractions.Rdb;
using Marekvs.Host.Tests.Access;
using Marekvs.Host.Tests.Import;
using Marekvs.Host.Tests.Startup;
using Marekvs.Modules.RedisReplication.Import;
using Marekvs.Testing;

namespace Marekvs.Host.Tests.Following;

/// <summary>JSON documents come from a Redis master, and go to replicas.</summary>
[TestClass]
public sealed class JsonExchangeTests
{
    private static readonly string[] Modules = [.. AclNode.Modules, "json"];

    /// <summary>The ID of ReJSON-RL without the last byte, which is the version.</summary>
    private static readonly byte[] Id = [0x81, 0x45, 0xE2, 0x52, 0x38, 0xDF, 0x91, 0x2C];

    private static readonly byte[] Documents = HandMadeRdb.File(
        "REDIS0011", RdbValueType.Module, "text", Id, (byte)3, 5, "[1]", 0, RdbValueType.Module, "cbor", Id, (byte)4, 5, 2, new byte[] { 0x81, 0x02 }, 0);

    [TestMethod]
    public async Task Follower_LoadsBothEncodings_AndRunsTheCommands()
    {
        using var master = new ScriptedMaster();
        await using TestNode node = await TestNode.StartAsync(Modules);
        using RedisConnection client = node.Connect();
        client.Do($"REPLICAOF {master.Address}");
        await master.SynchronizeAsync(Documents);
        await master.RunAsync("JSON.ARRAPPEND text $ 5", "JSON.NUMINCRBY cbor $[0] 1", "JSON.SET new . true");
        Assert.AreEqual(Testing.Resp.Bulks("[1,5]", "[3]", "true"), client.Run("JSON.MGET text cbor new ."));
        Assert.AreEqual("0", client.Info("master_left_out"));
    }

    [TestMethod]
    public async Task Import_LoadsBothEncodings_AndALargeDocumentWithItsExpiry()
    {
        const long Deadline = 4_100_000_000_000;
        string large = $"[{string.Join(',', Enumerable.Range(0, 20_000).Select(static i => $"{{\"n\":{i}}}"))}]";
        byte[] file = HandMadeRdb.File(
            "REDIS0011", RdbOpcode.Deadline, Deadline, RdbValueType.Module, "large", Id, (byte)3, 5, large.Length, Encoding.ASCII.GetBytes(large), 0,
            RdbValueType.Module, "broken", Id, (byte)3, 5, "{", 0);
        await using TestNode node = await TestNode.StartAsync(Modules);
        using RedisConnection client = node.Connect();
        client.Do("JSON.SET large $ {}", "JSON.SET large $.replaced 1");
        using var directory = new TemporaryDirectory();
        await File.WriteAllBytesAsync(directory.Combine("small.rdb"), Documents);
        using var output = new StringWriter(CultureInfo.InvariantCulture);
        using var input = new MemoryStream(file);
        var tools = ImportProgram.On(new Dictionary<string, string>(), new Terminal(input, output, output, isWatched: false, TimeProvider.System));

        int exit = tools.Run(["import", "--to", $"{node.Server.RespEndPoint}", "--state", directory.Combine("state"), directory.Combine("small.rdb"), "-"]);

        Assert.AreEqual(4, exit, $"{output}");
        Assert.Contains("left out: RESTORE broken: ERR Bad data format", $"{output}");
        Assert.AreEqual(Testing.Resp.Bulks("[1]", "[2]", large), client.Run("JSON.MGET text cbor large ."));
        Assert.AreEqual(Testing.Resp.Integer(Deadline), client.Run("PEXPIRETIME large"));
    }

    [TestMethod]
    public async Task Replica_GetsDocuments_AndChangesInsideThem()
    {
        await using TestNode master = await TestNode.StartAsync(Modules);
        await using TestNode replica = await TestNode.StartAsync(Modules);
        using RedisConnection writer = master.Connect();
        using RedisConnection reader = replica.Connect();
        writer.Do("JSON.SET k $ [1]", "JSON.ARRAPPEND k $ 2", "EXPIRE k 1000");
        reader.Do(string.Create(CultureInfo.InvariantCulture, $"REPLICAOF 127.0.0.1 {master.Server.RespEndPoint!.Port}"));
        await Eventually.HoldsAsync("the snapshot has arrived", () => reader.Run("JSON.GET k") == Testing.Resp.Bulk("[1,2]"));
        writer.Do("MULTI", "JSON.SET k $[0] 7", "JSON.ARRAPPEND k $ 3", "EXEC");
        await Eventually.HoldsAsync("the changes have arrived", () => reader.Run("JSON.GET k") == Testing.Resp.Bulk("[7,2,3]"));
        Assert.StartsWith(":9", reader.Run("PTTL k"));
        writer.Do("JSON.DEL k");
        await Eventually.HoldsAsync("the delete has arrived", () => reader.Run("EXISTS k") == Testing.Resp.Integer(0));
    }

    [TestMethod]
    public async Task Module_IsListedAsRedisListsIt()
    {
        await using TestNode node = await TestNode.StartAsync(Modules);
        using RedisConnection client = node.Connect();
        Assert.Contains("ReJSON\r\n$3\r\nver\r\n:81000\r\n", client.Run("MODULE LIST"));
        Assert.Contains("name=ReJSON,ver=81000", client.Run("INFO modules"));
        Assert.Contains("json.set", client.Run("ACL CAT json"));
        client.Do("JSON.SET k $ 1");
        Assert.StartsWith(":", client.Run("MEMORY USAGE k"));
    }
}
