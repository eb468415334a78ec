using Marekvs.Modules.Keys;
using Marekvs.Modules.Strings;
using Marekvs.Testing;

namespace Marekvs.Storage.Engine.Tests;

/// <summary>Under load a checkpoint waits beyond its time, for as long as that costs nothing.</summary>
[TestClass]
public sealed class CheckpointPaceTests
{
    private static readonly string Large = new('x', 100_000);

    [TestMethod]
    [DataRow(1, "SET k v", 1, DisplayName = "little is written")]
    [DataRow(25, "SET k v", 30, DisplayName = "much is written")]
    [DataRow(25, "GET k", 4, DisplayName = "the writes have ended")]
    [DataRow(50, "SET k v", 1, DisplayName = "a start would have much to replay")]
    [DataRow(25, "MSETEX 2 a v b v EX 20", 30, DisplayName = "keys expire without one")]
    public async Task Checkpoint_BesideACommandEachSecond_ComesAfter(int largeWrites, string command, int expectedSeconds)
    {
        await using KeyspaceRunner runner = Start();
        long before = runner.Keyspace.Statistics.Checkpoints;
        for (int i = 0; i < largeWrites; i++)
        {
            runner.Run($"SET large {Large}");
        }

        int seconds = 0;
        for (; seconds < 60 && runner.Keyspace.Statistics.Checkpoints == before; seconds++)
        {
            runner.Run(command);
            runner.Advance(1000);
            await runner.Keyspace.TickAsync();
        }

        Assert.AreEqual(expectedSeconds, seconds);
    }

    [TestMethod]
    [DataRow(200)]
    [DataRow(2000)]
    public async Task Checkpoint_PausesInALoadOfNewKeys_DoesNotStart(int pauseMilliseconds)
    {
        await using KeyspaceRunner runner = Start();
        long before = runner.Keyspace.Statistics.Checkpoints;
        string value = new('x', 1200);

        for (int burst = 0; burst < 6; burst++)
        {
            for (int i = 0; i < (burst == 0 ? 2000 : 100); i++)
            {
                runner.Run($"SET key:{burst}:{i} {value}");
            }

            for (int paused = 0; paused < pauseMilliseconds; paused += 100)
            {
                runner.Advance(100);
                await runner.Keyspace.TickAsync();
            }
        }

        Assert.AreEqual(before, runner.Keyspace.Statistics.Checkpoints);
    }

    [TestMethod]
    public async Task Checkpoint_AfterALongIdleTime_StillWaitsUnderLoad()
    {
        await using KeyspaceRunner runner = Start();
        runner.Advance(60_000);
        await runner.Keyspace.TickAsync();
        long before = runner.Keyspace.Statistics.Checkpoints;

        for (int i = 0; i < 25; i++)
        {
            runner.Run($"SET large {Large}");
        }

        runner.Advance(100);
        await runner.Keyspace.TickAsync();

        Assert.AreEqual(before, runner.Keyspace.Statistics.Checkpoints);
    }

    [TestMethod]
    [DataRow(0, 1)]
    [DataRow(20, 0)]
    public async Task Checkpoint_ForManyDeletedKeys_StartsOnlyIfFewOthersHaveChanged(int newThousands, int expected)
    {
        const int DeletedThousands = 51;
        static IEnumerable<string> names(string prefix, int thousand) => Enumerable.Range(1000 * thousand, 1000).Select(i => $"{prefix}{i}");
        await using var runner = new KeyspaceRunner(
            new RunnerSettings(Shards: 1, SegmentBytes: 16 << 20), new SortedStore(), new StringsModule(), new KeysModule());
        void set(string prefix, int thousands) =>
            Enumerable.Range(0, thousands).ToList().ForEach(thousand => runner.Run($"MSET {string.Join(" v ", names(prefix, thousand))} v"));
        set("old", DeletedThousands);
        await runner.Keyspace.CheckpointAsync();
        long before = runner.Keyspace.Statistics.Checkpoints;

        set("new", newThousands);
        for (int thousand = 0; thousand < DeletedThousands; thousand++)
        {
            runner.Run($"DEL {string.Join(' ', names("old", thousand))}");
        }

        await runner.Keyspace.TickAsync();

        Assert.AreEqual(before + expected, runner.Keyspace.Statistics.Checkpoints);
    }

    private static KeyspaceRunner Start() => new(
        new RunnerSettings(Shards: 1, PacksEagerly: true, CheckpointIntervalUnderLoad: TimeSpan.FromSeconds(30)),
        new SortedStore(), new StringsModule());
}
