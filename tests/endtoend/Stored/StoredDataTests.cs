using System.Globalization;
using System.IO.Compression;
using System.Text;
using Marekvs.Testing;
using Marekvs.Testing.Processes;

namespace Marekvs.EndToEnd.Stored;

/// <summary>Data directories and backups of each released format open whole. README.md says what each one contains.</summary>
[TestClass]
[TestCategory(Tier.Quick)]
public sealed class StoredDataTests
{
    /// <summary>The last moment before the FLUSHALL in the recorded archive.</summary>
    private const string BeforeTheFlush = "2027-01-09T10:46:08.095Z";

    [TestMethod]
    [TestCategory(Tier.Integration)]
    [DataRow("format1/rocksdb", "rocksdb")]
    [DataRow("format1/litedb", "litedb")]
    [DataRow("format1/memory", "memory")]
    [DataRow("format1/gossip", "rocksdb")]
    [DataRow("format2/rocksdb", "rocksdb")]
    [DataRow("format2/gossip", "memory")]
    [DataRow("format3/rocksdb", "rocksdb", "format3/types")]
    [DataRow("format3/litedb", "litedb", "format3/types")]
    [DataRow("format3/memory", "memory", "format3/types")]
    [DataRow("format3/redo", "rocksdb")]
    [DataRow("format3/redo-transaction", "rocksdb")]
    [DataRow("format3/sweeps", "rocksdb")]
    public async Task Directory_OfAnEarlierVersion_AnswersAsItDid(string fixture, string storage, string? replies = null)
    {
        using TemporaryDirectory data = Extract(fixture);
        using NodeProcess node = await NodeProcess.StartAsync(new NodeSettings { DataDirectory = data.Path, Storage = storage });
        Assert.IsNull(FindDifference(node, replies ?? fixture));

        // The node also reads what it has written over the old data.
        Assert.AreEqual(0, await node.StopAsync(), node.Log);
        await node.RestartAsync();
        Assert.IsNull(FindDifference(node, replies ?? fixture));
    }

    /// <summary>LiteDB is the slowest store, so the kill is most likely to fall into its migration.</summary>
    [TestMethod]
    [TestCategory(Tier.Integration)]
    public async Task Directory_WhoseMigrationWasKilled_AnswersAsItDid()
    {
        using TemporaryDirectory data = Extract("format2/litedb");
        using NodeProcess node = NodeProcess.Begin(new NodeSettings { DataDirectory = data.Path, Storage = "litedb" });
        await Eventually.HoldsAsync("the migration begins", () => node.Log.Contains("Migrating the store", StringComparison.Ordinal));
        node.Kill();
        await node.RestartAsync();
        Assert.IsNull(FindDifference(node, "format2/litedb"));
    }

    [TestMethod]
    public async Task NodeBackup_OfFormat3_Opens()
    {
        using TemporaryDirectory data = Extract("format3/node-backup");
        using NodeProcess node = await NodeProcess.StartAsync(new NodeSettings { DataDirectory = data.Path });
        Assert.IsNull(FindDifference(node, "format3/types"));
    }

    [TestMethod]
    [TestCategory(Tier.Integration)]
    [DataRow("format3/backup")]
    [DataRow("format3/types", "--until", BeforeTheFlush)]
    public async Task Backup_OfFormat3_IsRestored(string replies, params string[] options)
    {
        using TemporaryDirectory backups = Extract("format3/backup"), data = new(), scratch = new();
        using NodeProcess node = await NodeProcess.StartAsync(new NodeSettings { DataDirectory = data.Path });
        NodeExit restore = await NodeProcess.RunToExitAsync(new NodeSettings
        {
            DataDirectory = null,
            Arguments = ["restore", backups.Path, "--to", $"{node.Resp}", "--scratch", scratch.Path, .. options],
        });
        Assert.AreEqual(0, restore.ExitCode, restore.Output);
        Assert.IsNull(FindDifference(node, replies));
    }

    [TestMethod]
    [TestCategory(Tier.Integration)]
    public async Task Cluster_StoppedWhileItsNodesDiffered_Converges()
    {
        using ProcessCluster cluster = await ProcessCluster.StartAsync(
            count: 3, isPatient: true, directories: [ArchiveOf("format3/cluster-1"), ArchiveOf("format3/cluster-2"), ArchiveOf("format3/cluster-3")]);
        string? difference = null;
        try
        {
            await cluster.WaitAsync("the recorded replies", node => (difference = FindDifference(node, "format3/cluster")) is null);
        }
        catch (TimeoutException timeout)
        {
            Assert.Fail($"{timeout.Message}\n{difference}");
        }
    }

    private static string ArchiveOf(string fixture) => Path.Combine(AppContext.BaseDirectory, "Stored", fixture + ".zip");

    private static TemporaryDirectory Extract(string fixture)
    {
        var directory = new TemporaryDirectory();
        ZipFile.ExtractToDirectory(ArchiveOf(fixture), directory.Path);
        return directory;
    }

    /// <summary>Runs the recorded commands, and describes the first reply that differs from the recorded one.</summary>
    private static string? FindDifference(NodeProcess node, string replies)
    {
        string[] lines = File.ReadAllLines(Path.ChangeExtension(ArchiveOf(replies), ".txt"));
        using RespClient client = node.Connect();
        for (int i = 0; i < lines.Length; i += 2)
        {
            string reply = Escape(client.Call(lines[i]["> ".Length..].Split(' ')).ToString());
            if (reply != lines[i + 1])
            {
                return $"{lines[i]}\nrecorded: {lines[i + 1]}\ngot:      {reply}";
            }
        }

        return null;
    }

    private static string Escape(string text)
    {
        var escaped = new StringBuilder();
        foreach (char c in text)
        {
            _ = c switch
            {
                '\n' => escaped.Append("\\n"),
                '\r' => escaped.Append("\\r"),
                '\t' => escaped.Append("\\t"),
                '\\' => escaped.Append("\\\\"),
                < ' ' or > '~' => escaped.Append(CultureInfo.InvariantCulture, $"\\x{(int)c:x2}"),
                _ => escaped.Append(c),
            };
        }

        return escaped.ToString();
    }
}
