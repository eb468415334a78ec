using Marekvs.Embedded;
using Marekvs.Testing;
using StackExchange.Redis;

[assembly: Parallelize]

namespace Example.Module.Tests;

[TestClass]
public sealed class ScoreTests
{
    [TestMethod]
    public void Merge_IsAJoin() => MergeLaws.Check(ScoresModule.Score, random => ScoresModule.Encode(random.Next(-5, 5)));

    [TestMethod]
    public void HigherScore_SurvivesANetworkPartition()
    {
        using var cluster = new SimulatedCluster(() => new ScoresModule());
        cluster.Isolate(cluster.A);
        cluster.A.Run("SCORE.SUBMIT", "board", "ada", "90");
        cluster.B.Run("SCORE.SUBMIT", "board", "ada", "40");

        Assert.AreEqual(90, cluster.ReadEverywhere("SCORE.BEST", "board", "ada").Number);
    }

    [TestMethod]
    [DataRow(1)]
    [DataRow(2)]
    public void RandomCommands_Converge(int seed)
    {
        using var cluster = new SimulatedCluster(() => new ScoresModule(), seed);
        cluster.Explore(300, random => random.Next(10) == 0
            ? ["DEL", "board"]
            : ["SCORE.SUBMIT", "board", $"player{random.Next(3)}", $"{random.Next(100)}"]);
    }

    [TestMethod]
    public async Task Board_Renamed_KeepsItsScores()
    {
        await using MarekvsServer node = await MarekvsServer.StartAsync(new MarekvsOptions().AddModule<ScoresModule>("scores"));
        await using ConnectionMultiplexer client = await ConnectionMultiplexer.ConnectAsync(node.ConnectionString);
        IDatabase database = client.GetDatabase();

        await database.ExecuteAsync("SCORE.SUBMIT", "today", "ada", 90);
        await database.ExecuteAsync("SCORE.SUBMIT", "today", "ada", 40);
        await database.KeyRenameAsync("today", "yesterday");

        Assert.AreEqual(90, (long)await database.ExecuteAsync("SCORE.BEST", "yesterday", "ada"));
    }
}
