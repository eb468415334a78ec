using Marekvs.Testing;

namespace Marekvs.Modules.Tests.Keys;

/// <summary>Databases know nothing of each other's keys, in memory, on disk and after a restart.</summary>
[TestClass]
public sealed class DatabaseTests : CommandTests
{
    /// <summary>What stands before a stored name; a client may use it too.</summary>
    private const string Mark = "\\xf5\\xd8\\xc1\\x2e\\x9b\\xff";

    [TestMethod]
    public async Task Keys_OfSeveralDatabases_StayApart()
    {
        for (int database = 0; database < 16; database++)
        {
            In(database, $"SET k {database}", $"SET only{database} x PX 100000", $"BAG.PUT b x {database}");
        }

        for (int round = 0; round < 5; round++)
        {
            for (int database = 0; database < 16; database++)
            {
                Keyspace.Connection.Database = database;
                Expect(Resp.Bulk($"{database}"), "GET k");
                Expect(Resp.Bulk($"{database}"), "BAG.GET b x");
                CollectionAssert.AreEquivalent(
                    new[] { "k", "b", $"only{database}" }, RespReading.Strings(Run("KEYS *")));
                CollectionAssert.AreEquivalent(
                    new[] { "k", "b", $"only{database}" }, RespReading.Page(Run("SCAN 0 COUNT 1000")).Names);
                Assert.AreEqual((3L, 1L), Keyspace.Keyspace.CountKeys(database));
            }

            switch (round)
            {
                case 0:
                    await Keyspace.Keyspace.CheckpointAsync();
                    break;
                case 1:
                    await Keyspace.Keyspace.ReloadAsync();
                    break;
                case 2:
                    await Keyspace.ReopenAsync();
                    break;
                default:
                    await Keyspace.CrashAsync();
                    break;
            }
        }
    }

    [TestMethod]
    public async Task FlushDatabase_OfManyKeys_IsOneSmallEntryThatACrashReplays()
    {
        In(0, "SET k 0");
        In(1, [.. Enumerable.Range(0, 500).Select(i => $"INCRBY k{i} 5")]);
        await Keyspace.Keyspace.ReloadAsync();
        long before = Keyspace.Keyspace.Statistics.JournalBytes;

        Keyspace.Connection.RunTransaction([["SET", "early", "1"], ["FLUSHDB"], ["INCR", "k1"]]);

        Assert.IsLessThan(500, Keyspace.Keyspace.Statistics.JournalBytes - before);
        await Keyspace.CrashAsync();
        Expect(":1\r\n", "DBSIZE");
        Keyspace.Connection.Database = 1;
        Expect(":1\r\n", "DBSIZE");
        Expect(":2\r\n", "INCR k1");
    }

    [TestMethod]
    public void FlushDatabase_BehindTheFirstWriteToAnother_LeavesIt()
    {
        Keyspace.Connection.RunTransaction([["SET", "k", "v"], ["MOVE", "k", "1"], ["FLUSHDB"]]);
        Assert.AreEqual((1L, 0L), Keyspace.Keyspace.CountKeys(1));
    }

    [TestMethod]
    public void Scan_SmallDatabaseBesideALargeOne_TakesFewSteps()
    {
        In(1, [.. Enumerable.Range(0, 5000).Select(i => $"SET k{i} v")]);
        In(0, "SET k v");
        int steps = 1;
        for (string cursor = "0"; (cursor = Run($"SCAN {cursor}").Split("\r\n")[2]) != "0";)
        {
            steps++;
        }

        Assert.IsLessThan(4, steps);
    }

    [TestMethod]
    public async Task FlushDatabase_OneOfSeveral_LeavesTheOthers()
    {
        In(0, "SET k 0", "SET l 0");
        In(1, "SET k 1", "SET l 1", "BAG.PUT b x 1");
        In(2, "SET k 2");
        await Keyspace.Keyspace.ReloadAsync();
        In(1, "SET new 1");
        Expect(Resp.Ok, "FLUSHDB");
        Expect(Resp.Array(), "KEYS *");
        Assert.AreEqual((0L, 0L), Keyspace.Keyspace.CountKeys(1));
        await Keyspace.ReopenAsync();
        Keyspace.Connection.Database = 1;
        Expect(Resp.Array(), "KEYS *");
        Expect(Resp.Nil, "RANDOMKEY");
        Keyspace.Connection.Database = 0;
        Expect(Resp.Bulks("0", "0"), "MGET k l");
        Expect(Resp.Ok, "FLUSHDB");
        Expect(Resp.Array(), "KEYS *");
        Keyspace.Connection.Database = 2;
        Expect(Resp.Bulk("2"), "GET k");
        Expect(Resp.Ok, "FLUSHALL");
        Expect(Resp.Nil, "GET k");
        Assert.AreEqual(0, Keyspace.Keyspace.KeyCount);
    }

    [TestMethod]
    public void Name_ThatBeginsLikeAStoredOne_IsOneOfItsDatabase()
    {
        In(3, "SET k 3");
        Keyspace.Connection.Database = 0;
        Expect(Resp.Nil, $"GET \"{Mark}\\x00\\x03k\"");
        Given($"SET \"{Mark}\\x00\\x03k\" mine");
        Expect(Resp.Bulk("mine"), $"GET \"{Mark}\\x00\\x03k\"");
        Assert.HasCount(1, RespReading.Strings(Run("KEYS *")));
        Keyspace.Connection.Database = 3;
        Expect(Resp.Bulk("3"), "GET k");
    }

    [TestMethod]
    public void Walks_OfASmallDatabaseBesideALargeOne_FindItsKeys()
    {
        for (int i = 0; i < 20_000; i++)
        {
            Run($"SET large:{i} x");
        }

        In(5, "SET a 1", "SET b 1");
        var seen = new HashSet<string>();
        for (int i = 0; i < 300; i++)
        {
            seen.Add(Run("RANDOMKEY"));
        }

        CollectionAssert.AreEquivalent(new[] { Resp.Bulk("a"), Resp.Bulk("b") }, seen.ToArray());
        string cursor = "0";
        int steps = 0;
        var found = new List<string>();
        do
        {
            (cursor, List<string> names) = RespReading.Page(Run($"SCAN {cursor} COUNT 100"));
            found.AddRange(names);
            steps++;
        }
        while (cursor != "0");

        CollectionAssert.AreEquivalent(new[] { "a", "b" }, found);
        Assert.IsLessThan(20_000 / 100 / 4, steps, "it walked through the large one");
    }

    [TestMethod]
    public async Task Expiry_InSeveralDatabases_ConcernsItsOwn()
    {
        In(1, "SET k 1 PX 10");
        In(2, "SET k 2");
        Keyspace.TakeEvents();
        Keyspace.Advance(10);
        await Keyspace.Keyspace.TickAsync();
        ExpectEvents("x expired @1:k");
        Expect(Resp.Bulk("2"), "GET k");
    }

    [TestMethod]
    public void Pop_InOneDatabase_WaitsForItsOwnKey()
    {
        KeyspaceConnection waiting = Keyspace.Connect();
        waiting.Database = 1;
        Task<string> popped = waiting.Start("BLPOP l 0");
        In(2, "RPUSH l other");
        Assert.IsFalse(popped.IsCompleted);
        In(1, "RPUSH l mine");
        Assert.AreEqual(Resp.Bulks("l", "mine"), popped.WaitAsync(Eventually.Patience).GetAwaiter().GetResult());
    }

    private void In(int database, params ReadOnlySpan<string> lines)
    {
        Keyspace.Connection.Database = database;
        Given(lines);
    }
}
