using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Records;
using Marekvs.Abstractions.Resp;
using Marekvs.Storage.Engine;
using Marekvs.Testing;

namespace Marekvs.Modules.Tests.Keys;

/// <summary>COPY and MOVE of collections that are too large for one journal entry.</summary>
[TestClass]
public sealed class SlicedCopyTests
{
    private const string One = ":1\r\n";
    private static readonly RunnerSettings Stepped = new(ResidentElementsMax: 16) { LargeKeyRecords = 64, RunsInline = true };

    public static IEnumerable<string> Types =>
    [
        "SADD a m#; SADD a \"\"",
        "RPUSH a v#",
        "ZADD a # m#; ZINCRBY a 1.5 c#; ZINCRBY a 2 m7",
        "HSET a f# #; HINCRBY a c# #; HINCRBY a f0 1; HEXPIRE a 90# FIELDS 2 f# c3",
        "XADD a 1-# f v#; XGROUP CREATE a g 0; XREADGROUP GROUP g c# STREAMS a >; XACK a g 1-4",
        "ARSET a #0 v#",
    ];

    public static void Fill(KeyspaceRunner node, string commands, int count = 100)
    {
        foreach (int i in Enumerable.Range(0, count))
        {
            Array.ForEach(commands.Replace("#", $"{i}", StringComparison.Ordinal).Split("; "), line => node.Run(line));
        }
    }

    public static void AssertSameData(KeyspaceRunner expected, KeyspaceRunner actual) =>
        Assert.IsNull(new DataListing(args => expected.Connection.RunArguments(args)).FindDifference(new(args => actual.Connection.RunArguments(args))));

    [TestMethod]
    [DynamicData(nameof(Types))]
    public async Task PagedCollection_GivesTheSameAsInOneStep(string fill)
    {
        await using KeyspaceRunner plain = ModuleSet.Open();
        await using KeyspaceRunner sliced = ModuleSet.Open(Stepped with { RunsInline = false });
        foreach (KeyspaceRunner node in new[] { plain, sliced })
        {
            Fill(node, $"{fill}; EXPIRE a 5000; SET b old EX 10");
            await node.Keyspace.ReloadAsync();
            node.Keyspace.EnabledEvents |= KeyspaceEvents.Overwritten | KeyspaceEvents.TypeChanged;
        }

        long entries = sliced.Keyspace.Statistics.JournalEntries;
        foreach (string command in (string[])["COPY a b", "COPY a b REPLACE", "MOVE a 1", "COPY b a"])
        {
            Assert.AreEqual(plain.Run(command), sliced.Run(command), command);
        }

        Assert.IsGreaterThan(entries + 60, sliced.Keyspace.Statistics.JournalEntries);
        CollectionAssert.AreEqual(plain.TakeEvents().ToArray(), sliced.TakeEvents().ToArray());
        await sliced.CrashAsync();
        AssertSameData(plain, sliced);
        plain.Connection.Database = sliced.Connection.Database = 1;
        AssertSameData(plain, sliced);
    }

    [TestMethod]
    public async Task Crash_AfterAnySlice_IsRolledForwardOnce()
    {
        for (int slices = 1; ; slices += 5)
        {
            await using KeyspaceRunner node = ModuleSet.Open(Stepped);
            Fill(node, "HINCRBY a c# 7", count: 70);
            bool hasEnded = Start(node, "MOVE a 1", slices).Reply is not null;
            await (slices % 2 == 0 ? node.Keyspace.CheckpointAsync() : Task.CompletedTask);
            await node.CrashAsync();

            Assert.AreEqual(":0\r\n", await FinishAsync(node, Start(node, "EXISTS a")));
            node.Connection.Database = 1;
            Assert.AreEqual("*70\r\n" + string.Concat(Enumerable.Repeat("$1\r\n7\r\n", 70)), node.Run("HVALS a"));
            node.Run("DEL a");
            await node.CrashAsync();
            Assert.IsEmpty(Directory.GetFiles(node.JournalDirectory, "*.redo*"));
            if (hasEnded)
            {
                return;
            }
        }
    }

    [TestMethod]
    [DataRow("LLEN b", ":100\r\n")]
    [DataRow("RPUSH b x", ":101\r\n")]
    [DataRow("COPY a b", ":0\r\n")]
    [DataRow("EVAL \"return redis.call('LLEN', 'b')\" 0", ":100\r\n")]
    [DataRow("FLUSHALL", "+OK\r\n")]
    public async Task Call_OnTheDestination_Waits_EvenIfTheClientHasLeft(string command, string expected)
    {
        await using KeyspaceRunner node = ModuleSet.Open(Stepped);
        Fill(node, "RPUSH a #");
        Start(node, "COPY a b", slices: 5, node.Connection);
        node.Connection.Ticket.Abandon();
        SteppedClient waiting = Start(node, command, slices: 3);

        Assert.IsNull(waiting.Reply);
        Assert.AreEqual(One, node.Run("INCR {b}other"));
        Assert.AreEqual(One, node.Run("DEL a"));
        Assert.AreEqual(expected, await FinishAsync(node, waiting));
    }

    [TestMethod]
    public async Task BlockedClient_SeesTheWholeResult()
    {
        await using KeyspaceRunner node = ModuleSet.Open(Stepped);
        Fill(node, "RPUSH a #");
        SteppedClient blocked = Start(node, "BRPOP b 0");
        Start(node, "COPY a b", slices: 5);
        Assert.AreEqual("*2\r\n$1\r\nb\r\n$2\r\n99\r\n", await FinishAsync(node, blocked));
    }

    [TestMethod]
    [DataRow("PING", ":100\r\n")]
    [DataRow("DEL b", ":0\r\n")]
    [DataRow("FLUSHALL", ":0\r\n")]
    public async Task StalledCommand_RefusesReads_AndLetsDeletesThrough(string meanwhile, string length)
    {
        await using KeyspaceRunner node = ModuleSet.Open(Stepped);
        Fill(node, "RPUSH a #");
        Start(node, "COPY a b", slices: 5);
        SteppedClient waiting = Start(node, "LLEN b");
        node.Keyspace.RefuseWrites("MISCONF full");

        Assert.AreEqual("-MISCONF full\r\n", await FinishAsync(node, waiting));
        Assert.ThrowsExactly<IOException>(() => node.Keyspace.Export.TakeSnapshot(atMoment: null, CancellationToken.None));
        node.Keyspace.RefuseWrites(null);
        node.Run(meanwhile);
        await node.CrashAsync();
        Assert.AreEqual(length, await FinishAsync(node, Start(node, "LLEN b")));
    }

    [TestMethod]
    public async Task DamagedRedoFile_StopsTheStart()
    {
        await using KeyspaceRunner node = ModuleSet.Open(Stepped);
        Fill(node, "RPUSH a #");
        Start(node, "COPY a b", slices: 5);
        await node.Keyspace.DisposeAsync();
        File.AppendAllText(Directory.GetFiles(node.JournalDirectory, "*.redo").Single(), "garbage");
        Assert.Contains("is damaged", (await Assert.ThrowsExactlyAsync<JournalException>(node.ReopenAsync)).Message);
    }

    [TestMethod]
    [DataRow("error")]
    [DataRow("kill")]
    [DataRow("expiry")]
    public async Task Interruption_BeforeTheCommit_ChangesNothing(string interruption)
    {
        await using KeyspaceRunner node = ModuleSet.Open(Stepped);
        Fill(node, "RPUSH a #; EXPIRE a 10; SET b old");
        KeyspaceConnection client = node.Connect();
        SteppedClient? writer = null;
        var command = new CommandSpec("TEST", 3, CommandFlags.Write, KeySpec.All, (in CommandCall call) =>
        {
            Key source = call.Open(call.Args[1]);
            if (!source.Exists || call.Keyspace.TryRunInSlices())
            {
                return Reply.Nil;
            }

            Assert.AreEqual(":100\r\n", node.Run("LLEN a"));
            Assert.IsNull((writer = Start(node, "APPEND b er")).Reply);
            node.Advance(interruption == "expiry" ? 20_000 : 0);
            (interruption == "kill" ? client.Ticket : null)?.Revoke();
            call.Open(call.Args[2]).Delete();
            source.MoveTo(call.Open(call.Args[2]));
            return interruption == "error" ? Reply.SyntaxError : Reply.Ok;
        });
        while (node.Keyspace.Execute(command, CommandLine.ToArgs(CommandLine.ToBytes(["TEST", "a", "b"])), client, new RespWriter(), client.Ticket) ==
            ExecuteOutcome.Parked)
        {
            await client.Ticket.WhenReady();
        }

        Assert.AreEqual(":5\r\n", await FinishAsync(node, writer!));
        Assert.AreEqual(interruption == "expiry" ? ":0\r\n" : ":100\r\n", node.Run("LLEN a"));
        Assert.IsEmpty(Directory.GetFiles(node.JournalDirectory, "*.redo*"));
    }

    internal static SteppedClient Start(KeyspaceRunner node, string command, int slices = 0, KeyspaceConnection? session = null)
    {
        var client = new SteppedClient(session ?? node.Connect(), node.Keyspace, node.Modules, command);
        for (int i = 0; i < slices; i++)
        {
            client.TryStep();
        }

        return client;
    }

    internal static async Task<string?> FinishAsync(KeyspaceRunner node, SteppedClient client)
    {
        for (int tick = 0; tick < 1000 && client.Reply is null; tick++)
        {
            await node.Keyspace.TickAsync();
            client.TryStep();
        }

        return client.Reply;
    }
}
