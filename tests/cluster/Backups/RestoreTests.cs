using System.Net.Sockets;
using Marekvs.Testing;
using Marekvs.Testing.Processes;
using static Marekvs.Cluster.Tests.Backups.Tool;
using static Marekvs.Testing.Processes.ProcessCluster;

namespace Marekvs.Cluster.Tests.Backups;

/// <summary><c>marekvs backup</c> and <c>marekvs restore</c> with real nodes and a directory.</summary>
[TestClass]
[TestCategory(Tier.Integration)]
public sealed class RestoreTests : IDisposable
{
    private const string Library = "#!lua name=kept\nredis.register_function('answer', function() return 42 end)";

    private readonly TemporaryDirectory _files = new();

    private string Location => Directory.CreateDirectory(_files.Combine("backups")).FullName;

    /// <summary>With so little memory, a cluster builds the renamed keys hidden.</summary>
    private Dictionary<string, string> Archiving => new()
    {
        ["MAREKVS_ARCHIVE_TO"] = Location,
        ["MAREKVS_ARCHIVE_INTERVAL_MS"] = "200",
        ["MAREKVS_MEMORY_MAX"] = "16mb",
    };

    public void Dispose() => _files.Dispose();

    [TestMethod]
    [TestCategory(Tier.Extended)]
    [DataRow(0, DisplayName = "standalone")]
    [DataRow(3, DisplayName = "sharded")]
    [Timeout(300_000)]
    public async Task IncrementAndArchive_OfEveryType_RestoreTheSameData(int members)
    {
        using ProcessCluster cluster = await StartAsync(members, settings: new(Partial.Concat(Archiving)), isPatient: true);
        using NodeProcess? alone = members == 0 ? await StartNodeAsync("source", Archiving) : null;
        List<NodeProcess> nodes = alone is null ? cluster.Nodes : [alone];
        using NodeProcess target = await StartNodeAsync("target");
        using RedisConnection source = Open(nodes[^1]);
        var writes = new RandomWrites(new Random(1), [.. RandomWrites.OfRedis8.Where(pattern => !pattern.StartsWith("HPEXPIRE", StringComparison.Ordinal))]);
        await cluster.WaitForOwnersAsync();

        WriteRound(source, writes, 1);
        source.RunArguments("SET", "unchanged", Convert.ToBase64String(new Random(2).GetItems<byte>([.. Enumerable.Range(0, 256).Select(i => (byte)i)], 3_000_000)));
        await SucceedAsync("backup", Location, "--from", $"{nodes[0].Resp}", "--name", "20260101T000000Z");
        WriteRound(source, writes, 2);
        await SucceedAsync("backup", Location, "--from", $"{nodes[0].Resp}", "--name", "20260102T000000Z", "--keep", "1");
        Assert.IsLessThan(BytesOf("20260101T000000Z") / 4, BytesOf("20260102T000000Z"));
        Assert.DoesNotContain("last_cluster_backup_time:0", Ask(nodes[^1], "INFO", "backup"));

        WriteRound(source, writes, 3);
        source.RunArguments("FUNCTION", "LOAD", Library);
        source.Run("SWAPDB 0 3");
        source.Run("SET in-zero 1");
        await WaitForArchiveAsync(nodes);
        string time = await MarkTimeAsync();
        source.Run("SET too-late 1");
        await WaitForArchiveAsync(nodes);
        await SucceedAsync("restore", Location, "--to", $"{target.Resp}", "--until", time, "--scratch", _files.Path);

        using RedisConnection restored = Open(target);
        Assert.AreEqual("*1\r\n$7\r\nin-zero\r\n", restored.Run("KEYS *"));
        Assert.AreEqual(":42\r\n", restored.Run("FCALL answer 0"));
        Array.ForEach([source, restored], connection => connection.Run("SELECT 3"));
        Assert.IsNull(new DataListing(source.RunArguments).FindDifference(new DataListing(restored.RunArguments)));
        Assert.IsEmpty(Directory.GetDirectories(_files.Path, "marekvs-restore-*"));
    }

    [TestMethod]
    [Timeout(300_000)]
    public async Task Budget_IsRestored_WithItsShareInDoubt()
    {
        using NodeProcess node = await StartNodeAsync("source");
        using RedisConnection client = Open(node);
        client.Run("BG.CREATE stock 10");
        client.Run("BG.RESERVE stock 3");
        await SucceedAsync("backup", Location, "--from", $"{node.Resp}");
        Assert.StartsWith("*3", client.Run("BG.RESERVE stock 5"));
        await SucceedAsync("restore", Location, "--to", $"{node.Resp}", "--scratch", _files.Path, "--replace");
        Assert.StartsWith("-BUDGETEXHAUSTED", client.Run("BG.RESERVE stock 1"));
        Assert.AreEqual(":2\r\n", client.Run("BG.RECLAIM stock 1 FORCE 5"));
    }

    [TestMethod]
    [Timeout(300_000)]
    public async Task Backup_ThatIsDamagedOrIncomplete_IsRefusedBeforeTheTargetChanges()
    {
        using NodeProcess node = await StartNodeAsync("source");
        Ask(node, "SET", "key", "old");
        await SucceedAsync("backup", Location, "--from", $"{node.Resp}");
        Ask(node, "SET", "key", "new");
        string[] restore = ["restore", Location, "--to", $"{node.Resp}", "--scratch", _files.Path];
        string file = Directory.GetFiles(Location, "*-values-*", SearchOption.AllDirectories).Single();
        byte[] intact = await File.ReadAllBytesAsync(file);

        await FailAsync("has keys in database 0", restore);
        await FailAsync("nothing is archived", [.. restore, "--replace", "--until", await MarkTimeAsync()]);
        await File.WriteAllBytesAsync(file, [.. intact[..^1], (byte)~intact[^1]]);
        await FailAsync("is damaged", "backup", "verify", Location);
        await FailAsync("is damaged", [.. restore, "--replace"]);
        File.Delete(file);
        await FailAsync("is missing", [.. restore, "--replace"]);
        Assert.AreEqual("new", Ask(node, "GET", "key"));

        await File.WriteAllBytesAsync(file, intact);
        await SucceedAsync([.. restore, "--replace"]);
        Assert.AreEqual("old", Ask(node, "GET", "key"));
    }

    [TestMethod]
    [TestCategory(Tier.Extended)]
    [Timeout(300_000)]
    public async Task Archive_ThatIsUnreachable_IsReported_AndCatchesUpAfterACrash()
    {
        string location = Location;
        using NodeProcess node = await StartNodeAsync("source", Archiving);
        await SucceedAsync("backup", location, "--from", $"{node.Resp}");
        Directory.Move(location, _files.Combine("unmounted"));
        await Eventually.HoldsAsync("INFO reports it", () => Ask(node, "INFO", "backup").Contains("archive_status:failing", StringComparison.Ordinal));
        using var http = new HttpClient();
        Assert.Contains("marekvs_module_archive_failing 1", await http.GetStringAsync(new Uri($"http://{node.Http}/metrics")));

        Ask(node, "SET", "key", "written meanwhile");
        Ask(node, "SAVE");
        node.Kill();
        Directory.Move(_files.Combine("unmounted"), location);
        await node.RestartAsync();
        await MarkTimeAsync();
        Ask(node, "FLUSHALL");
        await WaitForArchiveAsync([node]);

        string advice = (await SucceedAsync("backup", "verify", location)).Split("--until ")[1].Trim();
        await SucceedAsync("restore", location, "--to", $"{node.Resp}", "--until", advice, "--scratch", _files.Path);
        Assert.AreEqual("written meanwhile", Ask(node, "GET", "key"));
    }

    /// <summary>Random writes, and those that are not plain joins: renames and trims of large keys, and patches.</summary>
    private static void WriteRound(RedisConnection node, RandomWrites writes, int round)
    {
        for (int i = 0; i < 400; i++)
        {
            writes.Run(node.RunArguments);
        }

        string[] members = [.. Enumerable.Range(0, 6000).SelectMany(i => (string[])[$"{i}", $"m{i}"])];
        string[][] commands =
        [
            ["ZADD", "{large}new", .. members], ["SAVE"], ["RENAME", "{large}new", $"{{large}}set{round}"], ["ZINCRBY", "{large}set1", "1", "m3000"],
            ["ZREMRANGEBYRANK", $"{{large}}set{round}", "0", "2500"], ["SET", "{large}text", new string('x', 300_000)],
            ["RENAME", "{large}text", $"{{large}}text{round}"], ["SETRANGE", "{large}text1", $"{round}00000", "patched"],
        ];
        Array.ForEach(commands, command => Assert.DoesNotStartWith("-", node.RunArguments(command)));

        // Short lives would end between the two listings.
        foreach (string key in node.Run("KEYS *").Split("\r\n").Where((line, i) => i % 2 == 0 && i > 0 && line.Length > 0))
        {
            node.RunArguments("PEXPIRE", key, "90000000", "GT");
        }
    }

    private static RedisConnection Open(NodeProcess node)
    {
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        socket.Connect(node.Resp);
        return new RedisConnection(new NetworkStream(socket, ownsSocket: true));
    }

    private long BytesOf(string backup) => new DirectoryInfo(Path.Combine(Location, "data", backup)).GetFiles().Sum(file => file.Length);

    private Task<NodeProcess> StartNodeAsync(string name, Dictionary<string, string>? settings = null) =>
        NodeProcess.StartAsync(new NodeSettings { DataDirectory = _files.Combine(name), Environment = settings ?? [] });
}
