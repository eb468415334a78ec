using System.Globalization;
using System.Text;
using Marekvs.Abstractions.Rdb;
using Marekvs.Host.Tests.Following;
using Marekvs.Host.Tests.Import;
using Marekvs.Host.Tests.Startup;
using Marekvs.Modules.RedisReplication.Import;
using Marekvs.Testing;

namespace Marekvs.Host.Tests.Extensions;

/// <summary>RDB module types and range deletes, with the example of the manual.</summary>
[TestClass]
public sealed class ModuleDataTests
{
    private static readonly string[] Modules = ["keys", "strings", "readings"];
    private static readonly (string, string) SavesRdb = ("MAREKVS_RDB_FILE", "dump.rdb");

    // The IDs of readings1 in versions 1 and 2, and of ReJSON-RL, as lengths.
    private static readonly byte[] Version1 = [0x81, 0xAD, 0xE6, 0x9D, 0x8A, 0x78, 0x2C, 0xD4, 0x01];
    private static readonly byte[] Version2 = [.. Version1[..^1], 0x02];
    private static readonly byte[] Json = [0x81, 0x45, 0xE2, 0x52, 0x38, 0xDF, 0x91, 0x2C, 0x03];

    private static readonly byte[] Unit = [RdbOpcode.ModuleData, .. Version1, 2, 1, 5, 6, .. "kelvin"u8, 0];
    private static readonly byte[] Value = [.. Version1, 2, 1, 2, 7, 5, 4, .. "warm"u8, 0];

    private static readonly byte[] Mixed = HandMadeRdb.File(
        "REDIS0011", Unit, RdbOpcode.ModuleData, Json, 2, 2, 0, RdbValueType.Module, "r", Value,
        RdbValueType.Module, "newer", Version2, 0, RdbValueType.Module, "json", Json, 5, "{}", 0);

    [TestMethod]
    public async Task DumpAndRestore_UseTheLayoutOfRedis_AndRefuseOtherData()
    {
        await using TestNode node = await TestNode.StartAsync(Modules);
        using RedisConnection client = node.Connect();
        client.Do("READING.ADD r 7 warm");
        Assert.Contains(Payload(Value), client.Run("DUMP r"));
        Assert.AreEqual("+OK\r\n", client.RunArguments("RESTORE", "copy", "0", Payload(Value)));
        Assert.AreEqual(client.Run("DUMP r"), client.Run("DUMP copy"));

        byte[] fields = Value[Version1.Length..];
        byte[][] invalid =
        [
            [.. Version2, .. fields], [.. Json, .. fields], [.. Value, 0], [.. Version1, 2, 0, 0], [.. Version1, 5, 1, 65, 0],
            .. Enumerable.Range(0, Value.Length).Select(length => Value[..length]),
        ];
        foreach (byte[] value in invalid)
        {
            Assert.AreEqual("-ERR Bad data format\r\n", client.RunArguments("RESTORE", "copy", "0", Payload(value), "REPLACE"));
        }

        Assert.AreEqual(":1\r\n", client.Run("READING.COUNT copy"));
    }

    [TestMethod]
    public async Task Import_LoadsWhatTheTargetReads_AndExportWritesItAgain()
    {
        await using TestNode node = await TestNode.StartAsync(Modules, SavesRdb);
        using RedisConnection client = node.Connect();
        Assert.DoesNotContain(Text(Version1), Save(node, client));

        using var state = new TemporaryDirectory();
        using var output = new StringWriter(CultureInfo.InvariantCulture);
        using var input = new MemoryStream(Mixed);
        var tools = ImportProgram.On(new Dictionary<string, string>(), new Terminal(input, output, output, isWatched: false, TimeProvider.System));
        Assert.AreEqual(4, tools.Run(["import", "--to", $"{node.Server.RespEndPoint}", "--state", state.Combine("state"), "-"]));
        Assert.Contains("left out (1): keys of the module type readings1", $"{output}");
        Assert.Contains("left out (1): keys of the module type ReJSON-RL", $"{output}");
        Assert.Contains("skipped (1): auxiliary data of the module ReJSON-RL", $"{output}");
        AssertHasReadings(node, client);
    }

    [TestMethod]
    public async Task FullSynchronisation_LoadsWhatTheNodeReads()
    {
        await using TestNode node = await TestNode.StartAsync(Modules, SavesRdb);
        using RedisConnection client = node.Connect();
        using var master = new ScriptedMaster();
        client.Do($"REPLICAOF {master.Address}");
        await master.SynchronizeAsync(Mixed);

        Assert.AreEqual(("2", "1"), (client.Info("master_left_out"), client.Info("master_module_aux_skipped")));
        AssertHasReadings(node, client);
    }

    [TestMethod]
    public async Task FirstStart_LoadsTheFileOfRedis()
    {
        using var data = new TemporaryDirectory();
        await File.WriteAllBytesAsync(data.Combine("dump.rdb"), Mixed);
        await using TestNode node = await TestNode.StartAsync(Modules, SavesRdb, ("MAREKVS_DATA_DIR", data.Path));
        using RedisConnection client = node.Connect();
        AssertHasReadings(node, client);
    }

    [TestMethod]
    public async Task AuxiliaryData_ThatIsInvalid_ChangesNothing()
    {
        await using TestNode node = await TestNode.StartAsync(Modules, SavesRdb);
        using RedisConnection client = node.Connect();
        Assert.AreEqual("-ERR Bad data format\r\n", client.RunArguments("RDB.LOADAUX", Text(Unit[1..^1])));
        Assert.StartsWith("-ERR no module reads version 3 of the auxiliary data ReJSON-RL", client.RunArguments("RDB.LOADAUX", Text([.. Json, 2, 1, 0])));
        Assert.DoesNotContain("kelvin", Save(node, client));
    }

    [TestMethod]
    public async Task RangeDelete_OfManyElements_IsOneSmallRecord_AndSurvivesARestart()
    {
        const int Count = 5000;
        using var data = new TemporaryDirectory();
        await using (TestNode node = await TestNode.StartAsync(Modules, ("MAREKVS_DATA_DIR", data.Path)))
        {
            using RedisConnection client = node.Connect();
            foreach (int[] times in Enumerable.Range(-10, Count).Chunk(500))
            {
                Array.ForEach(times, time => client.Send($"READING.ADD r {time} v"));
                Array.ForEach(times, _ => Assert.AreEqual(":1\r\n", client.ReadReply()));
            }

            long before = node.Server.Keyspace.Statistics.JournalBytes;
            Assert.AreEqual(":4005\r\n", client.Run("READING.DELETE r -5 4000"));
            Assert.IsLessThan(500, node.Server.Keyspace.Statistics.JournalBytes - before);
            Assert.AreEqual(":0\r\n", client.Run("READING.DELETE r 4500 4400"));
            Assert.AreEqual(":6\r\n", client.Run("READING.DELETE r -6 4005"));
            Assert.AreEqual(":1\r\n", client.Run("READING.ADD r 100 again"));
        }

        await using TestNode next = await TestNode.StartAsync(Modules, ("MAREKVS_DATA_DIR", data.Path));
        using RedisConnection again = next.Connect();
        Assert.AreEqual($":{Count - 4005 - 6 + 1}\r\n", again.Run("READING.COUNT r"));
    }

    private static void AssertHasReadings(TestNode node, RedisConnection client)
    {
        Assert.AreEqual(":1\r\n", client.Run("DBSIZE"));
        string saved = Save(node, client);
        Assert.Contains(Text(Unit), saved);
        Assert.Contains(Text([RdbValueType.Module, 1, (byte)'r', .. Value]), saved);
    }

    private static string Save(TestNode node, RedisConnection client)
    {
        client.Do("SAVE");
        return Text(File.ReadAllBytes(Path.Combine(node.DataDirectory, "dump.rdb")));
    }

    private static string Payload(byte[] value)
    {
        byte[] payload = new byte[RdbPayload.SealedLength(value.Length)];
        RdbPayload.Seal(RdbValueType.Module, value, fileVersion: 10, payload);
        return Text(payload);
    }

    private static string Text(byte[] bytes) => Encoding.Latin1.GetString(bytes);
}
