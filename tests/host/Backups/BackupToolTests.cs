using System.Net;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Hosting;
using Marekvs.Host.Startup;
using Marekvs.Host.Tests.Plugins;
using Marekvs.Host.Tests.Startup;
using Marekvs.Modules.Backup.Format;
using Marekvs.Modules.Backup.Stores;
using Marekvs.Modules.Backup.Tools;
using Marekvs.Modules.RedisReplication.Import;
using Marekvs.Testing;

namespace Marekvs.Host.Tests.Backups;

/// <summary><c>marekvs backup</c> and <c>marekvs restore</c> with nodes in the test's process.</summary>
[TestClass]
[TestCategory(Tier.Integration)]
public sealed class BackupToolTests : IDisposable
{
    private const string First = "20260101T000000Z";
    private const string Second = "20260102T000000Z";
    private const string Third = "20260103T000000Z";

    private static readonly string[] Basic = ["keys", "strings"];

    private readonly TemporaryDirectory _files = new();
    private readonly StringWriter _output = new();

    private string Location => Directory.CreateDirectory(_files.Combine("backups")).FullName;

    private ToolConsole Console => new(_output, _output, TimeProvider.System);

    public void Dispose()
    {
        _output.Dispose();
        _files.Dispose();
    }

    [TestMethod]
    public async Task Restore_OfKeysWithoutAnRdbEncoding_WritesTheirRecords()
    {
        string[] modules = [.. Basic, "tally", "bags", "probabilistic"];
        await using TestNode node = await TestNode.StartAsync(modules);
        using RedisConnection client = node.Connect();
        string value = new('v', 1000);
        Write(client, ["SET text 1", "TALLY.ADD birds wren 3", "PEXPIREAT birds 9000000000000", "BF.RESERVE huge 0.01 600000000", "BF.ADD huge a", "SELECT 2"]);
        Write(client, Enumerable.Range(0, 300).Select(i => $"BAG.PUT bag {i} {i}{value}"));
        BackUp(node, First);
        Write(client, ["BAG.PUT bag later 1", "SELECT 0", "TALLY.ADD birds wren 10", "BF.ADD huge b"]);

        Assert.AreEqual(ExitCodes.Success, Restore(node, modules, "--replace"), $"{_output}");

        Assert.AreEqual(":3\r\n", client.Run("DBSIZE"));
        Assert.AreEqual(":3\r\n", client.Run("TALLY.GET birds wren"));
        Assert.AreEqual(":9000000000000\r\n", client.Run("PEXPIRETIME birds"));
        Assert.AreEqual("*2\r\n:1\r\n:0\r\n", client.Run("BF.MEXISTS huge a b"));
        client.Run("SELECT 2");
        Assert.AreEqual(Testing.Resp.Nil, client.Run("BAG.GET bag later"));
        Assert.IsTrue(Enumerable.Range(0, 300).All(i => client.Run($"BAG.GET bag {i}") == Testing.Resp.Bulk($"{i}{value}")));
    }

    [TestMethod]
    public async Task Restore_OfAnIncrementOfManyPages_HasItsWritesAndDeletes()
    {
        await using TestNode node = await TestNode.StartAsync(Basic);
        using RedisConnection client = node.Connect();
        string value = new('v', 5000);
        Write(client, Enumerable.Range(0, 600).Select(i => $"SET {i} {value}"));
        BackUp(node, First);
        Write(client, Enumerable.Range(0, 200).Select(static i => i % 2 == 0 ? $"DEL {i}" : $"SET {i} changed"));
        BackUp(node, Second);

        Assert.AreEqual(ExitCodes.Success, Restore(node, Basic, "--replace"), $"{_output}");
        Assert.IsTrue(Enumerable.Range(0, 600).All(
            i => client.Run($"GET {i}") == (i >= 200 ? Testing.Resp.Bulk(value) : i % 2 == 0 ? Testing.Resp.Nil : Testing.Resp.Bulk("changed"))));
    }

    [TestMethod]
    public async Task Restore_OfADamagedBackupOfOneNode_LeavesTheTargetAlone()
    {
        await using TestNode node = await TestNode.StartAsync(Basic);
        using RedisConnection client = node.Connect();
        Write(client, ["SET k old"]);
        BackUp(node, First);
        Write(client, ["SET k new"]);
        await File.AppendAllTextAsync(Directory.GetFiles(Location, "*-values-*", SearchOption.AllDirectories)[0], "x");

        Assert.AreNotEqual(ExitCodes.Success, Restore(node, Basic, "--replace"));
        Assert.Contains("is damaged", $"{_output}");
        Assert.AreEqual(Testing.Resp.Bulk("new"), client.Run("GET k"));
    }

    [TestMethod]
    public async Task Restore_OfKeyNamesAboveTheLimit_KeepsThem()
    {
        string[] modules = [.. Basic, "tally"];
        await using TestNode node = await TestNode.StartAsync(modules);
        using RedisConnection client = node.Connect();
        string name = new('n', Limits.KeyNameBytesMax);
        Write(client, ["CLIENT CAPA import", $"SET {name}1 text", $"TALLY.ADD {name}2 wren 3"]);
        BackUp(node, First);

        Assert.AreEqual(ExitCodes.Success, Restore(node, modules, "--replace"), $"{_output}");

        Assert.AreEqual("$4\r\ntext\r\n", client.Run($"GET {name}1"));
        Assert.AreEqual(":3\r\n", client.Run($"TALLY.GET {name}2 wren"));
    }

    [TestMethod]
    [DataRow(true, "left out (2): keys of type tally, whose module the target has not loaded")]
    [DataRow(false, "left out (2): keys whose module this tool has not loaded")]
    public async Task Restore_WithoutAModule_NamesItsKeys_AndRestoresTheOthers(bool toolHasIt, string message)
    {
        await using TestNode source = await TestNode.StartAsync([.. Basic, "tally"]);
        await using TestNode target = await TestNode.StartAsync(Basic);
        using RedisConnection client = source.Connect(), restored = target.Connect();
        Write(client, ["SET text 1", "TALLY.ADD birds1 wren 3", "TALLY.ADD birds2 wren 3"]);
        BackUp(source, First);

        Assert.AreEqual(ExitCodes.LeftOut, Restore(target, toolHasIt ? [.. Basic, "tally"] : Basic), $"{_output}");

        Assert.Contains($"{message}, such as \"birds", $"{_output}");
        Assert.AreEqual("*1\r\n$4\r\ntext\r\n", restored.Run("KEYS *"));
    }

    [TestMethod]
    public async Task Restore_OfValuesTooLargeForOneCommand_WritesTheirRecords()
    {
        string[] modules = [.. Basic, "streams", "arrays", "json", "vectorsets", "timeseries", "probabilistic", "budgets"];
        await using TestNode source = await TestNode.StartAsync(modules);
        await using TestNode target = await TestNode.StartAsync(modules);
        using RedisConnection client = source.Connect(), restored = target.Connect();
        Write(client,
        [
            "XADD x 1-1 f v", "XADD x 2-1 f w", "XGROUP CREATE x g 0", "XREADGROUP GROUP g c COUNT 1 STREAMS x >", "ARSET a 7 seventh",
            """JSON.SET j $ '{"z":[1,2],"a":{"n":1}}'""", "JSON.NUMINCRBY j $.a.n 2", "JSON.ARRINSERT j $.z 1 5", "VADD v VALUES 2 1 0 e SETATTR '{}'",
            "TS.ADD t 1 1.5 LABELS a b", "TS.ADD t 2 2.5", "CF.ADD c a", "CMS.INITBYDIM m 9 2", "CMS.INCRBY m a 4", "TOPK.RESERVE k 2", "TOPK.ADD k a",
            "TDIGEST.CREATE d", "TDIGEST.ADD d 1 2", "BG.CREATE stock 10",
        ]);
        BackUp(source, First);

        using var store = new DirectoryStore(Location);
        Manifest backup = new Catalog(store).Read(First);
        using var files = new RestoreFiles(_files.Combine("part"), new(["stream", "array", "ReJSON-RL", "vectorset", "TSDB-TYPE", "MBbloomCF", "CMSk-TYPE", "TopK-TYPE", "TDIS-TYPE", "budget"]))
        {
            DumpBytesMax = 0,
        };
        using (var keys = new ScratchStore(_files.Combine("scratch"), backup.Sources[0].ReadPartitions(), EnvironmentWith(modules), TimeProvider.System))
        {
            new BackupContent(store, backup).Read(backup.Sources[0], keys, _ => { });
            keys.ReadKeys(files.Add, backup.Databases, new Dictionary<byte[], byte[]>());
        }

        using NodeClient node = Connect(target);
        files.Records.Send(node);

        string[] commands =
        [
            "DBSIZE", "XRANGE x - +", "XPENDING x g", "XREADGROUP GROUP g c STREAMS x >", "ARSCAN a 0 100", "JSON.ARRAPPEND j $.z 9", "JSON.GET j", "VSIM v ELE e WITHATTRIBS",
            "TS.RANGE t - +", "TS.QUERYINDEX a=b", "CF.EXISTS c a", "CMS.INCRBY m a 1", "TOPK.LIST k WITHCOUNT", "TDIGEST.BYRANK d 0 1",
        ];
        Array.ForEach(commands, command => Assert.AreEqual(client.Run(command), restored.Run(command), command));
        Assert.StartsWith("-", restored.Run("BG.RESERVE stock 1"), "the original may have been used since");
    }

    [TestMethod]
    public async Task Load_OfInvalidRecords_IsRefused_AndWritesNothing()
    {
        await using TestNode node = await TestNode.StartAsync([.. Basic, "probabilistic"]);
        using RedisConnection client = node.Connect();
        const string End = "\u00ff\u00ff\u00ff\u00ff\u00ff\u00ff\u00ff\u007f\0";
        const string Page = $"(\u0001n\u0001p{End}";
        client.Run("SET text 1");

        Assert.StartsWith("-ERR no loaded module", client.RunArguments("SNAPSHOT", "LOAD", "key", "tally", Page));
        Assert.StartsWith("-WRONGTYPE", client.RunArguments("SNAPSHOT", "LOAD", "text", "MBbloom--", Page));
        foreach (string records in (string[])[$"{Page}(\u0001", $"{Page}z\u0001n\u0001p{End}", $"{Page})\u0001n\u0001p{End}"])
        {
            Assert.StartsWith("-ERR invalid records", client.RunArguments("SNAPSHOT", "LOAD", "key", "MBbloom--", records));
        }

        Assert.AreEqual(":1\r\n", client.Run("DBSIZE"));
        Assert.AreEqual(Testing.Resp.Ok, client.RunArguments("SNAPSHOT", "LOAD", "key", "MBbloom--", Page));
    }

    /// <summary>The second run starts, completes and prunes while the first is about to store its manifest.</summary>
    [TestMethod]
    [DataRow(true, true)]
    [DataRow(true, false)]
    [DataRow(false, false, DisplayName = "a store without conditional writes")]
    public async Task OverlappingRuns_OfOneBackup_LeaveItWhole_AndTheNextPrunesTheUnusedBlocks(bool isConditional, bool isFull)
    {
        await using TestNode node = await TestNode.StartAsync(Basic);
        using RedisConnection client = node.Connect();
        using var directory = new DirectoryStore(Location);
        client.Run("SET key old");
        BackUp(node, First);
        client.Run("SET key slow");
        using var store = new InterruptedStore(directory, isConditional, () =>
        {
            client.Run("SET key fast");
            BackUp(node, Second, isFull ? ["--keep", "1", "--full"] : ["--keep", "1"]);
        });
        using NodeClient entry = Connect(node);

        new BackupRun(store, entry, Console).Run(Second, isFull: false);

        Assert.AreEqual(ExitCodes.Success, Restore(node, Basic, "--replace"), $"{_output}");
        Assert.AreEqual(Testing.Resp.Bulk(isConditional ? "fast" : "slow"), client.Run("GET key"));
        BackUp(node, Third, "--keep", "1");
        CollectionAssert.AreEquivalent(
            new Catalog(directory).Read(Third).ListBlocks().Select(block => block.Key).ToList(), directory.List("data/").Select(file => file.Key).ToList());
    }

    [TestMethod]
    public async Task Run_WhoseBlocksAnotherBackupHasPruned_Fails()
    {
        await using TestNode node = await TestNode.StartAsync(Basic);
        using var directory = new DirectoryStore(Location);
        using var store = new InterruptedStore(directory, isConditional: true, () => BackUp(node, Second, "--keep", "1"));
        using NodeClient entry = Connect(node);

        Assert.Contains($"{Second} was made meanwhile", Assert.ThrowsExactly<IOException>(() => new BackupRun(store, entry, Console).Run(First, isFull: false)).Message);
        Assert.AreEqual(ExitCodes.Success, Run(Basic, "backup", "verify", Location), $"{_output}");
    }

    private static void Write(RedisConnection client, IEnumerable<string> commands)
    {
        foreach (string command in commands)
        {
            Assert.DoesNotStartWith("-", client.Run(command), command);
        }
    }

    private static Dictionary<string, string> EnvironmentWith(string[] modules) =>
        new() { ["MAREKVS_PLUGINS"] = PluginRoot.OfNodes.Path, ["MAREKVS_STORAGE"] = "memory", ["MAREKVS_MODULES"] = string.Join(',', modules) };

    private static NodeClient Connect(TestNode node)
    {
        var tool = new LoginTool(node.Server.RespEndPoint!);
        new FeatureTools([tool], new Dictionary<string, string>(), TimeProvider.System).Run(["login", "node"]);
        return new NodeClient(tool.Login!, TimeProvider.System);
    }

    private void BackUp(TestNode node, string name, params string[] options) =>
        Assert.AreEqual(ExitCodes.Success, Run(Basic, ["backup", Location, "--from", $"{node.Server.RespEndPoint}", "--name", name, .. options]), $"{_output}");

    private int Restore(TestNode node, string[] modules, params string[] options) =>
        Run(modules, ["restore", Location, "--to", $"{node.Server.RespEndPoint}", "--scratch", _files.Path, .. options]);

    private int Run(string[] modules, params string[] arguments)
    {
        TimeProvider time = TimeProvider.System;
        ICommandLineTools[] tools =
        [
            new BackupCommands(time) { Terminal = Console },
            new ImportCommands(time) { Terminal = new Terminal(Stream.Null, _output, _output, isWatched: false, time) },
        ];
        return new FeatureTools(tools, EnvironmentWith(modules), time).Run(arguments);
    }

    /// <summary>Only a tool's call can parse a login.</summary>
    private sealed class LoginTool(IPEndPoint address) : ICommandLineTools
    {
        public ServerLogin? Login { get; private set; }

        public IReadOnlyList<CommandLineTool> Tools =>
        [
            new("login", "", new("node", ""), [], call =>
            {
                Login = ServerLogin.Parse($"{address}", call);
                return 0;
            }),
        ];
    }

    private sealed class InterruptedStore(IObjectStore store, bool isConditional, Action beforeManifest) : IObjectStore
    {
        public bool TryCreate(string key, byte[] content)
        {
            beforeManifest();
            if (isConditional)
            {
                return store.TryCreate(key, content);
            }

            store.Put(key, content);
            return true;
        }

        public void Put(string key, byte[] content, CancellationToken cancellation = default) => store.Put(key, content, cancellation);

        public byte[] Get(string key) => store.Get(key);

        public IEnumerable<(string Key, long Bytes)> List(string folder) => store.List(folder);

        public void Delete(string key) => store.Delete(key);

        public void Dispose()
        {
        }
    }
}
