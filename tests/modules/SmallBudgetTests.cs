using Marekvs.Testing;

namespace Marekvs.Modules.Tests;

/// <summary>Commands that read the store directly, sort on disk or build their results in the background
/// have the results that they have in memory.</summary>
[TestClass]
[TestCategory(Tier.Integration)]
public sealed class SmallBudgetTests
{
    private const int Elements = 1200;

    private static readonly RunnerSettings Small = new(MemoryMax: 1024 * 1024, ResidentElementsMax: 256) { LargeKeyRecords = 1000 };
    private static readonly string Keys = string.Join(' ', Enumerable.Range(0, 40).Select(i => $"string{i} list{i}"));

    [TestMethod]
    public async Task Commands_WithASmallBudget_MatchThoseWithALargeOne()
    {
        await using KeyspaceRunner small = ModuleSet.Open(Small);
        await using KeyspaceRunner large = ModuleSet.Open();
        string[] commands =
        [
            "SORT a ALPHA LIMIT 700 9", "SORT ids BY weight* ALPHA DESC LIMIT 700 90", "SORT ids BY none* LIMIT 1100 9 GET # GET weight*",
            "SORT ids BY weight* ALPHA GET # GET weight* STORE ids", "LRANGE ids 0 -1", "ZINTER 2 z b WITHSCORES", "ZDIFF 2 z b",
            "GEOSEARCHSTORE near z FROMLONLAT -180 -85 BYRADIUS 99 km DESC COUNT 70 STOREDIST", "ZRANGE near 0 -1 WITHSCORES",
            "GEOSEARCHSTORE near z FROMLONLAT -180 -85 BYRADIUS 99 km DESC COUNT 901", "ZRANGE near 0 -1 WITHSCORES",
            "GEORADIUS z -180 -85 99 km COUNT 777 STOREDIST near", "ZRANGE near 0 -1 WITHSCORES",
            "ZINTERSTORE z 2 z b WEIGHTS 2 3", "ZRANGESTORE z z 5 -5", "ZUNIONSTORE ids 2 z a", "ZRANGE ids 0 -1 WITHSCORES",
            "EXPIRE a 100", "SINTERSTORE a a b", "TTL a", "SMEMBERS a", "SUNIONSTORE z a b", "SCARD z", "LREM same -600 x", "LREM same 0 x",
            "ARRING ring 1200 x y z", "ARRING ring 1190 w", "ARGETRANGE ring 0 1200", "ARDELRANGE ring 500 300 0 400 500 600",
            "ARDELRANGE ring 1 5000", "EXISTS ring same",
        ];
        Fill(small);
        Fill(large);
        foreach (string command in commands)
        {
            await small.Keyspace.ReloadAsync();
            string expected = large.Run(command);
            Assert.DoesNotStartWith("-", expected, command);
            Assert.AreEqual(expected, small.Run(command), command);
            CollectionAssert.AreEqual(large.TakeEvents().ToArray(), small.TakeEvents().ToArray(), command);
        }
    }

    /// <summary>The last group, which is not held in memory, decides what may be removed.</summary>
    [TestMethod]
    public async Task StreamCommands_OnManyGroups_MatchThoseInMemory()
    {
        await using KeyspaceRunner small = ModuleSet.Open(Small);
        await using KeyspaceRunner large = ModuleSet.Open();
        string[] setup =
        [
            .. Enumerable.Range(1, 6).Select(static i => $"XADD s {i}-1 f v"),
            .. Enumerable.Range(0, 600).SelectMany(static i => (string[])
                [$"XGROUP CREATE s g{i} 3-1", $"XREADGROUP GROUP g{i} c STREAMS s >", $"XIDMPRECORD s p{i} id 6-1"]),
            "XGROUP CREATE s last 1-1",
        ];
        string[] commands =
        [
            "XTRIM s MAXLEN 0 ACKED", "XREADGROUP GROUP last b COUNT 1 STREAMS s >", "XREADGROUP GROUP last aa STREAMS s >", "XPENDING s last",
            "XACKDEL s last ACKED IDS 2 3-1 4-1", "XDELEX s ACKED IDS 1 2-1", "XDELEX s DELREF IDS 1 5-1", "XTRIM s MAXLEN 1 DELREF",
            "XSETID s 9-1 ENTRIESADDED 1", "XCFGSET s IDMP-MAXSIZE 2", "XINFO STREAM s", "XINFO GROUPS s",
        ];
        foreach (string command in setup.Concat(commands))
        {
            small.Connection.ReadsDirectly = commands.Contains(command);
            string expected = large.Run(command);
            Assert.DoesNotStartWith("-", expected, command);
            Assert.AreEqual(expected, small.Run(command), command);
            CollectionAssert.AreEqual(large.TakeEvents().ToArray(), small.TakeEvents().ToArray(), command);
        }
    }

    /// <summary>The keys are combined in groups, over several passes. The scores would show any change in the order of additions.</summary>
    [TestMethod]
    public async Task SetOperations_OnManyKeys_MatchThoseInMemory()
    {
        const int Count = 60;
        await using KeyspaceRunner small = ModuleSet.Open(Small);
        await using KeyspaceRunner large = ModuleSet.Open();
        var random = new Random(1);
        for (int key = 0; key < Count; key++)
        {
            string[] members = [.. Enumerable.Range(0, 40).Select(i => $"{(i < 9 ? i : random.Next(2000))}".PadRight(i == 0 ? 20_000 : 700, '-'))];
            string[] scored = [.. members.SelectMany(member => (string[])[$"{random.NextDouble() * Math.Pow(10, random.Next(12)):R}", member])];
            foreach (KeyspaceRunner runner in (KeyspaceRunner[])[small, large])
            {
                runner.Connection.RunArguments(["SADD", $"s{key}", .. members]);
                runner.Connection.RunArguments(["ZADD", $"z{key}", .. scored]);
            }
        }

        string sets = string.Join(' ', Enumerable.Range(0, Count).Select(key => $"s{key}"));
        string mixed = $"{Count} {string.Join(' ', Enumerable.Range(0, Count).Select(key => key % 7 == 3 ? $"s{key}" : $"z{key}"))}";
        string weights = $"WEIGHTS {string.Join(' ', Enumerable.Range(0, Count).Select(key => $"0.{key}"))}";
        string[] commands =
        [
            $"SUNION {sets} none", $"SINTER {sets}", $"SINTER {sets} none", $"SDIFF {sets}", $"SDIFF {sets} s0", $"SUNIONCARD {Count} {sets} LIMIT 999",
            $"ZUNION {mixed} {weights} WITHSCORES", $"ZUNION {mixed} AGGREGATE COUNT WITHSCORES", $"ZINTER {mixed} {weights} WITHSCORES",
            $"ZINTER {mixed} AGGREGATE MAX WITHSCORES", $"ZDIFF {mixed} WITHSCORES", $"ZINTERCARD {mixed}", $"SUNION {sets} z0",
            $"ZINTERSTORE z1 {mixed} {weights}", "ZRANGE z1 0 -1 WITHSCORES", $"ZUNIONSTORE z2 {mixed} {weights}", "ZRANGE z2 0 -1 WITHSCORES",
            $"SDIFFSTORE s0 {sets}", "SMEMBERS s0", $"SUNIONSTORE s59 {sets}", "SMEMBERS s59",
        ];
        foreach (string command in commands)
        {
            await small.Keyspace.ReloadAsync();
            Assert.AreEqual(large.Run(command), small.Run(command), command);
        }
    }

    /// <summary>The released entries are sorted on disk.</summary>
    [TestMethod]
    public async Task Dump_OfManyReleasedEntries_KeepsTheirOrder()
    {
        await using KeyspaceRunner runner = ModuleSet.Open(Small with { ResidentElementsMax = 100_000 });
        string[] ids = [.. Enumerable.Range(1, 4000).Select(i => $"{i}-1")];
        Array.ForEach(ids, id => runner.Run($"XADD a {id} f v"));
        runner.Run("XGROUP CREATE a g 0");
        runner.Run("XREADGROUP GROUP g c STREAMS a >");
        new Random(1).Shuffle(ids);
        Assert.AreEqual(":4000\r\n", runner.Connection.RunArguments(["XNACK", "a", "g", "FAIL", "IDS", "4000", .. ids]));

        string dump = runner.Run("DUMP a");
        Assert.AreEqual("+OK\r\n", runner.Connection.RunArguments("RESTORE", "b", "0", dump[(dump.IndexOf('\n', StringComparison.Ordinal) + 1)..^2]));
        CollectionAssert.AreEqual(
            ids, runner.Run("XREADGROUP GROUP g c CLAIM 0 STREAMS b >").Split("\r\n").Where(static line => line.EndsWith("-1", StringComparison.Ordinal)).ToArray());
    }

    /// <summary>The undo steps of these keys no longer hold their old content.</summary>
    [TestMethod]
    [DataRow("DEL")]
    [DataRow("MSET")]
    public async Task ReplacingManyColdKeys_RolledBack_KeepsThemAll(string command)
    {
        await using KeyspaceRunner runner = ModuleSet.Open(Small);
        string value = new('v', 6000);
        for (int i = 0; i < 40; i++)
        {
            runner.Run($"SET string{i} {value} EX 100");
            runner.Run($"RPUSH list{i} {value} {value}");
        }

        await runner.Keyspace.ReloadAsync();
        var store = (SortedStore)runner.Store;
        long failing = store.Lookups + 35;
        store.BeforeGet = () => store.ReadFailure = store.Lookups == failing ? new Abstractions.Storage.StorageException("failed") : null;
        Assert.ThrowsExactly<Abstractions.Storage.StorageException>(() => runner.Run($"{command} {Keys}"));
        await runner.Keyspace.CheckpointAsync();
        for (int i = 0; i < 40; i++)
        {
            Assert.AreEqual(Resp.Bulk(value), runner.Run($"GET string{i}"));
            Assert.AreEqual(Resp.Bulk(value), runner.Run($"LINDEX list{i} 1"));
        }

        await runner.Keyspace.ReloadAsync();
        Assert.AreEqual(":80\r\n", runner.Run($"DEL {Keys}"));
        await runner.CrashAsync();
        Assert.AreEqual(0, runner.Keyspace.KeyCount);
    }

    [TestMethod]
    [DataRow(false)]
    [DataRow(true)]
    public async Task Del_OfManyCounters_ReadsNoneAndSurvivesACrash(bool withinCheckpoint)
    {
        await using KeyspaceRunner runner = ModuleSet.Open(Small);
        for (int i = 0; i < Elements; i++)
        {
            runner.Run($"HINCRBY h {i} 7");
        }

        await runner.ReopenAsync();
        runner.Run("HINCRBY h 1 7");
        long read = ((SortedStore)runner.Store).RowsRead;
        Assert.AreEqual("*2\r\n:1\r\n:2\r\n", runner.Connection.RunTransaction([["DEL", "h"], ["HINCRBY", "h", "1", "2"]]));
        Assert.AreEqual(read, ((SortedStore)runner.Store).RowsRead);
        await (withinCheckpoint ? runner.Keyspace.CheckpointAsync() : Task.CompletedTask);
        await runner.CrashAsync(withinCheckpoint);
        Assert.AreEqual("*2\r\n$1\r\n1\r\n$1\r\n2\r\n", runner.Run("HGETALL h"));
    }

    private static void Fill(KeyspaceRunner runner)
    {
        var random = new Random(1);
        for (int i = 0; i < Elements; i++)
        {
            string member = $"{i}".PadRight(300, '-');
            runner.Run($"SADD a {member}");
            runner.Run($"SADD b {member}{(i % 5 == 0 ? "b" : "")}");
            runner.Run($"ZADD z {random.Next(500)} {member}");
            runner.Run($"RPUSH ids {i}");
            runner.Run($"SET weight{random.Next(Elements)} {random.Next(50):D400}");
            runner.Run("RPUSH same x");
            runner.Run($"ARINSERT ring {i}");
        }

        runner.TakeEvents();
    }
}
