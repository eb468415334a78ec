using Marekvs.Testing;

namespace Marekvs.Storage.Engine.Tests;

[TestClass]
public sealed class BackgroundRoundsTests
{
    /// <summary>As on a full disk: each attempt names another file, and between attempts the step has nothing to do.</summary>
    [TestMethod]
    [DataRow(2, 1)]
    [DataRow(200, 5)]
    public async Task RecurringFailure_IsLoggedAgain_OnlyAfterALongPause(int failsEvery, int logged)
    {
        var logger = new RecordingLogger();
        int round = 0;
        var rounds = new BackgroundRounds(
            logger, () => round % failsEvery == 0 ? throw new IOException($"no space for {round}.sst") : Task.CompletedTask);

        for (; round < 1000; round++)
        {
            await rounds.RunAsync();
        }

        Assert.HasCount(logged, logger.Text.Split('\n'));
    }
}
