using System.Text;
using Marekvs.Abstractions.Records;
using Marekvs.Storage.Engine;
using Marekvs.Testing;
using static Marekvs.Modules.Tests.LargeKeys;

namespace Marekvs.Modules.Tests.Strings;

/// <summary>Results that are strings, and long enough to be built in the background.</summary>
[TestClass]
public sealed class LargeStringResultTests
{
    private static readonly RunnerSettings Stepped = new() { LargeKeyRecords = 64, RunsInline = true };
    private static readonly string Text = new Random(1).GetString("abcdefghijklmnopqrstuvwxyz", 300_001);

    private static readonly string[] Data =
    [
        $"SET a {Text} EX 5000", $"SETRANGE sparse 500000 {Text[..70_000]}", "SETBIT sparse 9 1", $"SET medium {Text[5..100_000]}", "INCRBY counter 12345",
        "SADD b old", "EXPIRE b 10",
    ];

    [TestMethod]
    [TestCategory(Tier.Integration)]
    [DataRow("COPY a b REPLACE; COPY sparse b REPLACE; COPY a c DB 1")]
    [DataRow("MOVE a 1; MOVE sparse 1")]
    [DataRow("BITOP AND b a sparse; BITOP OR c medium sparse counter none; BITOP NOT a a")]
    [DataRow("BITOP XOR a sparse a medium; BITOP ONE b a medium sparse counter; BITOP AND c a none")]
    [DataRow("BITOP DIFF b a medium sparse; BITOP DIFF1 c medium a sparse; BITOP ANDOR d a medium sparse")]
    public async Task Commands_MatchSmallResults(string commands)
    {
        foreach (bool isUnloaded in (bool[])[false, true])
        {
            await using KeyspaceRunner plain = Open(new RunnerSettings());
            await using KeyspaceRunner node = Open(Stepped with { RunsInline = false });
            foreach (string command in commands.Split("; "))
            {
                await (isUnloaded ? node.Keyspace.ReloadAsync() : Task.CompletedTask);
                long entries = node.Keyspace.Statistics.JournalEntries;
                Assert.AreEqual(plain.Run(command), node.Run(command), command);
                Assert.IsGreaterThan(entries + 1, node.Keyspace.Statistics.JournalEntries, command);
            }

            CollectionAssert.AreEqual(plain.TakeEvents().ToArray(), node.TakeEvents().ToArray());
            await node.CrashAsync();
            AssertSameData(plain, node);
            plain.Connection.Database = node.Connection.Database = 1;
            AssertSameData(plain, node);
        }
    }

    [TestMethod]
    public async Task Transaction_OnPagedValues_MatchesABackgroundBuild()
    {
        await using KeyspaceRunner node = Open(Stepped with { RunsInline = false });
        node.Run("BITOP ONE built a medium sparse");
        await node.Keyspace.ReloadAsync();
        node.Connection.RunTransaction([["BITOP", "ONE", "b", "a", "medium", "sparse"], ["RENAME", "b", "whole"]]);
        Assert.IsTrue(node.Run("GET built") == node.Run("GET whole"));
    }

    [TestMethod]
    public async Task Crash_AfterAnyStepOfAMove_LeavesTheKeyWholeInOneDatabase()
    {
        for (int steps = 1; ; steps++)
        {
            await using KeyspaceRunner node = Open(Stepped);
            bool hasEnded = Start(node, "MOVE a 1", steps).Reply is not null;
            await (steps % 2 == 0 ? node.Keyspace.CheckpointAsync() : Task.CompletedTask);
            await node.CrashAsync();

            bool isMoved = await FinishAsync(node, Start(node, "EXISTS a")) == ":0\r\n";
            Assert.IsTrue(isMoved || !hasEnded);
            node.Connection.Database = 1;
            Assert.AreEqual(Resp.Integer(isMoved ? 1 : 0), node.Run("EXISTS a"));
            node.Connection.Database = isMoved ? 1 : 0;
            Assert.IsTrue(Resp.Bulk(Text) == node.Run("GET a"), $"after {steps} steps");
            Assert.AreEqual(":5000\r\n", node.Run("TTL a"));
            if (hasEnded)
            {
                return;
            }
        }
    }

    [TestMethod]
    public async Task RedisReplica_IsSentEachPartOnce()
    {
        await using KeyspaceRunner node = Open(Stepped with { RunsInline = false });
        await using KeyspaceRunner replica = Open(new RunnerSettings());
        var backlog = new ReplicationBacklog(0, default, static () => (1 << 20, 1 << 20));
        node.Keyspace.Export.TakeSnapshot(() => backlog, CancellationToken.None)!.Dispose();
        using ReplicationBacklog.Cursor cursor = backlog.Open(from: null)!;
        node.Run("COPY a b REPLACE");
        byte[] sent = new byte[backlog.Offset];
        for (int read = 0; read < sent.Length;)
        {
            read += await cursor.ReadAsync(sent.AsMemory(read), CancellationToken.None);
        }

        // No argument contains a line break or an asterisk.
        string[][] commands = [.. Encoding.Latin1.GetString(sent).Split('*').Skip(1)
            .Select(static command => command.Split("\r\n").Where(static (_, line) => line > 0 && line % 2 == 0).ToArray())];
        Array.ForEach(commands, command => replica.Connection.RunArguments(command));
        AssertSameData(node, replica);
        Assert.IsLessThan(Text.Length + 2000, sent.Length);
    }

    [TestMethod]
    [DataRow(false)]
    [DataRow(true)]
    public async Task Dump_IsTheSameForAPagedValue_AndCanBeRestored(bool isCompressible)
    {
        await using KeyspaceRunner node = Open(new RunnerSettings());
        string noise = string.Concat(new Random(1).GetItems([.. Enumerable.Range(0, 256).Select(static code => (char)code)], 300_000));
        string value = isCompressible ? noise + new string('x', 400_000) : noise;
        node.Connection.RunArguments("SET", "k", value);
        string dump = node.Run("DUMP k");
        await node.Keyspace.ReloadAsync();

        Assert.IsTrue(dump == node.Run("DUMP k"));
        Assert.IsInRange(noise.Length, noise.Length + (isCompressible ? 20_000 : 50), dump.Length);
        Assert.AreEqual(Resp.Ok, node.Connection.RunArguments("RESTORE", "restored", "0", PayloadOf(dump)));
        Assert.IsTrue(Resp.Bulk(value) == node.Run("GET restored"));
    }

    /// <summary>Like Redis, it refuses a number of more than 5 KB. So a paged value need not be loaded.</summary>
    [TestMethod]
    public async Task IncrByFloat_OnManyDigits_FailsInMemoryAndOnDisk()
    {
        await using KeyspaceRunner node = Open(new RunnerSettings());
        node.Run($"SET k {new string('0', 100_000)}1");
        Assert.AreEqual("-ERR value is not a valid float\r\n", node.Run("INCRBYFLOAT k 1"));
        await node.Keyspace.ReloadAsync();
        Assert.AreEqual("-ERR value is not a valid float\r\n", node.Run("INCRBYFLOAT k 1"));
    }

    private static KeyspaceRunner Open(RunnerSettings settings)
    {
        KeyspaceRunner node = ModuleSet.Open(settings);
        Array.ForEach(Data, command => node.Run(command));
        node.Keyspace.EnabledEvents |= KeyspaceEvents.Overwritten | KeyspaceEvents.TypeChanged;
        return node;
    }
}
