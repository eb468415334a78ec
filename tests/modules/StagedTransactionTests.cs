using System.Text;
using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Modules;
using Marekvs.Abstractions.Records;
using Marekvs.Abstractions.Resp;
using Marekvs.Modules.Tests.Arrays;
using Marekvs.Modules.Tests.Streams;
using Marekvs.Storage.Engine;
using Marekvs.Testing;
using Microsoft.Extensions.Time.Testing;
using static Marekvs.Modules.Tests.Keys.SlicedCopyTests;

namespace Marekvs.Modules.Tests;

/// <summary>A transaction or script that runs in slices does what it does in memory.</summary>
[TestClass]
[TestCategory(Tier.Integration)]
public sealed class StagedTransactionTests
{
    private static readonly RunnerSettings Small = new(MemoryMax: 1024 * 1024, ResidentElementsMax: 16) { LargeKeyRecords = 64 };
    private static readonly RunnerSettings Stepped = Small with { RunsInline = true };

    /// <summary>Their replies depend on the order of sets, on chance, or on how a key is stored.</summary>
    private static readonly string[] Varying = ["KEYS", "SCAN", "SPOP", "SRANDMEMBER", "HRANDFIELD", "ZRANDMEMBER", "OBJECT", "MEMORY"];

    /// <summary>Patterns of commands, and what reads the result.</summary>
    private static readonly Dictionary<string, (string[] Patterns, string Read)> Families = new()
    {
        ["json"] = (
        [
            "JSON.SET (a|b) ($|$|$.x|$.x[1]|$..y|$.z) (1|[1,2,[3]]|{\"x\":[1,{\"y\":2},3],\"y\":\"s\"}|{})", "JSON.(DEL|CLEAR|TOGGLE|GET|OBJKEYS|ARRLEN) (a|b) ($|$.x|$.x[0]|$..y)",
            "JSON.(ARRAPPEND|NUMINCRBY|MERGE) (a|b) ($|$.x|$..*) (1|2|null)", "JSON.ARRINSERT a $.x (0|1) 7 8", "JSON.ARRTRIM a $.x 1 (1|3)", "JSON.ARRPOP a $.x",
            "(COPY|RENAME) (a b|b a)", "PEXPIRE (a|b) #000",
        ], "JSON.GET"),
        ["sketches"] = (
        [
            "(BF.ADD|BF.EXISTS|CF.ADD|CF.DEL|CF.COUNT|PFADD|TOPK.ADD|TDIGEST.ADD) (a|b) %", "(CMS.INITBYDIM (a|b) 20 3|TOPK.RESERVE (a|b) 3 8 3 1|TDIGEST.CREATE (a|b))",
            "CMS.INCRBY (a|b) % #", "CMS.MERGE a 2 a b", "PFMERGE (a b|b a)", "PFCOUNT a b", "(COPY (a b|b a) REPLACE|DEL (a|b))",
        ], "DUMP"),
        ["vectors"] = (
        [
            "VADD (a|b) VALUES 2 # (1|-3) e% NOQUANT (|SETATTR {})", "(VREM|VEMB|VGETATTR|VISMEMBER) (a|b) e%", "VSETATTR (a|b) e% {}", "(VCARD|VDIM) (a|b)", "VRANGE a - + 3",
            "FT.SUGADD s w% # (|INCR|PAYLOAD p%)", "FT.SUGDEL s w%", "FT.SUGGET s w WITHSCORES WITHPAYLOADS", "FT.SUGLEN s", "(COPY|RENAME) (a b|b a)", "PEXPIRE (a|b|s) #000",
        ], "VCARD"),
        ["long strings"] = (
        [
            "SETRANGE (a|b) (#|1023|6553#|7000#|30000#) (x|%%%|%)", "(SETBIT (a|b) (#|56000#) (0|1)|APPEND (a|b) %|BITFIELD (a|b) INCRBY u16 (8184|60000#) #)",
            "(STRLEN|BITCOUNT|BITCOUNT) (a|b)", "GETRANGE (a|b) (1020 1030|65530 65545|69999 70012|-9 -1)", "(BITOP NOT|COPY|RENAME) (a b|b a)", "(DEL|INCR|PERSIST) (a|b)",
            "(SET|PEXPIRE) (a|b) #000",
        ], "GET"),
        ["series"] = (
        [
            "TS.ADD (a|b) (#00|%00|%|#00) (%|#.25) (|ON_DUPLICATE SUM)", "TS.MADD a #00 1 b #00 2 a %50 3", "TS.INCRBY (a|b) 1 TIMESTAMP #00", "TS.DEL (a|b) (%00 %99|0 %0|%00 +)",
            "TS.(RANGE|REVRANGE) (a|b) (-|%0) + (|COUNT 2|AGGREGATION sum 500)", "TS.GET (a|b) (|LATEST)", "TS.(CREATE|ALTER) (a|b) (RETENTION (0|9000)|LABELS n %)",
            "TS.(CREATERULE a b AGGREGATION sum 300|DELETERULE a b)", "((COPY|RENAME) (a b|b a)|DEL (a|b)|PEXPIRE (a|b) #000|PERSIST a)",
        ], "DUMP"),
        ["large"] = (
        [
            "(SADD (s|t)|SREM (s|t)|RPUSH l|LPUSH l|LREM l 0|ZREM z|HDEL h) (%|7|150)", "(ZADD z|ZINCRBY z|HSET h|HINCRBY h) (%|7) (%|7|150)", "HEXPIRE h #0 FIELDS 1 (7|%)",
            "(SUNIONSTORE|SINTERSTORE|SDIFFSTORE) (s|t|d) (s|t) (s|t|d)", "ZUNIONSTORE (z|d) 2 z (s|d)", "ZRANGESTORE (z|d) z 3 -3", "SORT (l|s) STORE (l|d)",
            "(LTRIM l|ZREMRANGEBYRANK z) (20 -2|3 40)", "(LRANGE l|ZRANGE z|ZREVRANGE z|ZRANGE d) (% %|-3 -1)", "(ZRANK z|LINDEX l|LPOS l|HGET h) (%|7|150)", "LSET l % #",
            "(ZREMRANGEBYRANK z|LTRIM l|ZRANGE z|ZREVRANGE z) (# -#|90 290|-300 -200|200 210)", "(LPOP l|RPOP l|ZPOPMIN z|ZPOPMAX z) (1|100)", "HINCRBY h 7 1", "HPERSIST h FIELDS 1 7",
            "(COPY|RENAME) (s|l|z|h|x) d", "(EXPIRE (s|l|z|h|x|d) (#00|5000)|PERSIST (s|l|z))", "(XTRIM x MAXLEN (#|100) (|DELREF)|XADD x * f v|XRANGE x - + COUNT 2|XACK x g 1-%)",
        ], "TYPE"),
    };

    public static IEnumerable<(string Family, int Seed, bool IsInCluster)> Runs =>
        from family in Families.Keys.Concat(["core", "streams", "arrays"])
        from seed in Enumerable.Range(1, TestSize.Of(2, whenLong: 80))
        select (family, seed, seed % 2 == 0 && family is not ("streams" or "series"));

    [TestMethod]
    [TestCategory(Tier.Extended)]
    [DynamicData(nameof(Runs))]
    public async Task RandomTransactions_InSlices_MatchThoseInMemory(string family, int seed, bool isInCluster)
    {
        await using KeyspaceRunner plain = Open(new RunnerSettings());
        await using KeyspaceRunner sliced = Open(Small);
        plain.Cluster.IsAlone = sliced.Cluster.IsAlone = !isInCluster;
        var random = new Random(seed);
        Func<string[]> next = family switch
        {
            "core" => new RandomCommands(random).Next,
            "streams" => new RandomStreamCommands(random).Next,
            "arrays" => new RandomArrayCommands(random, slots: 12).Next,

            // PFCOUNT of one key caches its result in the value, but not in slices.
            _ => new CommandDraws(random, Families[family].Patterns) { Unspoiled = ["PFCOUNT"] }.Next,
        };
        bool isUsable(string[] command) =>
            !Varying.Contains(command[0]) && plain.Modules.Find(command) is { } spec && spec.Accepts(command.Length) && !spec.Has(CommandFlags.NoScript);
        (int rounds, int staged) = (family == "large" ? 25 : family == "long strings" ? 50 : 120, 0);
        for (int round = 0; round < rounds; round++)
        {
            string[][] commands = [.. Enumerable.Range(0, 40).Select(_ => next()).Where(isUsable).Take(random.Next(1, 14))];
            string[][] transaction = round % 3 > 0 ? commands : [AsScript(commands)];
            string about = $"round {round}: {string.Join("; ", commands.Select(static command => string.Join(' ', command)))}";
            foreach (KeyspaceRunner node in (KeyspaceRunner[])[plain, sliced])
            {
                Fill(node, "SADD s #; SADD t #5; RPUSH l #; ZADD z # #; HSET h # #; XADD x 1-# f v", family == "large" && round % 5 == 0 ? 700 : 0);
                node.Advance(7);
                node.TakeEvents();
            }

            await (round % 4 == 0 ? sliced.Keyspace.ReloadAsync() : Task.CompletedTask);
            string expected = plain.Connection.RunTransaction([["TOUCH", "none"], .. transaction]);
            string actual = sliced.Connection.RunTransaction([["SLICES", $"overflow{round}"], .. transaction]);

            staged += actual.Split("\r\n")[1] == ":1" ? 1 : 0;
            Assert.AreEqual(expected.Split("\r\n", 3)[2], actual.Split("\r\n", 3)[2], about);
            Assert.AreEqual(EventsOf(plain), EventsOf(sliced), about);
            Assert.IsNull(ListingOf(plain).FindDifference(ListingOf(sliced)), about);
            foreach (string key in Families.ContainsKey(family) ? ["a", "b"] : (string[])[])
            {
                Assert.AreEqual(plain.Run($"{Families[family].Read} {key}"), sliced.Run($"{Families[family].Read} {key}"), about);
            }
        }

        Assert.IsGreaterThan(isInCluster ? rounds / 2 : rounds * 3 / 4, staged);
        await sliced.CrashAsync();
        AssertSameData(plain, sliced);
    }

    [TestMethod]
    [DataRow("SUNIONSTORE tmp a a; SADD tmp x; RENAME tmp b; EXPIRE b 50; INCR n; SREM a m1")]
    [DataRow("COPY a b; SETRANGE s 5 x; SETRANGE s 90000 y; APPEND s z; EXPIRE s 90; INCR n; INCR n; HEXPIRE h 90 FIELDS 1 c")]
    [DataRow("COPY a b; HSET o new 1; HDEL o f; HSET o f 2; HINCRBY o c 1; HINCRBY o d 1; HSET o last 1; PERSIST o")]
    [DataRow("COPY a b; HINCRBY h c 1; HINCRBY h new 1; HDEL h f1; ZINCRBY z 1 m1; ZINCRBY z 1 new; LSET l 3 x; LPOP l; RPUSH l y")]
    public async Task Crash_AfterAnySlice_IsRolledForward(string commands)
    {
        const string Data = "SADD a m#; INCR n; HSET h f# #; HINCRBY h c 1; ZINCRBY z # m#; RPUSH l #";
        const string Once = "SETRANGE s 70000 x; EXPIRE s 50; HINCRBY o c 1; HSET o f 1 g 1; EXPIRE o 50";
        await using KeyspaceRunner plain = Open(new RunnerSettings());
        Fill(plain, Data, 600);
        Fill(plain, Once, 1);
        Fill(plain, commands, 1);
        bool hasEnded = false;
        for (int slices = 0; !hasEnded; slices += 1 + (slices / 2))
        {
            await using KeyspaceRunner node = Open(Stepped);
            Fill(node, Data, 600);
            Fill(node, Once, 1);
            hasEnded = StartUntilCommitted(node, commands, slices).Reply is not null;
            await (slices % 2 == 0 ? node.Keyspace.CheckpointAsync() : Task.CompletedTask);
            await node.CrashAsync();
            await FinishAsync(node, Start(node, "EXISTS a b n h z l s o"));
            Assert.AreEqual(plain.Run("HKEYS o"), node.Run("HKEYS o"));
            AssertSameData(plain, node);
        }
    }

    /// <summary>The transaction takes effect at its commit, whatever expires before its last slice.</summary>
    [TestMethod]
    [DataRow("SADD k m#; EXPIRE k 50", "PERSIST k")]
    [DataRow("SET k v EX 50", "EXPIRE k 90")]
    [DataRow("INCR k; EXPIRE k 50", "INCR k; EXPIRE k 90")]
    [DataRow("INCR k; EXPIRE k 50", "INCR k")]
    [DataRow("HINCRBY k f# 1; EXPIRE k 50", "HINCRBY k f1 1; HDEL k f2; EXPIRE k 90")]
    [DataRow("SETRANGE k 100000 v; EXPIRE k 50", "SETRANGE k 7 x; PERSIST k")]
    [DataRow("SADD k m#; EXPIRE k 50", "SADD k new")]
    [DataRow("SADD k m#", "SREM k m1; EXPIRE k 50")]
    [DataRow("HSET k f# v; HEXPIRE k 50 FIELDS 1 f#", "HPERSIST k FIELDS 1 f1; HEXPIRE k 90 FIELDS 1 f2")]
    [DataRow("HINCRBY k f# 5; HEXPIRE k 50 FIELDS 1 f#", "HINCRBY k f1 1; HINCRBY k f2 1; HEXPIRE k 90 FIELDS 2 f2 f3")]
    public async Task Deadline_ThatPassesBetweenSlices_ActsAfterTheTransaction(string fill, string commands)
    {
        await using KeyspaceRunner plain = Open(new RunnerSettings());
        await using KeyspaceRunner node = Open(Stepped);
        Fill(plain, $"SADD a m#; {fill}", 600);
        Fill(node, $"SADD a m#; {fill}", 600);
        Fill(plain, $"COPY a b; {commands}", 1);
        SteppedClient client = StartUntilCommitted(node, $"COPY a b; {commands}", slices: 0);
        plain.Advance(60_000);
        node.Advance(60_000);

        await FinishAsync(node, client);
        AssertSameData(plain, node);
    }

    [TestMethod]
    public async Task OtherClients_WaitForTheWrittenKeys_AndForNoOthers()
    {
        await using KeyspaceRunner node = Open(Stepped);
        Fill(node, "SADD a m#; SET n 1");
        SteppedClient transaction = StartUntilCommitted(node, "INCR n; COPY a b; INCR n", slices: 1);

        SteppedClient reader = Start(node, "GET n");
        Assert.IsNull(reader.Reply);
        Assert.AreEqual(":1\r\n", Start(node, "SADD a later").Reply);

        await FinishAsync(node, transaction);
        Assert.AreEqual(Resp.Bulk("3"), await FinishAsync(node, reader));
        Assert.AreEqual(":100\r\n", node.Run("SCARD b"));
    }

    [TestMethod]
    public async Task ConcurrentTransactions_AndSlicedCommands_LoseNoUpdate()
    {
        await using KeyspaceRunner node = Open(Small);
        Fill(node, "SADD a m#");
        string script = "redis.call('SLICES', 'none') local n = redis.call('SCARD', 'a') redis.call('SADD', 'a', 'n' .. n) redis.call('SET', 'n', (redis.call('GET', 'n') or 0) + 1)";
        string[][] commands = [["EVAL", script, "0"], ["EVAL", script, "0"], ["INCR", "n"], ["SUNIONSTORE", "a", "a"], ["COPY", "a", "b", "REPLACE"]];

        await Task.WhenAll(commands.Select(command => (Client: node.Connect(), Command: command)).ToArray().Select(one => Task.Run(async () =>
        {
            for (int i = 0; i < 20; i++)
            {
                Assert.DoesNotStartWith("-", await one.Client.StartArguments(one.Command));
            }
        })));

        Assert.AreEqual(Resp.Bulk("60"), node.Run("GET n"));
        Assert.AreEqual(":140\r\n", node.Run("SCARD a"));
    }

    [TestMethod]
    public async Task LongValues_AreWrittenAndRenamedInParts()
    {
        await using KeyspaceRunner plain = Open(new RunnerSettings());
        await using KeyspaceRunner node = Open(Small);
        string[][] commands = Split("BITOP NOT b a; BITCOUNT b; RENAME b c; COPY c d; GETRANGE d 69998 70003; STRLEN c; EXPIRE a 90; GET d");
        Fill(plain, "SETRANGE a #0000 text; EXPIRE a 50", 30);
        Fill(node, "SETRANGE a #0000 text; EXPIRE a 50", 30);
        long entries = node.Keyspace.Statistics.JournalEntries;

        Assert.AreEqual(plain.Connection.RunTransaction(commands), node.Connection.RunTransaction(commands));

        Assert.IsGreaterThan(entries + 3, node.Keyspace.Statistics.JournalEntries);
        AssertSameData(plain, node);
    }

    [TestMethod]
    [DataRow("SETRANGE k 70000 x", "STRLEN k")]
    [DataRow("DEL k", "SET k v")]
    public async Task Bitfield_ThatChangesNoBit_StillExtendsTheString(string before, string inside)
    {
        await using KeyspaceRunner node = Open(Small);
        node.Run(before);

        node.Connection.RunTransaction(Split($"SLICES none; {inside}; BITFIELD k INCRBY u8 800000 0"));

        Assert.AreEqual(":100001\r\n", node.Run("STRLEN k"));
    }

    [TestMethod]
    public async Task Value_WhoseDeadlineHasPassed_IsAbsentAtOnce()
    {
        await using KeyspaceRunner node = Open(Small);
        node.Run("SET k old");
        Assert.AreEqual("*4\r\n:1\r\n+OK\r\n$-1\r\n:1\r\n", node.Connection.RunTransaction(Split("SLICES none; SET k v EXAT 1; GET k; INCR k")));
        Assert.AreEqual(":-1\r\n", node.Run("TTL k"));
    }

    [TestMethod]
    public async Task Restore_OfAHashWhoseFieldsHaveAllExpired_IsAccepted()
    {
        await using KeyspaceRunner node = Open(Small);
        Fill(node, "HSET h f v; HPEXPIRE h 10 FIELDS 1 f", 1);
        string dump = node.Run("DUMP h").Split("\r\n", 2)[1][..^2];
        node.Advance(10);
        Assert.AreEqual("*3\r\n:1\r\n+OK\r\n:0\r\n", node.Connection.RunTransaction([["SLICES", "none"], ["RESTORE", "k", "0", dump], ["EXISTS", "k"]]));
    }

    [TestMethod]
    [DataRow("RPUSH k #", "'LPOP', 'k'")]
    [DataRow("RPUSH k #", "'RPOPLPUSH', 'k', 'k'")]
    [DataRow("ZADD k # m#", "'ZPOPMAX', 'k'")]
    [DataRow("ZADD k # m#", "'ZREMRANGEBYSCORE', 'k', '-inf', i")]
    [DataRow("RPUSH k #", "'LINDEX', 'k', -redis.call('RPUSH', 'k', i) / (i + 4000)")]
    [DataRow("ZADD k # m#", "'ZRANK', 'k', redis.call('ZADD', 'k', i, 'n' .. i) and 'n' .. i")]
    [DataRow("ZADD k # m#", "'ZREMRANGEBYRANK', 'k', math.floor((4000 - i) / 2), math.floor((4000 - i) / 2)")]
    [DataRow("ZADD k # m#", "'ZREM', 'k', redis.call('ZRANGEBYSCORE', 'k', i % 2 * 2000, 4000, 'LIMIT', 0, 1)[1]")]
    [DataRow("ZADD k # m#", "'ZREM', 'k', redis.call('ZREVRANGEBYSCORE', 'k', 4000 - i % 2 * 2000, 0, 'LIMIT', 0, 1)[1]")]
    public async Task Loop_OverOneKey_RunsInSlices(string fill, string call)
    {
        await using KeyspaceRunner plain = Open(new RunnerSettings());
        await using KeyspaceRunner node = Open(Small with { MemoryMax = 64 * 1024 * 1024, ResidentElementsMax = 100_000 });
        Fill(plain, fill, 4000);
        Fill(node, fill, 4000);
        string[] loop = ["EVAL", $"local last for i = 1, 3900 do last = redis.call({call}) end return last", "0"];

        string expected = plain.Connection.RunArguments(loop);

        Assert.AreEqual($"*2\r\n:1\r\n{expected}", node.Connection.RunTransaction([["SLICES", "none"], loop]));
        AssertSameData(plain, node);
    }

    [TestMethod]
    public async Task RandomPops_TakeEachMemberOnce()
    {
        await using KeyspaceRunner node = Open(Small with { MemoryMax = 64 * 1024 * 1024, ResidentElementsMax = 100_000 });
        Fill(node, "SADD k #", 4000);
        const string Loop = "redis.call('SADD', 'k', '') for i = 1, 500 do redis.call('SADD', 'k', 'n' .. i) end " +
            "for i = 1, 4400 do redis.call('SADD', 'taken', redis.call('SPOP', 'k')) end";

        Assert.StartsWith("*2\r\n:1\r\n", node.Connection.RunTransaction([["SLICES", "none"], ["EVAL", Loop, "0"]]));

        Assert.AreEqual(":101\r\n:4400\r\n:0\r\n", node.Run("SCARD k") + node.Run("SCARD taken") + node.Run("SINTERCARD 2 k taken"));
    }

    [TestMethod]
    [DataRow(false)]
    [DataRow(true)]
    public async Task Listings_ShowTheKeysOfTheTransaction(bool areOnDisk)
    {
        await using KeyspaceRunner node = Open(Small);
        Fill(node, "SET k# v", 700);
        await (areOnDisk ? node.Keyspace.ReloadAsync() : Task.CompletedTask);
        const string Script = """
            redis.call('DEL', 'k1', 'k2') redis.call('SADD', 'k2', 'x') redis.call('SADD', 'k', 'x')
            redis.call('SET', 'other', 'v') redis.call('MOVE', 'other', 1)
            local seen, cursor = {}, '0'
            repeat
                local page = redis.call('SCAN', cursor, 'TYPE', 'set')
                cursor = page[1]
                for _, name in ipairs(page[2]) do seen[#seen + 1] = name end
            until cursor == '0'
            local all = redis.call('KEYS', '*')
            seen[#seen + 1] = #all .. '=' .. redis.call('DBSIZE')
            for _, name in ipairs(all) do redis.call('DEL', name == 'k7' and 'none' or name) end
            seen[#seen + 1] = redis.call('RANDOMKEY')
            redis.call('RENAME', 'k7', 'last')
            return table.concat(seen, ' ') .. ' ' .. redis.call('RANDOMKEY') .. ' ' .. redis.call('DBSIZE')
            """;

        string reply = node.Connection.RunTransaction([["SLICES", "none"], ["EVAL", Script, "0"]]);

        Assert.AreEqual($"*2\r\n:1\r\n{Resp.Bulk("k2 k 700=700 k7 last 1")}", reply);
    }

    [TestMethod]
    public async Task KeyCount_DoesNotChangeDuringATransaction()
    {
        await using KeyspaceRunner node = Open(Small);
        const string Script = "redis.call('SLICES', 'none') local n = redis.call('DBSIZE') for i = 1, 200 do redis.call('INCR', 'n') end " +
            "return redis.call('DBSIZE') - n";
        node.Run("SET n 0");
        (KeyspaceConnection counter, KeyspaceConnection writer) = (node.Connect(), node.Connect());

        var counting = Task.Run(async () =>
        {
            for (int i = 0; i < 20; i++)
            {
                Assert.AreEqual(":0\r\n", await counter.StartArguments(["EVAL", Script, "0"]));
            }
        });
        for (int i = 0; !counting.IsCompleted; i++)
        {
            await writer.StartArguments(i % 2 == 0 ? ["SET", "k", "v"] : ["DEL", "k"]);
        }

        await counting;
    }

    [TestMethod]
    public async Task IdleTime_OfAWrittenKey_IsZero()
    {
        await using KeyspaceRunner node = Open(Small);
        Fill(node, "SET old v; SET written v", 1);
        node.Advance(5000);

        string reply = node.Connection.RunTransaction(Split("SLICES none; APPEND written x; SET new v; OBJECT IDLETIME old; OBJECT IDLETIME written; OBJECT IDLETIME new"));

        Assert.AreEqual("*6\r\n:1\r\n:2\r\n+OK\r\n:5\r\n:0\r\n:0\r\n", reply);
    }

    [TestMethod]
    public async Task TemporaryKey_NeverReachesTheJournal()
    {
        await using KeyspaceRunner node = Open(Small);
        Fill(node, "ZADD a # m#", 2000);
        long entries = node.Keyspace.Statistics.JournalEntries;

        string reply = node.Connection.RunTransaction(Split("ZUNIONSTORE tmp 2 a a; ZREVRANGE tmp 1 1 WITHSCORES; DEL tmp"));

        Assert.AreEqual($"*3\r\n:2000\r\n*2\r\n{Resp.Bulk("m1998")}{Resp.Bulk("3996")}:1\r\n", reply);
        Assert.AreEqual(entries, node.Keyspace.Statistics.JournalEntries);
    }

    [TestMethod]
    [DataRow("FLUSHALL", "")]
    [DataRow("GET n", "archive")]
    [DataRow("GET n", "replica")]
    public async Task Transaction_ThatCannotBeStaged_RunsOnceInMemory(string command, string obstacle)
    {
        await using KeyspaceRunner node = Open(Small with { IsArchived = obstacle == "archive" });
        if (obstacle == "replica")
        {
            node.Keyspace.Export.TakeSnapshot(static () => new ReplicationBacklog(0, default, static () => (1024, 1024)), CancellationToken.None)!.Dispose();
        }

        long entries = node.Keyspace.Statistics.JournalEntries;

        Assert.StartsWith("*3\r\n:0\r\n:1\r\n", node.Connection.RunTransaction(Split($"SLICES none; INCR n; {command}")));

        Assert.AreEqual(entries + 1, node.Keyspace.Statistics.JournalEntries);
        Assert.HasCount(1, node.TakeEvents().Where(static one => one.EndsWith(" n", StringComparison.Ordinal)));
    }

    /// <summary>No command asks for slices.</summary>
    [TestMethod]
    [DataRow(2_000, false, false)]
    [DataRow(20_000, false, true)]
    [DataRow(20_000, true, true)]
    public async Task Script_WhoseChangesExceedTheMemoryForData_RunsInSlices(int members, bool isArchived, bool isSliced)
    {
        await using KeyspaceRunner node = Open(Small with { IsArchived = isArchived });
        long entries = node.Keyspace.Statistics.JournalEntries;

        string reply = node.Run($"EVAL \"redis.call('INCR', 'n') for i = 1, {members} do redis.call('SADD', 's', i) end return redis.call('SCARD', 's')\" 0");

        Assert.AreEqual($":{members}\r\n", reply);
        Assert.AreEqual(isSliced, node.Keyspace.Statistics.JournalEntries > entries + 1);
        Assert.AreEqual($":{members}\r\n{Resp.Bulk("1")}", node.Run("SCARD s") + node.Run("GET n"));
    }

    [TestMethod]
    [DataRow("TS.ADD k 5 1.5", "TS.RANGE k - +; TS.GET k; EXPIRE k 90")]
    [DataRow("TS.ADD k 5 1.5", "TS.GET k; SET k v")]
    public async Task Type_ThatCannotBeStaged_CanBeReadAndDeleted(string fill, string commands)
    {
        await using KeyspaceRunner plain = Open(new RunnerSettings());
        await using KeyspaceRunner node = Open(Small);
        plain.Cluster.IsAlone = node.Cluster.IsAlone = false;
        Fill(plain, fill, 1);
        Fill(node, fill, 1);
        string[][] transaction = Split($"{commands}; TYPE k; TTL k");

        string expected = plain.Connection.RunTransaction([["EXISTS", "k"], .. transaction]);

        Assert.AreEqual(expected, node.Connection.RunTransaction([["SLICES", "overflow"], .. transaction]));
        Assert.AreEqual(plain.Run("DUMP k") + plain.Run("TTL k"), node.Run("DUMP k") + node.Run("TTL k"));
    }

    [TestMethod]
    [DataRow("SET watched 1", "*-1\r\n", ":0\r\n")]
    [DataRow("SET other 1", "*2\r\n:1\r\n:1\r\n", ":1\r\n")]
    public async Task WatchedKey_ThatChangesBeforeTheSlicedRun_AbortsIt(string meanwhile, string reply, string exists)
    {
        await using KeyspaceRunner node = Open(Small);
        KeyspaceConnection client = node.Connect();
        var transaction = new Transaction();
        var watch = new CommandSpec("WATCH", 2, CommandFlags.None, KeySpec.One, (in CommandCall call) =>
        {
            transaction.Add(call.Keyspace.Watch(call.Open(call.Args[1]))!);
            return Reply.None;
        });
        node.Keyspace.Execute(watch, CommandLine.ToArgs(CommandLine.ToBytes(["WATCH", "watched"])), client, new RespWriter(), client.Ticket);
        Array.ForEach(Split("SLICES none; INCR n"), args => transaction.Add(node.Modules.Find(args)!, CommandLine.ToArgs(CommandLine.ToBytes(args))));
        Assert.AreEqual(ExecuteOutcome.Parked, node.Keyspace.Execute(transaction, client, client.Writer, client.Ticket));

        node.Run(meanwhile);
        do
        {
            await client.Ticket.WhenReady();
        }
        while (node.Keyspace.Execute(transaction, client, client.Writer, client.Ticket) == ExecuteOutcome.Parked);

        Assert.AreEqual(reply, Encoding.Latin1.GetString(client.Writer.Written));
        Assert.AreEqual(exists, node.Run("EXISTS n"));
    }

    [TestMethod]
    public async Task NewKeys_AreReportedOnce_AndRewrittenOnesNot()
    {
        await using KeyspaceRunner node = Open(Small);
        Fill(node, "HSET old f v", 1);
        node.Keyspace.EnabledEvents = KeyspaceEvents.New | KeyspaceEvents.KeyMiss | KeyspaceEvents.Keyevent;
        node.TakeEvents();

        node.Connection.RunTransaction(Split("SLICES none; HSET old g v; GET new; SADD new a; SADD new b"));

        Assert.AreEqual("n new new\nm keymiss new", EventsOf(node));
    }

    private static KeyspaceRunner Open(RunnerSettings settings)
    {
        var node = new KeyspaceRunner(settings, new SortedStore(), [.. ModuleSet.Create(new FakeTimeProvider()), new SlicesModule(), new FlushModule()]);
        node.Keyspace.EnabledEvents |= KeyspaceEvents.Subkeys | KeyspaceEvents.Overwritten | KeyspaceEvents.TypeChanged;
        return node;
    }

    private static string[][] Split(string commands) => [.. commands.Split("; ").Select(static line => line.Split(' '))];

    /// <summary>Each command's arguments follow their number.</summary>
    private static string[] AsScript(string[][] commands) =>
    [
        "EVAL", "local all, i = {}, 1 while ARGV[i] do all[#all + 1] = {redis.pcall(unpack(ARGV, i + 1, i + ARGV[i]))} i = i + ARGV[i] + 1 end return all", "0",
        .. commands.SelectMany(static command => command.Prepend($"{command.Length}")),
    ];

    private static DataListing ListingOf(KeyspaceRunner node) => new(args => node.Connection.RunArguments(args));

    /// <summary>Expiry is reported by whichever call meets it.</summary>
    private static string EventsOf(KeyspaceRunner node) => string.Join('\n', node.TakeEvents().Where(static one => !one.Contains("expired ", StringComparison.Ordinal)));

    private static SteppedClient StartUntilCommitted(KeyspaceRunner node, string commands, int slices)
    {
        SteppedClient client = Start(node, string.Join(' ', AsScript(Split($"SLICES none; {commands}")).Select(static word => $"\"{word}\"")));
        while (Directory.GetFiles(node.JournalDirectory, "*.redo").Length == 0)
        {
            Assert.IsTrue(client.TryStep(), commands);
        }

        while (slices-- > 0 && client.TryStep())
        {
        }

        return client;
    }

    /// <summary><c>SLICES key</c> asks for slices, and answers whether it got them. If it is denied, a key that begins with
    /// <c>overflow</c> makes it run out of memory once.</summary>
    private sealed class SlicesModule : IModule
    {
        private readonly HashSet<string> _overflowed = [];

        public string Name => "slices";

        public void Register(IModuleRegistry registry) => registry.AddCommands("slices", new CommandSpec("SLICES", 2, CommandFlags.Write, KeySpec.One, Run));

        private Reply Run(in CommandCall call) => call.Keyspace.TryRunInSlices() ? Reply.None
            : !call.Keyspace.IsSliced && call.Args[1].StartsWith("overflow"u8) && _overflowed.Add(Encoding.ASCII.GetString(call.Args[1]))
                ? throw new InsufficientMemoryException()
            : Reply.Integer(call.Keyspace.IsSliced ? 1 : 0);
    }
}
