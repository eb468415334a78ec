using Marekvs.Testing;
using static Marekvs.Modules.Tests.Keys.SlicedCopyTests;

namespace Marekvs.Modules.Tests;

/// <summary>Commands that a node of a cluster splits for lack of memory have the results that they have in one step.</summary>
[TestClass]
[TestCategory(Tier.Integration)]
public sealed class SlicedReplacementTests
{
    private const string Counters = "HINCRBY c f# 7";
    private const int Count = 1200;

    private static readonly RunnerSettings Small = new(MemoryMax: 2 * 1024 * 1024, ResidentElementsMax: 256);

    public static IEnumerable<(string, string)> Payloads =>
    [
        .. Types.Select(static fill => (fill, "0")), ("SET a v#", "0"), ("HSET a f# new", "5000"), ("HSET a f# new", "1 ABSTTL"),
        ("XADD a IDMP p # * f v; XGROUP CREATE a g 0; XREADGROUP GROUP g c# STREAMS a >", "0 IDLETIME 5"),
    ];

    [TestMethod]
    [DynamicData(nameof(Payloads))]
    public async Task Restore_OverManyCounters_GivesTheSameAsInOneStep(string fill, string options)
    {
        await using KeyspaceRunner plain = await OpenAsync(new RunnerSettings(), "ZINCRBY c 7 m#");
        await using KeyspaceRunner sliced = await OpenAsync(Small, "ZINCRBY c 7 m#");
        Fill(plain, fill, count: 10);
        string dump = plain.Run("DUMP a");
        plain.Run("DEL a");
        plain.TakeEvents();
        string[] words = options.Split(' ');
        string[] command = ["RESTORE", "c", words[0], dump[(dump.IndexOf('\n', StringComparison.Ordinal) + 1)..^2], "REPLACE", .. words[1..]];
        await AssertSameAsync(plain, sliced, node => node.Connection.RunArguments(command));
    }

    [TestMethod]
    public async Task Restore_OfABadPayload_KeepsTheCounters()
    {
        await using KeyspaceRunner node = await OpenAsync(Small, Counters);

        // A set with one member twice.
        Assert.AreEqual("-ERR Bad data format\r\n", node.Connection.RunArguments("RESTORE", "c", "0", Seal([2, 2, 1, 120, 1, 120]), "REPLACE"));
        Assert.AreEqual($":{Count}\r\n", node.Run("HLEN c"));
    }

    [TestMethod]
    [DataRow("HIMPORT PREPARE names f3 new", "HIMPORT SET c names 1 2")]
    [DataRow("PEXPIRE c 5", "HINCRBY c f3 1")]
    [DataRow("PEXPIRE c 5", "DEL c")]
    [DataRow("PEXPIRE c 5", "SET c new")]
    [DataRow("PEXPIRE c 5", "EVAL \"redis.call('RPUSH', 'c', 'new') return redis.call('INCR', 'runs')\" 0")]
    public async Task Replacement_OfManyCounters_GivesTheSameAsInOneStep(string before, string command)
    {
        await using KeyspaceRunner plain = await OpenAsync(new RunnerSettings(), Counters);
        await using KeyspaceRunner sliced = await OpenAsync(Small, Counters);
        await AssertSameAsync(plain, sliced, node =>
        {
            node.Run(before);
            node.Advance(10);
            return node.Run(command);
        });
    }

    [TestMethod]
    public async Task Del_OfKeysThatHaveManyCountersTogether_RunsInSlices()
    {
        const string Keys = "HINCRBY a f# 1; HINCRBY b f# 1; HINCRBY c f# 1; HINCRBY d f# 1; HINCRBY e f# 1";
        await using KeyspaceRunner plain = await OpenAsync(new RunnerSettings(), Keys, count: 300);
        await using KeyspaceRunner sliced = await OpenAsync(Small, Keys, count: 300);
        await AssertSameAsync(plain, sliced, static node => node.Run("DEL a b c d e"));
    }

    [TestMethod]
    public async Task Crash_AfterASliceOfAReplacement_IsRolledForward()
    {
        await using KeyspaceRunner node = await OpenAsync(Small with { RunsInline = true }, Counters);
        node.Run("HIMPORT PREPARE names f3");
        SteppedClient client = Start(node, "HIMPORT SET c names new", session: node.Connection);
        for (long entries = node.Keyspace.Statistics.JournalEntries; node.Keyspace.Statistics.JournalEntries < entries + 2;)
        {
            Assert.IsTrue(client.TryStep());
        }

        Assert.IsNull(client.Reply);
        await node.CrashAsync();
        Assert.AreEqual("*2\r\n$2\r\nf3\r\n$3\r\nnew\r\n", await FinishAsync(node, Start(node, "HGETALL c")));
    }

    /// <summary>No range tombstone can be written.</summary>
    [TestMethod]
    [DataRow("XADD s MAXLEN 3 * f v")]
    [DataRow("XADD s MAXLEN 0 2-1 f v")]
    [DataRow("XADD s MINID 1-1100 2-* f v")]
    [DataRow("XADD s MAXLEN ~ 3 LIMIT 1100 * f v")]
    [DataRow("XADD s MAXLEN 3 DELREF * f v")]
    [DataRow("XADD s IDMP p id MAXLEN ~ 3 LIMIT 1100 DELREF * f v")]
    public async Task Xadd_WithALongTrim_TrimsFirst(string command)
    {
        const string Stream = "XADD s 1-# f v; XGROUP CREATE s g 0; XREADGROUP GROUP g c STREAMS s >";
        await using KeyspaceRunner plain = await OpenAsync(new RunnerSettings(), Stream);
        await using KeyspaceRunner sliced = await OpenAsync(Small with { AvoidsRangeTombstones = !command.Contains("IDMP", StringComparison.Ordinal) }, Stream);
        long entries = sliced.Keyspace.Statistics.JournalEntries;
        plain.Advance(1000);
        sliced.Advance(1000);

        Assert.AreEqual(plain.Run(command), sliced.Run(command));
        Assert.IsGreaterThan(entries + 3, sliced.Keyspace.Statistics.JournalEntries);
        Assert.AreEqual("t xtrim s", sliced.TakeEvents()[0]);
        await sliced.CrashAsync();
        AssertSameData(plain, sliced);
    }

    private static string Seal(byte[] value)
    {
        var writer = new Abstractions.Rdb.RdbWriter();
        writer.WriteBytes(value);
        return System.Text.Encoding.Latin1.GetString(Abstractions.Rdb.RdbPayload.Seal(writer));
    }

    private static async Task AssertSameAsync(KeyspaceRunner plain, KeyspaceRunner sliced, Func<KeyspaceRunner, string> run)
    {
        long entries = sliced.Keyspace.Statistics.JournalEntries;
        string expected = run(plain);
        Assert.DoesNotStartWith("-", expected);
        Assert.AreEqual(expected, run(sliced));
        Assert.IsGreaterThan(entries + 4, sliced.Keyspace.Statistics.JournalEntries);
        CollectionAssert.AreEqual(plain.TakeEvents().ToArray(), sliced.TakeEvents().ToArray());
        AssertSameData(plain, sliced);
        await sliced.CrashAsync();
        AssertSameData(plain, sliced);
    }

    private static async Task<KeyspaceRunner> OpenAsync(RunnerSettings settings, string fill, int count = Count)
    {
        KeyspaceRunner node = ModuleSet.Open(settings);
        node.Cluster.IsAlone = false;
        Fill(node, fill, count);
        await node.Keyspace.ReloadAsync();
        node.TakeEvents();
        return node;
    }
}
