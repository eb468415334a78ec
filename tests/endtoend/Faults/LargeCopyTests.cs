using Marekvs.Testing;
using Marekvs.Testing.Processes;

namespace Marekvs.EndToEnd.Faults;

/// <summary>Commands on a hash that is several times as large as the memory for data, in real processes.</summary>
[TestClass]
[TestCategory(Tier.Integration)]
public sealed class LargeCopyTests
{
    private const string Memory = "8mb";
    private const int Fields = 40_000;
    private const int FieldsPerWrite = 200;
    private static readonly string Padding = new Random(1).GetString("abcdefghijklmnopqrstuvwxyz", 1000);

    [TestMethod]
    public async Task Copy_ThatIsKilledAtSeededPoints_IsWholeOrAbsent()
    {
        using var data = new TemporaryDirectory();
        using NodeProcess node = await NodeProcess.StartAsync(new NodeSettings { DataDirectory = data.Path, MemoryMax = Memory });
        Fill(node, "a");
        long before = EntriesOf(node);
        Assert.AreEqual("1", ProcessCluster.Ask(node, "COPY", "a", "b"));
        int entries = (int)(EntriesOf(node) - before);
        Assert.IsGreaterThan(100, entries);

        var random = new Random(1);
        int interrupted = 0;
        for (int round = 0; round < TestSize.Of(3, whenLong: 20); round++)
        {
            ProcessCluster.Ask(node, "SET", "b", "old");
            long killAt = EntriesOf(node) + (round == 0 ? entries : random.Next(1, entries * 3 / 4));
            using (RedisConnection client = node.ConnectRaw())
            {
                client.Send("COPY a b REPLACE");
                await Eventually.HoldsAsync("the copy gets there", () => EntriesOf(node) >= killAt || TypeOf(node, "b") == "hash");
                node.Kill();
            }

            await node.RestartAsync();
            bool isOld = TypeOf(node, "b") == "string";
            interrupted += isOld ? 1 : 0;
            Assert.IsTrue(isOld ? ProcessCluster.Ask(node, "GET", "b") == "old" : IsWhole(node, "b"));
            Assert.IsTrue(IsWhole(node, "a"));
            Assert.AreEqual("2", ProcessCluster.Ask(node, "DBSIZE"));
        }

        Assert.IsGreaterThan(0, interrupted);
    }

    [TestMethod]
    public async Task Key_IsCopiedRenamedAndDeleted_OnThreeNodes()
    {
        using ProcessCluster cluster = await ProcessCluster.StartAsync(3, settings: new() { ["MAREKVS_MEMORY_MAX"] = Memory }, isPatient: true);
        Fill(cluster.Nodes[0], "a");
        await cluster.WaitAsync("it has the hash", static node => LengthOf(node, "a") == Fields);

        Assert.AreEqual("1", ProcessCluster.Ask(cluster.Nodes[1], "COPY", "a", "b"));
        await cluster.WaitAsync("it has the copy", static node => Appeared(node, "b"));
        Assert.AreEqual("OK", ProcessCluster.Ask(cluster.Nodes[2], "RENAME", "b", "c"));
        await cluster.WaitAsync("it has the new name", static node => Appeared(node, "c"));
        cluster.Nodes.ForEach(static node => Assert.IsTrue(IsWhole(node, "a") && LengthOf(node, "b") == 0 && IsWhole(node, "c")));

        Assert.AreEqual("2", ProcessCluster.Ask(cluster.Nodes[0], "DEL", "a", "c"));
        await cluster.WaitAsync("it is empty", static node => ProcessCluster.Ask(node, "DBSIZE") == "0");
    }

    private static void Fill(NodeProcess node, string key)
    {
        using RespClient client = node.Connect();
        foreach (int[] fields in Enumerable.Range(0, Fields).Chunk(FieldsPerWrite))
        {
            string[] pairs = [.. fields.SelectMany(static field => (string[])[$"{field}", $"{field}{Padding}"])];
            Assert.AreEqual(FieldsPerWrite, client.Call(["HSET", key, .. pairs]).Integer);
        }
    }

    /// <summary>Whether the key has come, which it must do whole.</summary>
    private static bool Appeared(NodeProcess node, string key)
    {
        long length = LengthOf(node, key);
        Assert.IsTrue(length is 0 or Fields, $"{length} fields are visible");
        return length == Fields;
    }

    private static bool IsWhole(NodeProcess node, string key)
    {
        using RespClient client = node.Connect();
        return LengthOf(node, key) == Fields && Enumerable.Range(0, Fields / 97).Select(static i => i * 97)
            .All(field => client.Call("HGET", key, $"{field}").TextOrNull == $"{field}{Padding}");
    }

    private static long LengthOf(NodeProcess node, string key) => long.Parse(ProcessCluster.Ask(node, "HLEN", key), provider: null);

    private static string TypeOf(NodeProcess node, string key) => ProcessCluster.Ask(node, "TYPE", key);

    private static long EntriesOf(NodeProcess node) => ProcessCluster.Figure(node, "journal_entries");
}
