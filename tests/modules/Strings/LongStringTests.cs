using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Records;
using Marekvs.Modules.Keys;
using Marekvs.Modules.Strings;
using Marekvs.Testing;

namespace Marekvs.Modules.Tests.Strings;

/// <summary>Changes of parts of strings that are too long to be written whole each time.</summary>
[TestClass]
public sealed class LongStringTests
{
    private const int Times = 100;

    [TestMethod]
    [DataRow("APPEND s #")]
    [DataRow("SETRANGE s #000 #")]
    [DataRow("SETBIT s #000 1")]
    [DataRow("BITFIELD s INCRBY u8 #000 1 SET i64 #001 #")]
    [DataRow("STEPS SETBIT s #000 1 | EXPIRE s #000")]
    public async Task Change_OfAMegabyte_CostsWhatItChanges(string line)
    {
        await using KeyspaceRunner runner = Open(new RunnerSettings(SegmentBytes: 8 << 20));
        runner.Run("SETRANGE s 1000000 x");
        runner.Run($"APPEND s {new string('x', 200)}");
        (long journaled, long allocated) = (runner.Keyspace.Statistics.JournalBytes, GC.GetAllocatedBytesForCurrentThread());
        for (int i = 1; i <= Times; i++)
        {
            runner.Run(line.Replace("#", $"{i}", StringComparison.Ordinal));
        }

        Assert.IsLessThan(20_000L * Times, GC.GetAllocatedBytesForCurrentThread() - allocated);
        Assert.IsInRange(100L * Times, 500L * Times, runner.Keyspace.Statistics.JournalBytes - journaled);
    }

    [TestMethod]
    public async Task Changes_TakenBack_LeaveNoTrace()
    {
        await using KeyspaceRunner runner = Open(new RunnerSettings());
        runner.Run("SETRANGE s 2000 x");
        for (int round = 0; round < 2; round++)
        {
            (string, ulong) before = (runner.Run("GET s"), RootOf(runner));
            runner.Run("STEPS SETBIT s 1 1 | APPEND s y | EXPIRE s 9 | SETRANGE s 9000 z | SETBIT s 2 1 | DEL s | UNDO");
            Assert.AreEqual(before, (runner.Run("GET s"), RootOf(runner)));
            runner.Run($"SETRANGE s {2010 + (10 * round)} x");
        }

        Assert.AreEqual(Resp.Integer(12), runner.Run("BITCOUNT s"));
    }

    /// <summary>A crash within a checkpoint leaves a store that is ahead of where the replay begins.</summary>
    [TestMethod]
    [TestCategory(Tier.Integration)]
    [TestCategory(RedisServer.Category)]
    [DataRow(1, 1 << 30)]
    [DataRow(2, 8 * 1024)]
    public async Task Changes_AtRandomWithCrashes_AnswerAsRedis(int seed, int memoryMax)
    {
        using var redis = new RedisServer();
        await using KeyspaceRunner runner = Open(new RunnerSettings(MemoryMax: memoryMax));
        var random = new Random(seed);
        for (int step = 0; step < 1_200; step++)
        {
            string line = Draw(random);
            Assert.AreEqual(redis.Run(line), runner.Run(line), $"step {step}: {line}");
            if (random.Next(40) == 0)
            {
                ulong root = RootOf(runner);
                await (random.Next(4) switch
                {
                    0 => runner.ReopenAsync(),
                    1 => runner.Keyspace.CheckpointAsync(),
                    int kind => runner.CrashAsync(withinCheckpoint: kind == 2),
                });
                Assert.AreEqual(redis.Run("MGET s t"), runner.Run("MGET s t"), $"after step {step}");
                Assert.AreEqual(root, RootOf(runner), $"after step {step}");
            }
        }
    }

    private static string Draw(Random random)
    {
        (string key, string other) = random.Next(3) == 0 ? ("t", "s") : ("s", "t");
        int at = random.Next(random.Next(20) == 0 ? 6_000 : 1_300);
        int bit = (8 * at) + random.Next(8);
        string text = random.GetString("abc", random.Next(8) == 0 ? random.Next(600) : random.Next(4));
        return random.Next(40) switch
        {
            < 6 => $"APPEND {key} \"{text}\"",
            < 12 => $"SETRANGE {key} {at} \"{text}\"",
            < 22 => $"SETBIT {key} {bit} {random.Next(2)}",
            < 27 => $"BITFIELD {key} INCRBY i{random.Next(1, 65)} {bit} {at} SET u1 {bit + 3} 1 SET u5 {bit} 2 GET i64 {bit}",
            27 => $"BITFIELD {key} OVERFLOW FAIL SET u2 {2 * bit} 9",
            28 => $"DEL {key}",
            29 => $"SET {key} {new string('s', at + 1)} NX",
            30 => $"COPY {key} {other} REPLACE",
            31 => $"EXPIREAT {key} {4_000_000_000 + at}",
            32 => $"PERSIST {key}",
            33 => $"EXPIRETIME {key}",
            34 => $"GETSET {key} 7",
            35 => $"INCR {key}",
            _ => $"GET {key}",
        };
    }

    private static ulong RootOf(KeyspaceRunner runner) =>
        ((IReplica)runner.Keyspace).Partitions.RootOf(KeyAddress.PartitionOf("s"u8));

    private static KeyspaceRunner Open(RunnerSettings settings) =>
        new(settings, new SortedStore(), new StringsModule(), new KeysModule(), new StepsModule());
}
