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
    [DataRow(25, "GET k", 2, DisplayName = "the writes have ended")]
    [DataRow(50, "SET k v", 1, DisplayName = "a start would have much to replay")]
    [DataRow(25, "MSETEX 2 a v b v EX 20", 30, DisplayName = "keys expire without one")]
    public async Task Checkpoint_BesideACommandEachSecond_ComesAfter(int largeWrites, string command, int expectedSeconds)
    {
        await using var runner = new KeyspaceRunner(
            new RunnerSettings(Shards: 1, PacksEagerly: true, CheckpointIntervalUnderLoad: TimeSpan.FromSeconds(30)),
            new SortedStore(), new StringsModule());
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
}
