using System.Text;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Cluster;
using Marekvs.Storage.Engine;
using Marekvs.Testing;
using static Marekvs.Modules.Tests.LargeKeys;

namespace Marekvs.Modules.Tests.Keys;

/// <summary>RENAME of a large collection on a standalone node.</summary>
[TestClass]
[TestCategory(Tier.Integration)]
public sealed class HeadMoveTests
{
    private static readonly RunnerSettings Moving =
        new(ResidentElementsMax: 16, ScrubRecordsPerSecond: 1_000_000) { LargeKeyRecords = 20, RangeTombstoneElements = 8, RunsInline = true };

    /// <summary>With a fixed limit, smaller keys are always copied.</summary>
    private static readonly RunnerSettings Copying = new() { LargeKeyRecords = 16_000 };

    private static readonly RunnerSettings Resident = new(ScrubRecordsPerSecond: 1_000_000) { RunsInline = true };

    private static readonly string[] Commands =
    [
        "RENAME K K", "RENAME K K", "RENAME K K", "RENAME K K", "RENAMENX K K", "DEL K", "SET K v", "EXPIRE K 9000#", "PERSIST K", "PEXPIRE K 1#",
        "HSET K *", "HDEL K # # #", "HINCRBY K c# 3", "HDEL K c# c#", "HGET K #", "HEXPIRE K 9000 FIELDS 1 #",
        "ZADD K *", "ZREM K # #", "ZINCRBY K 1 #", "ZRANGE K 5 9", "ZREMRANGEBYRANK K 2 #",
        "RPUSH K *", "LSET K # new", "LPOP K #", "LTRIM K # -1",
    ];

    [TestMethod]
    [DynamicData(nameof(Types), typeof(LargeKeys))]
    public async Task Rename_NeitherReadsNorJournalsElements(string fill)
    {
        await using KeyspaceRunner plain = ModuleSet.Open();
        await using KeyspaceRunner node = ModuleSet.Open(Moving);
        Array.ForEach([plain, node], runner => Fill(runner, $"{fill}; EXPIRE a 5000; RPUSH b #"));
        await node.Keyspace.ReloadAsync();
        node.Run("EXISTS a b");
        var store = (SortedStore)node.Store;
        (long rows, long bytes) = (store.RowsRead, node.Keyspace.Statistics.JournalBytes);

        Assert.AreEqual(plain.Run("RENAME a b"), node.Run("RENAME a b"));

        Assert.AreEqual(rows, store.RowsRead);
        Assert.IsLessThan(bytes + 100, node.Keyspace.Statistics.JournalBytes);
        CollectionAssert.AreEqual(plain.TakeEvents().ToArray(), node.TakeEvents().ToArray());
        await node.CrashAsync();
        await node.ReopenAsync();
        AssertSameData(plain, node);
        await AssertDigestsAsync(node);
        node.Run("DEL b");
        await node.Keyspace.CheckpointAsync();
        Assert.IsLessThan(10, ((SortedStore)node.Store).Count, "no element rows are left");
    }

    [TestMethod]
    public async Task Replay_IgnoresEarlierDeletesOfTheNewName()
    {
        await using KeyspaceRunner node = ModuleSet.Open(Moving);
        Fill(node, "SADD a #; SADD b #");
        Fill(node, "DEL b; RENAME a b; SREM b 7", count: 1);
        await node.CrashAsync();
        Assert.AreEqual(":99\r\n", node.Run("SCARD b"));
    }

    [TestMethod]
    [DataRow(0)]
    [DataRow(1)]
    public async Task RangeTombstone_OfTheNewName_SparesTheMovedElements(int beforeTransaction)
    {
        await using KeyspaceRunner node = ModuleSet.Open(Moving);
        Fill(node, "ZADD a # m#; ZADD b # m#");
        string[] commands = ["ZREMRANGEBYRANK b 0 90", "DEL b", "RENAME a b"];
        Array.ForEach(commands[..beforeTransaction], line => node.Run(line));
        node.Connection.RunTransaction(commands[beforeTransaction..].Select(CommandLine.Split));
        await node.Keyspace.TickAsync();
        Assert.AreEqual(":100\r\n", node.Run("ZCARD b"));
        await node.CrashAsync();
        Assert.AreEqual(":100\r\n", node.Run("ZCARD b"));
    }

    [TestMethod]
    [DataRow("RPUSH a #", "LTRIM a 75 -1; RENAME a b")]
    [DataRow("RPUSH a #; RPUSH b x#", "LTRIM b 90 -1; LTRIM a 35 60; RENAME a b")]
    [DataRow("ZINCRBY a # m#", "ZREMRANGEBYRANK a 0 80; RENAME a b; EXPIRE b 100")]
    [DataRow("ZADD a # m#", "RENAME a b; ZREMRANGEBYRANK b 0 80; RENAME b a; ZADD b 5 m5")]
    public async Task Rename_AfterATrim_DoesNotWaitForTheSweep(string fill, string lines)
    {
        foreach ((bool isTransaction, bool checkpoints) in new[] { (false, false), (false, true), (true, false), (true, true) })
        {
            await using KeyspaceRunner plain = ModuleSet.Open();
            await using KeyspaceRunner node = ModuleSet.Open(Moving);
            Array.ForEach([plain, node], runner => Fill(runner, fill));
            await node.Keyspace.ReloadAsync();
            int rows = ((SortedStore)node.Store).Count;

            foreach (string[] commands in lines.Split("; ").Chunk(isTransaction ? 9 : 1))
            {
                Assert.AreEqual(plain.Connection.RunTransaction(commands.Select(CommandLine.Split)), node.Connection.RunTransaction(commands.Select(CommandLine.Split)));
            }

            if (checkpoints)
            {
                await node.Keyspace.CheckpointAsync();
                Assert.IsGreaterThan(100, ((SortedStore)node.Store).Count, "the trimmed rows are left to the sweep");
            }

            await node.CrashAsync();
            await node.Keyspace.RewriteMovedKeysAsync();
            AssertSameData(plain, node);
            await AssertDigestsAsync(node);
            Assert.IsLessThan(rows / 2, ((SortedStore)node.Store).Count);
        }
    }

    [TestMethod]
    public async Task Crash_BetweenTheBatchesOfACheckpoint_LosesNothing()
    {
        await using KeyspaceRunner node = ModuleSet.Open(Moving with { SegmentBytes = 8 << 20 });
        Fill(node, "SADD a #");
        await node.Keyspace.CheckpointAsync();
        string filler = new('x', 600_000);
        Fill(node, $"RENAME a b; SADD a new; SET {{b}}filler {filler}; SET c {filler}", count: 1);
        var store = (SortedStore)node.Store;
        store.AfterCommit = () => store.FailsCommits = true;
        await Assert.ThrowsAsync<Exception>(() => node.Keyspace.CheckpointAsync());
        await node.CrashAsync();
        await node.ReopenAsync();
        Assert.AreEqual(":1\r\n:100\r\n:1\r\n", node.Run("SCARD a") + node.Run("SCARD b") + node.Run("SISMEMBER b 7"));
    }

    [TestMethod]
    public async Task Rename_DuringACheckpoint_WaitsForIt()
    {
        await using KeyspaceRunner node = ModuleSet.Open(Moving);
        Fill(node, "SADD a #");
        SteppedClient? client = null;
        ((SortedStore)node.Store).AfterCommit = () => client ??= new SteppedClient(node.Connect(), node.Keyspace, node.Modules, "RENAME a b");
        await node.Keyspace.CheckpointAsync();
        Assert.IsNull(client!.Reply);
        client.TryStep();
        Assert.AreEqual("+OK\r\n", client.Reply);
    }

    [TestMethod]
    [DynamicData(nameof(Types), typeof(LargeKeys))]
    public async Task Rename_ResidentCollection_JournalsNoElements(string fill)
    {
        await using KeyspaceRunner plain = ModuleSet.Open(Copying);
        await using KeyspaceRunner node = ModuleSet.Open(Resident);
        Array.ForEach([plain, node], runner => Fill(runner, fill, Limits.BundledRecordsMax + 1));
        await node.Keyspace.CheckpointAsync();
        long bytes = node.Keyspace.Statistics.JournalBytes;

        Assert.AreEqual(plain.Run("RENAME a b"), node.Run("RENAME a b"));

        Assert.IsLessThan(bytes + 100, node.Keyspace.Statistics.JournalBytes);
        await node.CrashAsync();
        await node.ReopenAsync();
        AssertSameData(plain, node);
        await AssertDigestsAsync(node);
    }

    [TestMethod]
    public async Task Rename_ResidentCollectionDuringACheckpoint_CopiesInsteadOfWaiting()
    {
        await using KeyspaceRunner node = ModuleSet.Open(Resident);
        Fill(node, "SADD a #", count: 600);
        SteppedClient? client = null;
        ((SortedStore)node.Store).AfterCommit = () => client ??= new SteppedClient(node.Connect(), node.Keyspace, node.Modules, "RENAME a b");
        await node.Keyspace.CheckpointAsync();
        Assert.AreEqual("+OK\r\n", client!.Reply);
        Assert.IsFalse(node.Keyspace.HasMovedKeys);
        await node.CrashAsync();
        Assert.AreEqual(":0\r\n:600\r\n", node.Run("SCARD a") + node.Run("SCARD b"));
    }

    [TestMethod]
    public async Task Rename_ResidentCollectionInManyPartitions_IsCopiedUntilTheNextCheckpoint()
    {
        await using KeyspaceRunner node = ModuleSet.Open(Resident);
        Fill(node, "SADD k0 #", count: 600);
        int renames = 0;
        bool isMoved()
        {
            long bytes = node.Keyspace.Statistics.JournalBytes;
            Assert.AreEqual("+OK\r\n", node.Run($"RENAME k{renames} k{++renames}"));
            return node.Keyspace.Statistics.JournalBytes < bytes + 100;
        }

        Assert.IsInRange(100, 200, Enumerable.Range(0, 300).TakeWhile(_ => isMoved()).Count());
        await node.Keyspace.CheckpointAsync();
        Assert.IsTrue(isMoved());
    }

    [TestMethod]
    public async Task RedisReplica_GetsTheRename()
    {
        await using KeyspaceRunner node = ModuleSet.Open(Moving);
        Fill(node, "SADD a #");
        var backlog = new ReplicationBacklog(0, default, static () => (1024, 1024));
        node.Keyspace.Export.TakeSnapshot(() => backlog, CancellationToken.None)!.Dispose();
        using ReplicationBacklog.Cursor cursor = backlog.Open(from: null)!;
        node.Run("RENAME a b");
        byte[] sent = new byte[backlog.Offset];
        await cursor.ReadAsync(sent, CancellationToken.None);
        Assert.EndsWith("*3\r\n$6\r\nRENAME\r\n$1\r\na\r\n$1\r\nb\r\n", Encoding.Latin1.GetString(sent));
    }

    [TestMethod]
    public async Task Rewrite_KeepsTheData_AndHidesTheMoveFromPeers()
    {
        await using KeyspaceRunner node = ModuleSet.Open(Moving);
        Fill(node, "HINCRBY a # 7");
        Fill(node, "EXPIRE a 100; RENAME a b", count: 1);
        await node.ReopenAsync();
        Assert.IsTrue(node.Keyspace.HasMovedKeys);

        await node.Keyspace.RewriteMovedKeysAsync();
        await node.CrashAsync();

        Assert.IsFalse(node.Keyspace.HasMovedKeys);
        Assert.AreEqual(-1, node.Keyspace.Journal.Resume(default(JournalCursor)));
        Assert.AreEqual(":100\r\n:100\r\n$1\r\n7\r\n", node.Run("HLEN b") + node.Run("TTL b") + node.Run("HGET b 50"));
        long entries = node.Keyspace.Statistics.JournalEntries;
        await node.Keyspace.RewriteMovedKeysAsync();
        Assert.AreEqual(entries, node.Keyspace.Statistics.JournalEntries, "no collection has a foreign digest seed");
    }

    [TestMethod]
    [DataRow(false)]
    [DataRow(true)]
    public async Task RandomCommands_WithRollbacksAndCrashes_MatchCopying(bool isResident)
    {
        for (int seed = 1; seed <= TestSize.Of(2, whenLong: 20); seed++)
        {
            var random = new Random(seed);
            await using KeyspaceRunner plain = ModuleSet.Open(Copying);
            await using KeyspaceRunner node = ModuleSet.Open(isResident ? Resident : Moving);
            for (int step = 0; step < 400; step++)
            {
                string[][] commands = [.. Enumerable.Range(0, random.Next(1, 5)).Select(_ => Draw(random, words: isResident ? 1100 : 80))];
                string description = $"seed {seed}, step {step}: {string.Join("; ", commands.Select(words => string.Join(' ', words.Take(4))))}";
                Assert.AreEqual(plain.Connection.RunTransaction(commands), node.Connection.RunTransaction(commands), description);
                Array.ForEach([plain, node], runner => runner.Advance(10));
                await (random.Next(40) switch
                {
                    0 => node.CrashAsync(),
                    < 3 => node.Keyspace.CheckpointAsync(),
                    < 7 => node.Keyspace.ReloadAsync(),
                    _ => Task.CompletedTask,
                });
                if (step % 20 == 0)
                {
                    AssertSameData(plain, node);
                    await AssertDigestsAsync(node, plain);
                }
            }
        }
    }

    private static string[] Draw(Random random, int words) => random.Next(300) == 0 ? ["FLUSHALL"] : string.Join(' ', Commands[random.Next(Commands.Length)].Split(' ')
        .Select(word => word switch
        {
            "K" => random.GetItems(["a", "b", "{a}c"], 1)[0],
            "*" => string.Join(' ', Enumerable.Range(random.Next(4), words)),
            _ => word.Replace("#", $"{random.Next(40)}", StringComparison.Ordinal),
        })).Split(' ');

    internal static async Task AssertDigestsAsync(KeyspaceRunner node, KeyspaceRunner? twin = null)
    {
        for (long rounds = node.Keyspace.Statistics.ScrubRounds; node.Keyspace.Statistics.ScrubRounds == rounds;)
        {
            node.Advance(10_000);
            twin?.Advance(10_000);
            await node.Keyspace.TickAsync();
        }

        Assert.AreEqual(0, node.Keyspace.Statistics.DigestMismatches);
    }
}
