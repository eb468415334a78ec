using Marekvs.Abstractions.Records;
using Marekvs.Testing;
using static Marekvs.Modules.Tests.Keys.SlicedCopyTests;

namespace Marekvs.Modules.Tests;

/// <summary>Writes to many large elements, and trims without a range tombstone, have the results in slices that they have in one step.</summary>
[TestClass]
[TestCategory(Tier.Integration)]
public sealed class SlicedElementTests
{
    private const int Count = 100;
    private const string Hash = "HSET a # @";
    private const string Stream = "XADD a 1-# f @; XGROUP CREATE a g 0; XREADGROUP GROUP g c STREAMS a >";

    private static readonly string Value = new('v', 8000);

    private static readonly RunnerSettings Small = new(MemoryMax: 2 * 1024 * 1024, ResidentElementsMax: 16) { RunsInline = true };

    /// <summary>In a command, a word with <c>%</c> stands for one for each element, and commas separate words.</summary>
    [TestMethod]
    [DataRow(Hash, "HDEL a 7 none %")]
    [DataRow($"{Hash}; HSET a kept v", "HDEL a % 7")]
    [DataRow($"{Hash}; EXPIRE a 50", "HSET a new 1 %,x new 2 7 y")]
    [DataRow($"{Hash}; HEXPIRE a 50 FIELDS 1 #", "HSETEX a FXX KEEPTTL FIELDS 101 %,x 7 y")]
    [DataRow(Hash, "HSETEX a PXAT 1 FIELDS 100 %,x")]
    [DataRow(Hash, "HEXPIRE a 90 NX FIELDS 102 % 7 none")]
    [DataRow($"{Hash}; HINCRBY a c 1; HEXPIRE a 5# FIELDS 2 # c", "HEXPIRE a 550 GT FIELDS 102 c % 7")]
    [DataRow($"{Hash}; HEXPIRE a 50 FIELDS 1 #", "HPERSIST a FIELDS 101 % 7")]
    [DataRow(Hash, "HPEXPIREAT a 1 FIELDS 101 % 7")]
    [DataRow("SADD a #-@", "SREM a none %-@ 7-@")]
    [DataRow("ZADD a # #-@; ZADD a 0 kept", "ZREM a none %-@ 7-@")]
    [DataRow("ARINSERT a @", "ARDEL a 7 % 500")]
    [DataRow("ARINSERT a @", "ARMSET a 500 x %,x 500 y")]
    [DataRow(Stream, "XDEL a 1-7 1-% 2-1")]
    [DataRow(Stream, "XDELEX a DELREF IDS 102 1-7 1-% 2-1")]
    [DataRow(Stream, "XACKDEL a g ACKED IDS 102 1-7 1-% 2-1")]
    [DataRow(Stream, "XTRIM a MAXLEN 3 DELREF")]
    [DataRow(Stream, "XADD a MAXLEN 3 DELREF 2-1 f v")]
    [DataRow(Stream, "XADD a MAXLEN 0 DELREF 2-* f v")]
    [DataRow(Stream, "XADD a MINID 3 DELREF 2-1 f v")]
    [DataRow(Stream, "XADD a MINID ~ 3 LIMIT 90 DELREF 2-1 f v")]
    [DataRow($"{Stream}; XACK a g 1-#", "XADD a MAXLEN 0 ACKED 2-1 f v")]
    [DataRow($"{Stream}; XACK a g 1-#; XGROUP SETID a g 5", "XADD a MAXLEN 0 ACKED 2-1 f v")]
    [DataRow("XADD a IDMP p # * f @; XGROUP CREATE a g 0", "XADD a IDMP p new MAXLEN 3 DELREF * f v")]
    [DataRow(Stream, "XTRIM a MAXLEN 3")]
    [DataRow(Stream, "XTRIM a MINID 1-90")]
    [DataRow("RPUSH a #@", "LTRIM a 60 70")]
    [DataRow("ZADD a # #@", "ZREMRANGEBYRANK a 2 -3")]
    [DataRow("ZINCRBY a # #@", "ZREMRANGEBYSCORE a (3 +inf")]
    [DataRow("ZINCRBY a # #@", "ZREMRANGEBYSCORE a -inf +inf")]
    [DataRow("ZADD a 0 #@", "ZREMRANGEBYLEX a (1 [9")]
    public async Task Command_InSlices_GivesTheSameAsInOneStep(string fill, string command)
    {
        await using KeyspaceRunner plain = await OpenAsync(new RunnerSettings(), fill);
        await using KeyspaceRunner sliced = await OpenAsync(SettingsFor(command) with { RunsInline = false }, fill);
        long entries = sliced.Keyspace.Statistics.JournalEntries;

        string expected = plain.Run(Expand(command));
        Assert.DoesNotStartWith("-", expected);
        Assert.AreEqual(expected, sliced.Run(Expand(command)));
        Assert.IsGreaterThan(entries + 1, sliced.Keyspace.Statistics.JournalEntries);
        CollectionAssert.AreEqual(plain.TakeEvents().ToArray(), sliced.TakeEvents().ToArray());
        await sliced.CrashAsync();
        AssertSameData(plain, sliced);
    }

    /// <summary>Two thread switches for each element take minutes on a busy machine.</summary>
    [TestMethod]
    public async Task SlicedHandler_ReadsTheStore_OnItsOwnThread()
    {
        await using KeyspaceRunner node = await OpenAsync(Small with { RunsInline = false }, Hash);
        HashSet<int> readers = [];
        ((SortedStore)node.Store).BeforeGet = () =>
        {
            lock (readers)
            {
                if (Directory.GetFiles(node.JournalDirectory, "*.redo-draft").Length > 0)
                {
                    readers.Add(Environment.CurrentManagedThreadId);
                }
            }
        };

        Assert.AreEqual(Resp.Integer(Count), node.Run(Expand("HDEL a %")));

        Assert.HasCount(1, readers);
    }

    [TestMethod]
    public async Task LargeReply_OfACommittedCommand_IsNotRefusedByTheBufferBudget()
    {
        await using KeyspaceRunner node = await OpenAsync(Small with { RunsInline = false }, Hash + new string('@', 30));
        long entries = node.Keyspace.Statistics.JournalEntries;
        node.Connection.Writer.Reserving = _ =>
        {
            if (node.Keyspace.Statistics.JournalEntries > entries)
            {
                throw new InsufficientMemoryException();
            }
        };

        string reply = node.Run($"HEXPIRE a 90 FIELDS 20000 {string.Join(' ', Enumerable.Range(0, 20_000))}");

        Assert.StartsWith("*20000\r\n", reply);
        Assert.IsGreaterThan(entries + 1, node.Keyspace.Statistics.JournalEntries);
    }

    /// <summary>These commands look for the ends of the stream once per entry, while the entries that they have removed are still stored.</summary>
    [TestMethod]
    [DataRow("XDEL a", false)]
    [DataRow("XDEL a", true)]
    [DataRow("XDELEX a IDS 100", false)]
    [DataRow("XDELEX a IDS 100", true)]
    public async Task Removal_InSlices_ReadsALinearNumberOfRows(string command, bool newestFirst)
    {
        await using KeyspaceRunner node = await OpenAsync(Small with { RunsInline = false }, Stream);
        var store = (SortedStore)node.Store;
        long before = store.RowsRead;

        node.Run($"{command} {string.Join(' ', Enumerable.Range(0, Count).Select(i => $"1-{(newestFirst ? Count - 1 - i : i)}"))}");

        Assert.AreEqual(":0\r\n", node.Run("XLEN a"));
        Assert.IsLessThan(50 * Count, store.RowsRead - before);
    }

    [TestMethod]
    [DataRow("HSET a %,@")]
    [DataRow("HDEL a 1 2 3 4 5 6 7 8 9 10 11 12")]
    [DataRow("EVAL \"return redis.call('HDEL', 'a', unpack(ARGV))\" 0 %")]
    public async Task Command_WithFewOldValues_OrInAScript_StaysOneEntry(string command)
    {
        await using KeyspaceRunner node = await OpenAsync(Small, Hash);
        long entries = node.Keyspace.Statistics.JournalEntries;
        Assert.StartsWith(":", node.Run(Expand(command)));
        Assert.AreEqual(entries + 1, node.Keyspace.Statistics.JournalEntries);
    }

    [TestMethod]
    [DataRow($"{Hash}; HSET a kept v; EXPIRE a 50", "HSET a %,x")]
    [DataRow($"{Hash}; HEXPIRE a 50 FIELDS 1 #", "HEXPIRE a 90 FIELDS 100 %")]
    [DataRow(Stream, "XACKDEL a g IDS 100 1-%")]
    [DataRow("ZINCRBY a # #@", "ZREMRANGEBYRANK a 2 -3")]
    public async Task Crash_AfterAnySlice_IsRolledForward(string fill, string command)
    {
        await using KeyspaceRunner plain = await OpenAsync(new RunnerSettings(), fill);
        plain.Run(Expand(command));
        for (int slices = 0; slices < 12; slices += 5)
        {
            await using KeyspaceRunner node = await OpenAsync(SettingsFor(command), fill);
            Interrupt(node, command, slices);
            await (slices == 5 ? node.Keyspace.CheckpointAsync() : Task.CompletedTask);
            await node.CrashAsync();
            await FinishAsync(node, Start(node, "EXISTS a"));
            AssertSameData(plain, node);
        }
    }

    /// <summary>The command takes effect at its commit, whatever expires before its last slice.</summary>
    [TestMethod]
    [DataRow($"{Hash}; EXPIRE a 50", "HSET a %,x")]
    [DataRow($"{Stream}; EXPIRE a 50", "XDEL a 1-%")]
    [DataRow($"{Hash}; HEXPIRE a 50 FIELDS 1 #", "HSETEX a KEEPTTL FIELDS 100 %,x")]
    [DataRow($"{Hash}; HEXPIRE a 50 FIELDS 1 #; EXPIRE a 900", "HPERSIST a FIELDS 100 %")]
    [DataRow($"{Hash}; HINCRBY a c 1; HSET a d 5; HINCRBY a d 1; HEXPIRE a 50 FIELDS 3 # c d", "HEXPIRE a 90 FIELDS 102 % c d")]
    public async Task Deadline_ThatPassesBetweenSlices_ActsAfterTheCommand(string fill, string command)
    {
        await using KeyspaceRunner plain = await OpenAsync(new RunnerSettings(), fill);
        await using KeyspaceRunner node = await OpenAsync(Small, fill);
        string expected = plain.Run(Expand(command));
        SteppedClient client = Interrupt(node, command, slices: 0);
        plain.Advance(60_000);
        node.Advance(60_000);

        Assert.AreEqual(expected, await FinishAsync(node, client));
        Assert.AreEqual(plain.Run("EXISTS a"), node.Run("EXISTS a"));
        Assert.AreEqual(plain.Run("PEXPIRETIME a"), node.Run("PEXPIRETIME a"));
        foreach (string read in (string[])["HMGET a % c d", "HPEXPIRETIME a FIELDS 102 % c d"])
        {
            Assert.AreEqual(plain.Run(Expand(read)), node.Run(Expand(read)));
        }
    }

    /// <summary>A trim may not write a range tombstone.</summary>
    private static RunnerSettings SettingsFor(string command) =>
        Small with { AvoidsRangeTombstones = command.Contains("TRIM", StringComparison.Ordinal) || command.Contains("RANGE", StringComparison.Ordinal) };

    private static async Task<KeyspaceRunner> OpenAsync(RunnerSettings settings, string fill)
    {
        KeyspaceRunner node = ModuleSet.Open(settings);
        Fill(node, fill.Replace("@", Value, StringComparison.Ordinal), Count);
        await node.Keyspace.ReloadAsync();
        node.Keyspace.EnabledEvents |= KeyspaceEvents.Subkeys;
        node.TakeEvents();
        return node;
    }

    /// <summary>Runs a command until it has committed, and then for some slices.</summary>
    private static SteppedClient Interrupt(KeyspaceRunner node, string command, int slices)
    {
        SteppedClient client = Start(node, Expand(command));
        while (Directory.GetFiles(node.JournalDirectory, "*.redo").Length == 0 || slices-- > 0)
        {
            Assert.IsTrue(client.TryStep(), command);
        }

        Assert.IsNull(client.Reply);
        return client;
    }

    private static string Expand(string command) => string.Join(
        ' ',
        from word in command.Split(' ')
        from i in Enumerable.Range(0, word.Contains('%') ? Count : 1)
        select word.Contains('%') ? word.Replace("%", $"{i}", StringComparison.Ordinal).Replace(',', ' ') : word)
        .Replace("@", Value, StringComparison.Ordinal);
}
