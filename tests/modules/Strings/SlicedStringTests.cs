using System.Text;
using Marekvs.Abstractions.Records;
using Marekvs.Storage.Engine;
using Marekvs.Testing;
using static Marekvs.Modules.Tests.Keys.SlicedCopyTests;

namespace Marekvs.Modules.Tests.Strings;

/// <summary>Commands on strings that are too long for one journal entry.</summary>
[TestClass]
public sealed class SlicedStringTests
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
    public async Task Commands_GiveTheSameAsInOneStep(string commands)
    {
        foreach (bool isUnloaded in (bool[])[false, true])
        {
            await using KeyspaceRunner plain = Open(new RunnerSettings());
            await using KeyspaceRunner sliced = Open(Stepped with { RunsInline = false });
            foreach (string command in commands.Split("; "))
            {
                await (isUnloaded ? sliced.Keyspace.ReloadAsync() : Task.CompletedTask);
                long entries = sliced.Keyspace.Statistics.JournalEntries;
                Assert.AreEqual(plain.Run(command), sliced.Run(command), command);
                Assert.IsGreaterThan(entries + 1, sliced.Keyspace.Statistics.JournalEntries, command);
            }

            CollectionAssert.AreEqual(plain.TakeEvents().ToArray(), sliced.TakeEvents().ToArray());
            await sliced.CrashAsync();
            AssertSameData(plain, sliced);
            plain.Connection.Database = sliced.Connection.Database = 1;
            AssertSameData(plain, sliced);
        }
    }

    [TestMethod]
    public async Task Transaction_OnPagedValues_GivesTheSameAsSlices()
    {
        await using KeyspaceRunner node = Open(Stepped with { RunsInline = false });
        node.Run("BITOP ONE sliced a medium sparse");
        await node.Keyspace.ReloadAsync();
        node.Connection.RunTransaction([["BITOP", "ONE", "b", "a", "medium", "sparse"], ["RENAME", "b", "whole"]]);
        Assert.IsTrue(node.Run("GET sliced") == node.Run("GET whole"));
    }

    [TestMethod]
    public async Task Crash_AfterAnySlice_IsRolledForward()
    {
        for (int slices = 1; ; slices++)
        {
            await using KeyspaceRunner node = Open(Stepped);
            bool hasEnded = Start(node, "MOVE a 1", slices).Reply is not null;
            await (slices % 2 == 0 ? node.Keyspace.CheckpointAsync() : Task.CompletedTask);
            await node.CrashAsync();

            Assert.AreEqual(":0\r\n", await FinishAsync(node, Start(node, "EXISTS a")));
            node.Connection.Database = 1;
            Assert.IsTrue(Resp.Bulk(Text) == node.Run("GET a"), $"after {slices} slices");
            Assert.AreEqual(":5000\r\n", node.Run("TTL a"));
            if (hasEnded)
            {
                Assert.IsGreaterThan(5, slices);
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
        Assert.AreEqual(Resp.Ok, node.Connection.RunArguments("RESTORE", "restored", "0", dump[(dump.IndexOf('\n') + 1)..^2]));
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
