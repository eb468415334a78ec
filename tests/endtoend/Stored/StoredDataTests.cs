using System.Globalization;
using System.IO.Compression;
using System.Text;
using Marekvs.Testing;
using Marekvs.Testing.Processes;

namespace Marekvs.EndToEnd.Stored;

/// <summary>
/// Data directories that earlier versions wrote open whole. Each was left by a node that was killed, with part of its
/// data in the store and the rest in the journal only; beside it lie questions, and what that node had answered.
/// </summary>
[TestClass]
public sealed class StoredDataTests
{
    private static readonly string Fixtures = Path.Combine(AppContext.BaseDirectory, "Stored");

    [TestMethod]
    [DataRow("format1/rocksdb", "rocksdb")]
    [DataRow("format1/litedb", "litedb")]
    [DataRow("format1/memory", "memory")]
    [DataRow("format1/gossip", "rocksdb", DisplayName = "format1, a member of a cluster of two")]
    [DataRow("format2/rocksdb", "rocksdb")]
    [DataRow("format2/gossip", "memory", DisplayName = "format2, a member of a cluster of two, with conflicts and tombstones")]
    public async Task Directory_OfAnEarlierVersion_AnswersAsItDid(string fixture, string storage)
    {
        using var data = new TemporaryDirectory();
        await ZipFile.ExtractToDirectoryAsync(Path.Combine(Fixtures, fixture + ".zip"), data.Path);
        using NodeProcess node = await NodeProcess.StartAsync(
            new NodeSettings { DataDirectory = data.Path, Storage = storage });
        AssertAnswers(node, fixture);

        // What the new version writes over it, it reads as well.
        Assert.AreEqual(0, await node.StopAsync(), node.Log);
        await node.RestartAsync();
        AssertAnswers(node, fixture);
    }

    /// <summary>LiteDB is the slowest store, so the kill is most likely to fall into its migration.</summary>
    [TestMethod]
    public async Task Directory_WhoseMigrationWasKilled_AnswersAsItDid()
    {
        using var data = new TemporaryDirectory();
        await ZipFile.ExtractToDirectoryAsync(Path.Combine(Fixtures, "format2/litedb.zip"), data.Path);
        using NodeProcess node = NodeProcess.Begin(new NodeSettings { DataDirectory = data.Path, Storage = "litedb" });
        await Eventually.HoldsAsync("the migration begins", () => node.Log.Contains("Migrating the store", StringComparison.Ordinal));
        node.Kill();
        await node.RestartAsync();
        AssertAnswers(node, "format2/litedb");
    }

    private static void AssertAnswers(NodeProcess node, string fixture)
    {
        string[] lines = File.ReadAllLines(Path.Combine(Fixtures, fixture + ".txt"));
        using RespClient client = node.Connect();
        for (int i = 0; i < lines.Length; i += 2)
        {
            string question = lines[i]["> ".Length..];
            Assert.AreEqual(lines[i + 1], Escape(client.Call(question.Split(' ')).ToString()), question);
        }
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
