using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Records;
using Marekvs.Abstractions.Resp;
using Marekvs.Storage.Engine;
using Marekvs.Testing;
using static Marekvs.Modules.Tests.LargeKeys;

namespace Marekvs.Modules.Tests;

/// <summary>A result that is built in the background is the same as one that is part of the command's journal entry,
/// and appears at once.</summary>
[TestClass]
public sealed class LargeResultTests
{
    private const string One = ":1\r\n";

    /// <summary>No result of these tests would fit into its write limit.</summary>
    private static readonly RunnerSettings Background =
        new(ResidentElementsMax: 16) { LargeKeyRecords = 16, WriteLimit = 16 * 1024 };

    private static readonly RunnerSettings Stepped = Background with { RunsInline = true };

    public static IEnumerable<string> Payloads =>
    [
        .. Types,
        "XADD a IDMP p # * f v; XGROUP CREATE a g 0; XREADGROUP GROUP g c# STREAMS a >",
        "CMS.INITBYDIM a 9000 4; CMS.INCRBY a # 1",
        "TOPK.RESERVE a 100 50 2 0.9; TOPK.ADD a #",
        "FT.SUGADD a w# #",
        "VADD a VALUES 2 # 1 e# NOQUANT",
        $"JSON.SET a $ [] NX; JSON.ARRAPPEND a $ '\"#{new string('x', 300)}\"'",
    ];

    [TestMethod]
    [DynamicData(nameof(Types), typeof(LargeKeys))]
    public Task CopyMoveAndRename_OfEachType_MatchSmallResults(string fill) => AssertSameAsync(
        $"{fill}; EXPIRE a 5000; SET b old EX 10",
        "COPY a b; COPY a b REPLACE; MOVE a 1; COPY b a; RENAMENX a b; RENAME a b; RENAMENX b c");

    [TestMethod]
    [DataRow("SUNIONSTORE d s t; SINTERSTORE s s d; SDIFFSTORE t t s; SDIFFSTORE d s s")]
    [DataRow("ZUNIONSTORE d 2 z s; ZINTERSTORE z 2 z d WEIGHTS 2 3; ZDIFFSTORE d 2 z t; ZRANGESTORE z z 5 -5")]
    [DataRow("ZRANGESTORE d z (3 +inf BYSCORE; ZRANGESTORE d z 9 1")]
    [DataRow("GEOSEARCHSTORE d z FROMLONLAT -180 -85 BYRADIUS 99 km STOREDIST; GEORADIUS z -180 -85 99 km COUNT 90 STORE z")]
    [DataRow("SORT s DESC STORE d; SORT l BY nosort DESC STORE l; SORT l BY w* GET # GET w* STORE w7; RPUSH d last")]
    public Task StoreCommands_MatchSmallResults(string commands) => AssertSameAsync(
        "SADD s #; SADD t #55; ZADD z # #; RPUSH l #; SET w# -#; SET d old EX 10; EXPIRE z 100", commands);

    [TestMethod]
    [DynamicData(nameof(Payloads))]
    public async Task Restore_OfEachType_MatchesASmallResult(string fill)
    {
        await using KeyspaceRunner plain = ModuleSet.Open();
        await using KeyspaceRunner node = ModuleSet.Open(Background);
        Fill(plain, fill);
        string payload = PayloadOf(plain.Run("DUMP a"));
        plain.Run("DEL a");
        plain.TakeEvents();

        foreach (string options in (string[])["0", "1 ABSTTL", "5000 IDLETIME 5"])
        {
            string[] words = options.Split(' ');
            string[] command = ["RESTORE", "b", words[0], payload, "REPLACE", .. words[1..]];
            Assert.AreEqual(Resp.Ok, plain.Connection.RunArguments(command));
            Assert.AreEqual(Resp.Ok, node.Connection.RunArguments(command), options);
            Assert.AreEqual(plain.Run("PTTL b"), node.Run("PTTL b"));
        }

        CollectionAssert.AreEqual(plain.TakeEvents().ToArray(), node.TakeEvents().ToArray());
        await node.CrashAsync();
        await plain.CrashAsync();
        Assert.IsTrue(plain.Run("DUMP b") == node.Run("DUMP b"));
    }

    [TestMethod]
    public async Task Restore_OfAPayloadThatEndsBadly_KeepsTheOldValue()
    {
        await using KeyspaceRunner node = ModuleSet.Open(Background);
        node.Run("SET k old");

        // A set whose last member is also its first.
        var set = new Abstractions.Rdb.RdbWriter();
        set.WriteBytes([2, 61, .. Enumerable.Range(0, 61).SelectMany(static i => (byte[])[1, (byte)(i % 60)])]);
        string payload = System.Text.Encoding.Latin1.GetString(Abstractions.Rdb.RdbPayload.Seal(set));

        Assert.AreEqual("-ERR Bad data format\r\n", node.Connection.RunArguments("RESTORE", "k", "0", payload, "REPLACE"));
        Assert.AreEqual(Resp.Bulk("old"), node.Run("GET k"));
    }

    [TestMethod]
    public async Task CountMinMerge_ThatReplacesItsDestination_KeepsItsExpiryTime()
    {
        await using KeyspaceRunner node = ModuleSet.Open(Background);
        Fill(node, "CMS.INITBYDIM a 9000 4; CMS.INITBYDIM b 9000 4; CMS.INCRBY a # #; CMS.INCRBY b # 1; EXPIRE b 50");

        Assert.AreEqual(Resp.Ok, node.Run("CMS.MERGE b 3 a b a WEIGHTS 2 3 1"));

        await node.CrashAsync();
        Assert.AreEqual("*2\r\n:3\r\n:300\r\n:50\r\n", node.Run("CMS.QUERY b 0 99") + node.Run("TTL b"));
    }

    [TestMethod]
    public async Task Sort_OfMoreValuesThanOneDotNumbers_KeepsTheirOrder()
    {
        const int Count = ushort.MaxValue + 3;
        await using KeyspaceRunner node = ModuleSet.Open();
        node.Connection.RunArguments(["RPUSH", "l", .. Enumerable.Range(0, Count).Select(static i => $"{i}")]);

        Assert.AreEqual(Resp.Integer(Count), node.Run("SORT l DESC STORE d"));

        node.Run("RPUSH d last");
        Assert.AreEqual("*4\r\n$1\r\n2\r\n$1\r\n1\r\n$1\r\n0\r\n$4\r\nlast\r\n", node.Run("LRANGE d -4 -1"));
        Assert.AreEqual(Resp.Integer(Count + 1), node.Run("LLEN d"));
    }

    [TestMethod]
    public async Task Crash_AfterAnyStepOfAMove_LeavesTheKeyWholeInOneDatabase()
    {
        string values = "*70\r\n" + string.Concat(Enumerable.Repeat("$1\r\n7\r\n", 70));
        bool hasEnded = false;
        for (int steps = 1; !hasEnded; steps += 1 + (steps / 4))
        {
            await using KeyspaceRunner node = ModuleSet.Open(Stepped);
            Fill(node, "HINCRBY a c# 7", count: 70);
            hasEnded = Start(node, "MOVE a 1", steps).Reply is not null;
            await (steps % 2 == 0 ? node.Keyspace.CheckpointAsync() : Task.CompletedTask);
            await node.CrashAsync();

            string? source = await FinishAsync(node, Start(node, "HVALS a"));
            node.Connection.Database = 1;
            bool isMoved = hasEnded || source != values;
            Assert.AreEqual(isMoved ? ("*0\r\n", values) : (values, "*0\r\n"), (source, node.Run("HVALS a")));
        }
    }

    [TestMethod]
    public async Task BlockedClient_SeesTheWholeResult()
    {
        await using KeyspaceRunner node = ModuleSet.Open(Stepped);
        Fill(node, "RPUSH a #");
        SteppedClient blocked = Start(node, "BRPOP b 0");
        Assert.AreEqual(One, await FinishAsync(node, Start(node, "COPY a b")));
        Assert.AreEqual("*2\r\n$1\r\nb\r\n$2\r\n99\r\n", await FinishAsync(node, blocked));
    }

    [TestMethod]
    [DataRow("error")]
    [DataRow("kill")]
    [DataRow("expiry")]
    public async Task Interruption_BeforeThePublication_ChangesNothing(string interruption)
    {
        await using KeyspaceRunner node = ModuleSet.Open(Stepped);
        Fill(node, "RPUSH a #; EXPIRE a 10; SET b old");
        KeyspaceConnection client = node.Connect();
        SteppedClient? writer = null;
        var command = new CommandSpec("TEST", 3, CommandFlags.Write, KeySpec.All, (in CommandCall call) =>
        {
            Key source = call.Open(call.Args[1]);
            if (!source.Exists)
            {
                return Reply.Nil;
            }

            // Only the run in the background gets past this.
            ResultBuilder result = call.Open(call.Args[2]).Replace();
            result.Expect(records: 100, bytes: 0);
            Assert.AreEqual(":100\r\n", node.Run("LLEN a"));
            Assert.IsNull((writer = Start(node, "APPEND b er")).Reply);
            node.Advance(interruption == "expiry" ? 20_000 : 0);
            (interruption == "kill" ? client.Ticket : null)?.Revoke();
            result.MoveFrom(source);
            result.Publish();
            return interruption == "error" ? Reply.SyntaxError : Reply.Ok;
        });
        while (node.Keyspace.Execute(command, CommandLine.ToArgs(CommandLine.ToBytes(["TEST", "a", "b"])), client, new RespWriter(), client.Ticket) ==
            ExecuteOutcome.Parked)
        {
            await client.Ticket.WhenReady();
        }

        Assert.AreEqual(":5\r\n", await FinishAsync(node, writer!));
        Assert.AreEqual(interruption == "expiry" ? ":0\r\n" : ":100\r\n", node.Run("LLEN a"));
    }

    private static async Task AssertSameAsync(string fill, string commands)
    {
        foreach (bool isAlone in (bool[])[true, false])
        {
            await using KeyspaceRunner plain = ModuleSet.Open();
            await using KeyspaceRunner node = ModuleSet.Open(Background);
            foreach (KeyspaceRunner runner in (KeyspaceRunner[])[plain, node])
            {
                runner.Cluster.IsAlone = isAlone;
                Fill(runner, fill);
                await runner.Keyspace.ReloadAsync();
                runner.Keyspace.EnabledEvents |= KeyspaceEvents.Overwritten | KeyspaceEvents.TypeChanged | KeyspaceEvents.New;
            }

            foreach (string command in commands.Split("; "))
            {
                string expected = plain.Run(command);
                Assert.DoesNotStartWith("-", expected, command);
                Assert.AreEqual(expected, node.Run(command), command);
                CollectionAssert.AreEqual(plain.TakeEvents().ToArray(), node.TakeEvents().ToArray(), command);
            }

            await node.CrashAsync();
            AssertSameData(plain, node);
            plain.Connection.Database = node.Connection.Database = 1;
            AssertSameData(plain, node);
        }
    }
}
