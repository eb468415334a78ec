using System.Globalization;
using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Rdb;
using Marekvs.Host.Tests.Access;
using Marekvs.Host.Tests.Following;
using Marekvs.Host.Tests.Plugins;
using Marekvs.Host.Tests.Startup;
using Marekvs.Modules.RedisReplication.Import;
using Marekvs.Modules.RedisReplication.RdbReading;
using Marekvs.Testing;
using static Marekvs.Abstractions.Rdb.RdbOpcode;
using static Marekvs.Abstractions.Rdb.RdbValueType;
using static Marekvs.Host.Tests.Following.HandMadeRdb;
using File = System.IO.File;

namespace Marekvs.Host.Tests.Import;

[TestClass]
public sealed class ImportTests : IDisposable
{
    private const long Later = 4_100_000_000_000;
    private const byte Text = RdbValueType.String;

    /// <summary>The id of the type ReJSON-RL, as a length.</summary>
    private static readonly byte[] Json = [0x81, 0x45, 0xE2, 0x52, 0x38, 0xDF, 0x91, 0x2C, 0x03];

    private static readonly byte[] Newest = HandMadeRdb.File(
        "REDIS0015", Aux, "redis-ver", "8.10.0", ModuleData, Json, 2, 2, 5, "x", 0, HashTemplate, 7, 2, "f", "g",
        SelectDatabase, 0, DatabaseSize, 9, 1, SlotSize, 1, 2, 0,
        Deadline, 5000L, Module, "json", Json, 1, 3, 4, 0L, 5, "{}", 0,
        HashTemplateListpack, "h29", 0, Listpack("f", "g"), Listpack("7", "1", "2"),
        Deadline, Later, Idle, 300, HashTemplateListpackReference, "h30", Listpack("7", "1", "2"),
        Frequency, (byte)200, HashTemplateArray, "h31", 1, 2, "f", "g", "1", "2",
        KeyMetadata, 1, new byte[4], 2, 9, 0, HashTemplateArrayReference, "h32", 7, "1", "2",
        DeadlineSeconds, new byte[] { 1, 0, 0, 0 }, Text, "expired", new string('v', 100),
        Zset, "z", 2, "a", "1.5", "b", (byte)254);

    private readonly TemporaryDirectory _directory = new();

    public void Dispose() => _directory.Dispose();

    [TestMethod]
    [TestCategory(Tier.Integration)]
    [DataRow(false, "file")]
    [DataRow(false, "url")]
    [DataRow(true, "input")]
    public async Task Import_WhatRedisHas_MakesTheSameData(bool isNewest, string way)
    {
        using var redis = new RealMaster(isNewest);
        await using TestNode node = await AclNode.StartAsync();
        using RedisConnection client = node.Connect();
        redis.Client.Fill(isNewest);
        redis.Client.Do("SAVE", "CONFIG SET requirepass p@ss");
        client.Do("RPUSH L replaced", "SADD S replaced", "SET X replaced EX 1000");
        string file = Path.Combine(redis.Client.Run("CONFIG GET dir").Split("\r\n")[4], "dump.rdb");
        string source = way switch { "file" => file, "url" => $"redis://:p%40ss@127.0.0.1:{redis.Port}", _ => "-" };

        Run(0, await File.ReadAllBytesAsync(file), [.. ImportTo(node), source]);
        Dataset.AssertSame(redis.Client, client);
        Assert.AreEqual(":1\r\n", client.Run("FCALL one 0"));
    }

    [TestMethod]
    [TestCategory(Tier.Integration)]
    public async Task Import_AVectorSet_KeepsItsElements()
    {
        using var redis = new RealMaster(isNewest: true);
        await using TestNode node = await TestNode.StartAsync(VectorSetExchangeTests.Modules);
        using RedisConnection client = node.Connect();
        redis.Client.Do("VADD v VALUES 2 1 2 a SETATTR {}", "VADD v VALUES 2 2 1 b");
        Run(0, [], [.. ImportTo(node), $"redis://127.0.0.1:{redis.Port}"]);
        Assert.AreEqual(redis.Client.Run("VSIM v ELE b WITHATTRIBS"), client.Run("VSIM v ELE b WITHATTRIBS"));
    }

    [TestMethod]
    public async Task Import_NewerVersions_TakesAllThatHasAPlaceAndNamesTheRest()
    {
        await using TestNode node = await AclNode.StartAsync();
        using RedisConnection client = node.Connect();
        byte[] valkey = HandMadeRdb.File(
            "VALKEY080", ValkeySlotImport, "job", 1, 0, 99, ValkeyHash, "small", 2, "timed", "1", Later, "g", "2", -1L,
            Set, "twice", 2, "m", "m",
            ValkeyHash, "large", 2, "timed", "1", Later, "g", 70_000, new byte[70_000], -1L);

        string told = Run(4, valkey, [.. ImportTo(node), Save(Newest), "-"]);
        Assert.Contains("left out (1): keys of the module type ReJSON-RL", told);
        Assert.Contains("left out: RESTORE twice: ERR Bad data format", told);
        Assert.AreEqual($"*2\r\n:{Later}\r\n:-1\r\n", client.Run("HPEXPIRETIME large FIELDS 2 timed g"));
        client.Do("DEL large");
        Assert.AreEqual(
            $"h29 :-1 f=1 g=2\nh30 :{Later} f=1 g=2\nh31 :-1 f=1 g=2\nh32 :-1 f=1 g=2\nsmall :-1 g=2 timed=1*1:{Later}\nz :-1 *4$1a$31.5$1b$3inf\n",
            client.ReadAll().Replace("\r\n", "", StringComparison.Ordinal));
    }

    [TestMethod]
    public async Task Import_KeepsKeyNamesBeyondTheLimit()
    {
        string name = new('k', Abstractions.Limits.KeyNameBytesMax + 1);
        await using TestNode node = await AclNode.StartAsync();
        using RedisConnection client = node.Connect();
        Run(0, With(name, "1"), [.. ImportTo(node), "-"]);
        Assert.AreEqual("$1\r\n1\r\n", client.Run($"GET {name}"));
    }

    [TestMethod]
    public async Task Import_WithTheEndMarkOfADisklessTransfer_Loads()
    {
        await using TestNode node = await AclNode.StartAsync();
        using RedisConnection client = node.Connect();
        Run(0, [.. With("k", "1"), .. "0123456789abcdef0123456789abcdef01234567"u8], [.. ImportTo(node), "-"]);
        Assert.AreEqual(":2\r\n", client.Run("INCR k"));
    }

    [TestMethod]
    [TestCategory(Tier.Integration)]
    public async Task Import_HashesOfRedis74ReleaseCandidates_EqualsWhatRedisLoads()
    {
        byte[] deadline = [0x81, .. Convert.FromHexString($"{Later:X16}")];
        string file = Save(HandMadeRdb.File(
            "REDIS0012", (byte)22, "small", 3, deadline, "timed", "1", 0, "g", "2", 5000, "expired", "3",
            (byte)22, "large", 3, deadline, "timed", "1", 5000, "expired", "3", 0, "g", 70_000, new byte[70_000],
            Deadline, Later, (byte)23, "packed", Listpack("timed", "1", $"{Later}", "g", "2", "0")));
        using var redis = new RedisServer(Prerequisites.Redis8, options: ["--dir", _directory.Path]);
        await using TestNode node = await AclNode.StartAsync();
        using RedisConnection client = node.Connect();

        Run(0, [], [.. ImportTo(node), file]);
        Assert.AreEqual($"*3\r\n:{Later}\r\n:-1\r\n:-2\r\n", client.Run("HPEXPIRETIME small FIELDS 3 timed g expired"));
        Assert.AreEqual(redis.Connection.ReadAll(), client.ReadAll());
    }

    [TestMethod]
    public async Task AuxiliaryModuleData_IsReported_ButNotCountedAsLeftOut()
    {
        byte[] file = HandMadeRdb.File("REDIS0011", ModuleData, Json, 2, 2, 2, 0, 0, Text, "k", "v");
        await using TestNode node = await AclNode.StartAsync();
        using RedisConnection client = node.Connect();
        Assert.Contains("skipped (1): auxiliary data of the module ReJSON-RL", Run(0, file, [.. ImportTo(node), "-"]));

        using var master = new ScriptedMaster();
        client.Do($"REPLICAOF {master.Address}");
        await master.SynchronizeAsync(file);
        Assert.AreEqual(("0", "1"), (client.Info("master_left_out"), client.Info("master_module_aux_skipped")));
    }

    [TestMethod]
    public async Task Import_WithOneFileThatCannotBeTaken_TouchesNothing()
    {
        await using TestNode node = await AclNode.StartAsync();
        using RedisConnection client = node.Connect();
        byte[] sound = With("k", "v");
        (byte[] File, string Message)[] cases =
        [
            ([], "not an RDB file"),
            (HandMadeRdb.File("VALKEY081"), "version 81"),
            (sound[..^12], "ends too early"),
            ([.. sound[..^1], (byte)~sound[^1]], "checksum"),
            ([.. sound, .. "*1\r\n"u8], "4 bytes follow"),
            ([.. sound, .. "*3\r\n$3\r\nSET\r\n$1\r\nk\r\n$13\r\n0123456789abc\r\n"u8], "40 bytes follow"),
            (HandMadeRdb.File("VALKEY080", (byte)23, "k"), "unknown value type 23"),
            (HandMadeRdb.File("REDIS0009", Text, "k", int.MaxValue), "exceeds the maximum length"),
            (HandMadeRdb.File("REDIS0009", SelectDatabase, 99, Text, "k", "v"), "database 99"),
        ];
        foreach ((byte[] file, string message) in cases)
        {
            Assert.Contains(message, Run(1, file, [.. ImportTo(node), Save(sound), "-"]));
        }

        Assert.AreEqual(":0\r\n", client.Run("DBSIZE"));
    }

    [TestMethod]
    public async Task Import_ThatBrokeOff_GoesOnFromThere()
    {
        await using TestNode node = await AclNode.StartAsync();
        using RedisConnection client = node.Connect();
        object[] list = [List, "list", 30_000, .. Enumerable.Repeat("element", 30_000)];
        byte[] file = HandMadeRdb.File(
            "REDIS0009", [SelectDatabase, 1, Set, "first", 1, "m", SelectDatabase, 0, Text, "waits", "v", Deadline, Later, .. list, Text, "last", "v"]);
        client.Do("ACL SETUSER default -pexpireat -mset");

        string told = Run(1, file, [.. ImportTo(node), "-"]);
        Assert.Contains("The first 1 of its 4 keys", told);
        Assert.Contains("[####", told);
        client.Do("ACL SETUSER default +@all", "SELECT 1", "DEL first");
        Run(0, file, [.. ImportTo(node), "-", "--resume"]);
        Assert.AreEqual(":0\r\n", client.Run("EXISTS first"));
        client.Do("SELECT 0");
        Assert.AreEqual(":2\r\n:30000\r\n", client.Run("EXISTS waits last") + client.Run("LLEN list"));
        Assert.IsEmpty(Directory.GetFiles(_directory.Path));
    }

    [TestMethod]
    [TestCategory(Tier.Integration)]
    [DataRow("PING", true)]
    [DataRow("SET 1 replaced", false)]
    [DataRow("ACL SETUSER default resetkeys ~[0-9]*", false)]
    [DataRow("ACL SETUSER default -rdb.loadstrings", false)]
    [DataRow("CONFIG SET notify-keyspace-events E$", false)]
    public async Task Import_OfManyStrings_LoadsThemOnlyIntoAnUnusedNode(string before, bool isLoaded)
    {
        const int Keys = 4000;
        await using TestNode node = await AclNode.StartAsync(("MAREKVS_STORAGE", "rocksdb"), ("MAREKVS_PLUGINS", PluginRoot.HostPlugins));
        using RedisConnection client = node.Connect();
        client.Do(before);
        static string valueOf(int key) => new((char)('a' + (key % 26)), key == 1 ? 9000 : key % 60);
        byte[] file = HandMadeRdb.File("REDIS0009", [
            .. Enumerable.Range(0, Keys).SelectMany(key => (key % 10) switch
            {
                0 => new object[] { Set, $"{key}", 1, "m" },
                2 => [Deadline, Later, Text, $"{key}", valueOf(key)],
                _ => [Text, $"{key}", valueOf(key)],
            }),
        ]);

        Run(0, file, [.. ImportTo(node), "-"]);
        Assert.AreEqual(isLoaded, !client.Run("INFO commandstats").Contains("cmdstat_mset", StringComparison.Ordinal));
        Assert.Contains($"db0:keys={Keys},expires={Keys / 10},", client.Run("INFO keyspace"));
        Assert.AreEqual($":{Later}\r\n:1\r\n", client.Run("PEXPIRETIME 12") + client.Run("SCARD 10"));
        Assert.IsTrue(Enumerable.Range(1, 300).All(key => key % 10 == 0 || client.Run($"GET {key}") == Testing.Resp.Bulk(valueOf(key))));
    }

    [TestMethod]
    public void SmallKeys_SortedInManyRounds_ComeOnce_AndCountAsSentOnlyThen()
    {
        const int Keys = 1000;
        using var file = new MemoryStream(HandMadeRdb.File("REDIS0009", [
            .. Enumerable.Range(0, Keys).SelectMany(key => key % 3 == 0 ? new object[] { Set, $"{key}", 1, "m" } : [Text, $"{key}", "v"]),
        ]));
        SortedSet<int> missing = [.. Enumerable.Range(0, Keys)];
        HashSet<long> marks = [];
        RdbCommands commands = null!;
        using (commands = new RdbCommands(file, Take) { SortedBytes = 6000 })
        {
            commands.Send();
        }

        Assert.IsEmpty(missing);
        Assert.AreEqual(Keys, commands.ItemsSent);
        Assert.IsInRange(3, 10, marks.Count);

        void Take(CommandArgs args)
        {
            Assert.IsLessThanOrEqualTo(missing.Min, commands.ItemsSent);
            marks.Add(commands.ItemsSent);
            int end = args[0].SequenceEqual("MSET"u8) ? args.Count : args[0].SequenceEqual("RESTORE"u8) ? 2 : 0;
            for (int i = 1; i < end; i += 2)
            {
                Assert.IsTrue(missing.Remove(int.Parse(args[i], CultureInfo.InvariantCulture)));
            }
        }
    }

    [TestMethod]
    public void Check_File_SaysWhatIsInItAndWhatDiffers() => Assert.AreEqual(
        $"""
        standard input: RDB version 15 of Redis 8.10.0, {Newest.Length} bytes, checksum OK
          keys         6, 2 with a time to live
          string       1
          zset         1
          hash         4
          database 0   6
          libraries    0
          largest key  "h29", 29 bytes
          expired      1 keys by now
          skipped      auxiliary data of the module ReJSON-RL (1)
          left out     keys of the module type ReJSON-RL (1)
          left out     key metadata of modules (1)

        """,
        Run(4, Newest, ["check", "-"]));

    /// <summary>Without a checksum it may pass; any exception but the one with a message for people fails the test.</summary>
    [TestMethod]
    public void Reading_CutOrChangedAnywhere_EndsWithAMessage()
    {
        static bool isRead(byte[] bytes)
        {
            using var file = new MemoryStream(bytes);
            try
            {
                _ = new RdbSurvey(file, now: 0, CancellationToken.None);
                using var commands = new RdbCommands(file, _ => { });
                commands.Send();
                return true;
            }
            catch (InvalidDataException)
            {
                return false;
            }
        }

        for (int at = 0; at < Newest.Length; at++)
        {
            Assert.IsFalse(isRead(Newest[..at]));
            foreach (byte other in new byte[] { Stream5, RdbValueType.Array, 0x80, 0x81, 0xC3 })
            {
                byte[] changed = [.. Newest[..at], other, .. Newest[(at + 1)..]];
                Assert.AreEqual(other == Newest[at], isRead(changed));
                isRead([.. changed[..^8], .. new byte[8]]);
            }
        }
    }

    private static string Run(int exitCode, byte[] input, string[] args)
    {
        using var told = new StringWriter(CultureInfo.InvariantCulture);
        using var stream = new MemoryStream(input);
        var terminal = new Terminal(stream, told, told, isWatched: false, new HastyTime());
        Assert.AreEqual(exitCode, ImportProgram.On(new Dictionary<string, string>(), terminal).Run(args), told.ToString());
        return told.ToString();
    }

    private string[] ImportTo(TestNode node) => ["import", "--to", $"{node.Server.RespEndPoint}", "--state", _directory.Combine("state")];

    private string Save(byte[] file)
    {
        File.WriteAllBytes(_directory.Combine("dump.rdb"), file);
        return _directory.Combine("dump.rdb");
    }

    /// <summary>Whatever is done from time to time is due at every look.</summary>
    private sealed class HastyTime : TimeProvider
    {
        private long _looks;

        public override long GetTimestamp() => ++_looks * 10 * TimestampFrequency;
    }
}
