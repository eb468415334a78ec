using System.Text.RegularExpressions;
using Marekvs.Abstractions.Records;
using Marekvs.Testing;
using static Marekvs.Modules.Tests.LargeKeys;

namespace Marekvs.Modules.Tests;

/// <summary>A command, transaction or script is one journal entry. Beyond the write limit it changes nothing.</summary>
[TestClass]
public sealed partial class WriteLimitTests
{
    private const int Count = 100;
    private const int Limit = 12_000;
    private const string Hash = "HSET a # @";
    private const string Stream = "XADD a 1-# f @; XGROUP CREATE a g 0; XREADGROUP GROUP g c STREAMS a >";
    private const string Json = "JSON.SET a $ [] NX; JSON.ARRAPPEND a $ '[#,\"@\"]'";

    private static readonly RunnerSettings Limited = new() { WriteLimit = Limit };

    /// <summary>In a command, a word with <c>%</c> stands for one for each element, and commas separate words.
    /// <c>@</c> is a value.</summary>
    public static IEnumerable<(string Fill, string Command)> WideWrites =>
    [
        (Hash, "HDEL a 7 none %"),
        ($"{Hash}; HSET a kept v", "HDEL a % 7"),
        ($"{Hash}; EXPIRE a 50", "HSET a new 1 %,x new 2 7 y"),
        ($"{Hash}; HEXPIRE a 50 FIELDS 1 #", "HSETEX a FXX KEEPTTL FIELDS 101 %,x 7 y"),
        (Hash, "HSETEX a PXAT 1 FIELDS 100 %,x"),
        (Hash, "HEXPIRE a 90 NX FIELDS 102 % 7 none"),
        ($"{Hash}; HEXPIRE a 50 FIELDS 1 #", "HPERSIST a FIELDS 101 % 7"),
        (Hash, "HPEXPIREAT a 1 FIELDS 101 % 7"),
        ("SADD a #-@", "SREM a none %-@ 7-@"),
        ("ZADD a # #-@; ZADD a 0 kept", "ZREM a none %-@ 7-@"),
        ("ARINSERT a @", "ARDEL a 7 % 500"),
        ("ARINSERT a @", "ARMSET a 500 x %,x 500 y"),
        (Stream, "XDEL a 1-7 1-% 2-1"),
        (Stream, "XDELEX a DELREF IDS 102 1-7 1-% 2-1"),
        (Stream, "XACKDEL a g ACKED IDS 102 1-7 1-% 2-1"),
        (Stream, "XTRIM a MAXLEN 3 DELREF"),
        (Stream, "XADD a MAXLEN 3 DELREF 2-1 f v"),
        (Stream, "XADD a MAXLEN 0 DELREF 2-* f v"),
        (Stream, "XADD a MINID 3 DELREF 2-1 f v"),
        (Stream, "XADD a MINID ~ 3 LIMIT 90 DELREF 2-1 f v"),
        ($"{Stream}; XACK a g 1-#", "XADD a MAXLEN 0 ACKED 2-1 f v"),
        ($"{Stream}; XACK a g 1-#; XGROUP SETID a g 5", "XADD a MAXLEN 0 ACKED 2-1 f v"),
        ("XADD a IDMP p # * f @; XGROUP CREATE a g 0", "XADD a IDMP p new MAXLEN 3 DELREF * f v"),
        (Stream, "XTRIM a MAXLEN 3"),
        (Stream, "XTRIM a MINID 1-90"),
        ("ZADD a # #@", "ZREMRANGEBYRANK a 2 -3"),
        ("ZINCRBY a # #@", "ZREMRANGEBYSCORE a (3 +inf"),
        ("ZADD a 0 #@", "ZREMRANGEBYLEX a (1 [9"),
        (Stream, "XCLAIM a g @ 0 1-% JUSTID"),
        (Stream, "XAUTOCLAIM a g @ 0 0 COUNT 100 JUSTID"),
        (Stream, "XNACK a g FAIL IDS 100 1-%"),
        (Stream, "XACK a g 1-%"),
        (Stream, "XREADGROUP GROUP g c STREAMS a 0"),
        (Stream, "XGROUP DELCONSUMER a g c"),
        (Stream, "XGROUP DESTROY a g"),
        ("XADD a IDMP p # * f @", "XCFGSET a IDMP-MAXSIZE 2"),
        ("RPUSH a #@", "LTRIM a 60 70"),
        ("RPUSH a @", "LREM a 0 @"),
        ("ZADD a # #@", "ZADD a CH %5,%@"),
        ("ARINSERT a #@", "ARRING a 90 x"),
        ("ARINSERT a #@", "ARDELRANGE a 1 98"),
        (Json, "JSON.SET a $[*][0] '\"@\"'"),
        (Json, "JSON.MSET a $[*] {} a $[*] 1"),
        (Json, "JSON.MERGE a $..* {}"),
        (Json, "JSON.ARRPOP a $..*"),
        (Json, "JSON.DEL a $[*][1]"),
        ("BF.RESERVE a 0.01 1000000", "BF.MADD a %"),
        ("CF.RESERVE a 1000000", "CF.INSERT a ITEMS %"),
        ("CMS.INITBYDIM a 50000 4", "CMS.INCRBY a %,1"),
        ("CMS.INITBYDIM a 50000 4; CMS.INCRBY a # 1", "CMS.MERGE a 2 a a"),
        ("TOPK.RESERVE a 20 50000 4 1", "TOPK.ADD a %"),
    ];

    [TestMethod]
    [DynamicData(nameof(WideWrites))]
    public async Task Command_BeyondTheLimit_ChangesNothing(string fill, string command)
    {
        await using KeyspaceRunner node = await OpenAsync(Limited, fill, value: "value");
        await AssertRefusedAsync(node, () => node.Run(Expand(command, "value")));
    }

    [TestMethod]
    [TestCategory(Tier.Integration)]
    [DynamicData(nameof(WideWrites))]
    public async Task Command_BeyondTheWorkingMemory_IsOneEntry(string fill, string command)
    {
        string value = new('v', 8000);
        await using KeyspaceRunner plain = await OpenAsync(new RunnerSettings(), fill, value);
        await using KeyspaceRunner small = await OpenAsync(new(MemoryMax: 2 << 20, ResidentElementsMax: 16), fill, value);
        long entries = small.Keyspace.Statistics.JournalEntries;

        string expected = plain.Run(Expand(command, value));

        Assert.DoesNotStartWith("-", expected);
        Assert.IsTrue(expected == small.Run(Expand(command, value)));
        Assert.AreEqual(entries + 1, small.Keyspace.Statistics.JournalEntries);
        CollectionAssert.AreEqual(plain.TakeEvents().ToArray(), small.TakeEvents().ToArray());
        await small.CrashAsync();
        Assert.IsTrue(plain.Run("DUMP a") == small.Run("DUMP a"));
        Assert.AreEqual(plain.Run("PTTL a"), small.Run("PTTL a"));
    }

    /// <summary>A result is not built in the background here.</summary>
    [TestMethod]
    [DataRow("INCR n; COPY a b; INCR n")]
    [DataRow("INCR n; SUNIONSTORE a a; INCR n")]
    [DataRow("INCR n; SORT a STORE b")]
    [DataRow("INCR n; SETRANGE s 20000 x; BITOP NOT s s")]
    [DataRow("SADD b %; INCR n")]
    public async Task TransactionOrScript_BeyondTheLimit_ChangesNothing(string commands)
    {
        await using KeyspaceRunner node = await OpenAsync(Limited with { LargeKeyRecords = 16 }, "SADD a #", value: "");
        string[][] transaction = [.. commands.Split("; ").Select(static line => Expand(line, "").Split(' '))];
        string script = string.Concat(transaction.Select(static words => $"redis.pcall('{string.Join("', '", words)}') "));

        await AssertRefusedAsync(node, () => node.Connection.RunTransaction(transaction));
        await AssertRefusedAsync(node, () => node.Connection.RunArguments("EVAL", script, "0"));
    }

    [TestMethod]
    public async Task SmallWrites_ThatExceedTheLimitTogether_ChangeNothing()
    {
        await using KeyspaceRunner node = await OpenAsync(Limited, "SADD a #", value: "");
        string[][] transaction = [.. Enumerable.Range(0, Count).Select(static i => (string[])["SET", $"k{i}", "v"])];

        await AssertRefusedAsync(node, () => node.Connection.RunTransaction(transaction));
        await AssertRefusedAsync(node, () => node.Run("EVAL \"for i = 1, 1e9 do redis.pcall('SADD', 'a', -i) end\" 0"));

        Assert.StartsWith("*10\r\n+OK", node.Connection.RunTransaction(transaction[..10]));
    }

    /// <summary>These handlers gather their changes before they write.</summary>
    [TestMethod]
    [TestCategory(Tier.Integration)]
    [DataRow("ARINSERT a #@", "ARRING a 2999 x")]
    [DataRow(Stream, "XGROUP DELCONSUMER a g c")]
    [DataRow(Stream, "XTRIM a MAXLEN 1 DELREF")]
    public async Task Command_FarBeyondTheLimit_StopsBeforeItsFirstWrite(string fill, string command)
    {
        await using KeyspaceRunner node = ModuleSet.Open(Limited with { RangeTombstoneElements = int.MaxValue });
        Fill(node, fill.Replace("@", new string('v', 1000), StringComparison.Ordinal), count: 3000);
        long allocated = GC.GetAllocatedBytesForCurrentThread();

        Assert.MatchesRegex(Refusal(), node.Run(command));

        Assert.IsLessThan(1_000_000, GC.GetAllocatedBytesForCurrentThread() - allocated);
    }

    [TestMethod]
    public async Task JsonWrite_WhoseMatchesExceedTheLimit_IsRefused_EvenIfItChangesNone()
    {
        await using KeyspaceRunner node = await OpenAsync(Limited, Json, new string('v', 4000));

        await AssertRefusedAsync(node, () => node.Run("JSON.TOGGLE a $[*][1]"));

        Assert.AreEqual("*2\r\n$-1\r\n$-1\r\n", node.Run("JSON.TOGGLE a $[:2][1]"));
        Assert.AreEqual("$-1\r\n", node.Run("JSON.SET a $[*][1] 1 NX"));
    }

    [TestMethod]
    [DynamicData(nameof(Types), typeof(LargeKeys))]
    public async Task Delete_OfAKeyBeyondTheLimit_Succeeds_InATransactionToo(string fill)
    {
        await using KeyspaceRunner node = await OpenAsync(Limited, fill, value: "");
        Assert.AreEqual("*2\r\n:1\r\n:1\r\n", node.Connection.RunTransaction([["DEL", "a"], ["INCR", "a"]]));
    }

    private static async Task AssertRefusedAsync(KeyspaceRunner node, Func<string> run)
    {
        string state() => node.Run("KEYS *") + node.Run("DUMP a") + node.Run("PTTL a");
        (string before, long entries) = (state(), node.Keyspace.Statistics.JournalEntries);

        Assert.MatchesRegex(Refusal(), run());

        Assert.AreEqual(entries, node.Keyspace.Statistics.JournalEntries);
        Assert.IsEmpty(node.TakeEvents());
        Assert.IsTrue(before == state());
        await node.Keyspace.ReloadAsync();
        Assert.IsTrue(before == state());
    }

    private static async Task<KeyspaceRunner> OpenAsync(RunnerSettings settings, string fill, string value)
    {
        KeyspaceRunner node = ModuleSet.Open(settings);
        Fill(node, fill.Replace("@", value, StringComparison.Ordinal), Count);
        await node.Keyspace.ReloadAsync();
        node.Keyspace.EnabledEvents |= KeyspaceEvents.Subkeys;
        node.TakeEvents();
        return node;
    }

    private static string Expand(string command, string value) => string.Join(
        ' ',
        from word in command.Split(' ')
        from i in Enumerable.Range(0, word.Contains('%') ? Count : 1)
        select word.Contains('%') ? word.Replace("%", $"{i}", StringComparison.Ordinal).Replace(',', ' ') : word)
        .Replace("@", value, StringComparison.Ordinal);

    [GeneratedRegex(@"^-ERR the command would write more than 12000 bytes.*memory\.writeLimit.*; nothing was changed\r\n$")]
    private static partial Regex Refusal();
}
