using System.Text;
using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Rdb;
using Marekvs.Abstractions.Storage;
using Marekvs.Storage.Engine;
using Marekvs.Testing;
using static Marekvs.Modules.Tests.LargeKeys;

namespace Marekvs.Modules.Tests.Keys;

/// <summary>RENAME of a large string on a standalone node.</summary>
[TestClass]
public sealed class ValueMoveTests
{
    private const byte PageTable = 0x17;

    private static readonly RunnerSettings Moving = new(ScrubRecordsPerSecond: 1_000_000) { LargeKeyRecords = 20, RunsInline = true };
    private static readonly string Text = new Random(1).GetString("abcdefghijklmnopqrstuvwxyz", 200_000);

    private static readonly string[] Commands =
    [
        "RENAME K K", "RENAME K K", "RENAME K K", "RENAME K K", "RENAMENX K K", "DEL K", "SET K v", "SET K *", "MSET K * K *", "SADD K m",
        "EXPIRE K 9000#", "PERSIST K", "PEXPIRE K 1#", "APPEND K x#", "SETRANGE K #0000 <#>", "SETBIT K #00000 1", "GETRANGE K #0000 #0009", "GET K",
    ];

    [TestMethod]
    [DataRow("STRLEN a", "RENAME a b")]
    [DataRow("GET a", "RENAME a b")]
    [DataRow("SETRANGE a 9 !", "RENAMENX a c")]
    public async Task Rename_NeitherReadsNorWritesPages(string before, string rename)
    {
        await using KeyspaceRunner plain = ModuleSet.Open();
        await using KeyspaceRunner node = ModuleSet.Open(Moving);
        Array.ForEach([plain, node], runner => Run(runner, $"SET a {Text} EX 5000", $"SET b {Text[9..]}"));
        await node.Keyspace.ReloadAsync();
        Array.ForEach([plain, node], runner => Run(runner, before, "EXISTS b c"));
        List<string> pages = PageKeys(node);
        (long rows, long bytes) = (((SortedStore)node.Store).RowsRead, node.Keyspace.Statistics.JournalBytes);

        Assert.AreEqual(plain.Run(rename), node.Run(rename));

        Assert.AreEqual(rows, ((SortedStore)node.Store).RowsRead);
        Assert.IsLessThan(bytes + 100, node.Keyspace.Statistics.JournalBytes);
        CollectionAssert.AreEqual(plain.TakeEvents().ToArray(), node.TakeEvents().ToArray());
        await (before == "GET a" ? node.Keyspace.CheckpointAsync() : node.CrashAsync());
        await node.ReopenAsync();
        Assert.IsEmpty(PageKeys(node).Except(pages));
        AssertSameData(plain, node);
        await HeadMoveTests.AssertDigestsAsync(node);
        node.Run("DEL b c");
        await node.Keyspace.CheckpointAsync();
        Assert.IsEmpty(PageKeys(node));
    }

    [TestMethod]
    [DataRow("GET a")]
    [DataRow("GETRANGE a 0 -1")]
    public async Task Load_OvertakenByRenames_LeavesTheValueIntact(string read)
    {
        await using KeyspaceRunner node = ModuleSet.Open(Moving);
        node.Run($"SET a {Text}");
        await node.Keyspace.ReloadAsync();
        node.Run("EXISTS a b");
        int gets = 0;
        ((SortedStore)node.Store).BeforeGet = () =>
        {
            if (Interlocked.Increment(ref gets) == 3)
            {
                node.Connect().RunTransaction([["RENAME", "a", "b"], ["RENAME", "b", "a"]]);
            }
        };
        Assert.IsTrue(Resp.Bulk(Text) == node.Run(read));
        await node.Keyspace.CheckpointAsync();
        await HeadMoveTests.AssertDigestsAsync(node);
    }

    [TestMethod]
    public async Task Export_HasRenamedValues_AndThenTheRename()
    {
        await using KeyspaceRunner node = ModuleSet.Open(Moving);
        string[] names = ["k0", "k1", "k2", "k3", "k4", "k5", "new"];
        foreach (string name in names)
        {
            node.Run($"SET new {name}{Text}");
            await node.Keyspace.CheckpointAsync();
            node.Run($"RENAME new {name}");
        }

        var backlog = new ReplicationBacklog(0, default, static () => (1024, 1024));
        using var directory = new TemporaryDirectory();
        using var file = new MemoryStream();
        using (KeyspaceSnapshot snapshot = node.Keyspace.Export.TakeSnapshot(() => backlog, CancellationToken.None)!)
        {
            var writer = new RdbFileWriter(file, isForValkey: false);
            int files = 0;
            snapshot.WriteTo(writer, () => File.Create(Path.Combine(directory.Path, $"{files++}")), CancellationToken.None);
            writer.End();
            Assert.AreEqual(names.Length, snapshot.Keys);
        }

        byte[] rdb = file.ToArray();
        foreach (string name in names)
        {
            byte[] start = [RdbValueType.String, (byte)name.Length, .. Encoding.ASCII.GetBytes(name)];
            var reader = new RdbReader(rdb.AsSpan(rdb.AsSpan().IndexOf(start) + start.Length));
            Assert.IsTrue(reader.ReadString().SequenceEqual(Encoding.ASCII.GetBytes(name + Text)), name);
        }

        using ReplicationBacklog.Cursor cursor = backlog.Open(from: null)!;
        node.Run("RENAME k0 b");
        byte[] sent = new byte[backlog.Offset];
        await cursor.ReadAsync(sent, CancellationToken.None);
        Assert.EndsWith("*3\r\n$6\r\nRENAME\r\n$2\r\nk0\r\n$1\r\nb\r\n", Encoding.Latin1.GetString(sent));
    }

    [TestMethod]
    public async Task Rewrite_HidesTheMoveFromPeers()
    {
        await using KeyspaceRunner node = ModuleSet.Open(Moving);
        Run(node, $"SET a {Text}", "RENAME a b");
        await node.CrashAsync();
        Assert.IsTrue(node.Keyspace.HasMovedKeys);

        await node.Keyspace.RewriteMovedKeysAsync();
        await node.ReopenAsync();

        Assert.AreEqual(-1, node.Keyspace.Journal.Resume(default(JournalCursor)));
        Assert.IsTrue(Resp.Bulk(Text) == node.Run("GET b"));
    }

    [TestMethod]
    [TestCategory(Tier.Integration)]
    public async Task RandomCommands_WithRollbacksAndCrashes_MatchCopying()
    {
        for (int seed = 1; seed <= TestSize.Of(2, whenLong: 20); seed++)
        {
            var random = new Random(seed);
            await using KeyspaceRunner plain = ModuleSet.Open();
            await using KeyspaceRunner node = ModuleSet.Open(Moving);
            for (int step = 0; step < 300; step++)
            {
                string[][] commands = [.. Enumerable.Range(0, random.Next(1, 5)).Select(_ => Draw(random))];
                Assert.IsTrue(plain.Connection.RunTransaction(commands) == node.Connection.RunTransaction(commands), $"seed {seed}, step {step}");
                Array.ForEach([plain, node], runner => runner.Advance(10));
                await (random.Next(40) switch
                {
                    < 2 => node.CrashAsync(),
                    < 5 => node.Keyspace.CheckpointAsync(),
                    < 12 => node.Keyspace.ReloadAsync(),
                    _ => Task.CompletedTask,
                });
                if (step % 20 == 0)
                {
                    AssertSameData(plain, node);
                    await HeadMoveTests.AssertDigestsAsync(node, plain);
                }
            }

            Run(node, "MSET a v b v {a}c v");
            await node.Keyspace.CheckpointAsync();
            Assert.IsEmpty(PageKeys(node), $"seed {seed}");
        }
    }

    private static void Run(KeyspaceRunner node, params string[] commands) => Array.ForEach(commands, command => node.Run(command));

    private static string[] Draw(Random random)
    {
        string number = $"{random.Next(1, 25)}";
        return random.Next(300) == 0 ? ["FLUSHALL"] : Array.ConvertAll(Commands[random.Next(Commands.Length)].Split(' '), word => word switch
        {
            "K" => random.GetItems(["a", "b", "{a}c"], 1)[0],
            "*" => Text.Substring(random.Next(1000), 140_000),
            _ => word.Replace("#", number, StringComparison.Ordinal),
        });
    }

    private static List<string> PageKeys(KeyspaceRunner node)
    {
        using IStoreScan scan = node.Store.Scan([PageTable], [PageTable + 1]);
        List<string> keys = [];
        while (scan.MoveNext())
        {
            keys.Add(Convert.ToHexString(scan.Key));
        }

        return keys;
    }
}
