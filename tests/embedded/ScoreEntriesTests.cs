using System.Buffers.Text;
using Example.Module;
using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Modules;
using Marekvs.Abstractions.Records;
using Marekvs.Testing;

namespace Marekvs.Embedded.Tests;

/// <summary>The guide's example of a merge function that does not revive deleted content.</summary>
[TestClass]
public sealed class ScoreEntriesTests
{
    [TestMethod]
    public void Submit_ConcurrentWithADelete_RevivesNothing()
    {
        using SimulatedCluster cluster = StartWith(score: "90");
        cluster.Isolate(cluster.A);
        cluster.A.Run("DEL", "board");
        cluster.B.Run("SUBMIT", "board", "ada", "40");

        Assert.AreEqual(0, cluster.ReadEverywhere("EXISTS", "board").Number);
    }

    [TestMethod]
    public void FirstSubmit_MergedWithAScoreThatIsThenDeleted_KeepsItsOwnScore()
    {
        using var cluster = new SimulatedCluster(() => new EntriesModule());
        cluster.Isolate(cluster.B);
        cluster.A.Run("SUBMIT", "board", "ada", "90");
        cluster.B.Run("SUBMIT", "board", "ada", "40");
        cluster.Wait(TimeSpan.FromSeconds(1));
        cluster.Heal();
        cluster.Isolate(cluster.A);
        cluster.Wait(TimeSpan.FromSeconds(2));
        Assert.AreEqual(90, cluster.C.Run("BEST", "board", "ada").Number);
        Assert.AreEqual(90, cluster.B.Run("BEST", "board", "ada").Number);
        cluster.A.Run("DEL", "board");

        Assert.AreEqual(40, cluster.ReadEverywhere("BEST", "board", "ada").Number);
    }

    [TestMethod]
    public void Submits_WithoutADelete_KeepTheHighestScore()
    {
        using SimulatedCluster cluster = StartWith(score: "10");
        cluster.Isolate(cluster.A);
        cluster.A.Run("SUBMIT", "board", "ada", "90");
        cluster.Wait(TimeSpan.FromSeconds(1));
        cluster.B.Run("SUBMIT", "board", "ada", "40");

        Assert.AreEqual(90, cluster.ReadEverywhere("BEST", "board", "ada").Number);
    }

    private static SimulatedCluster StartWith(string score)
    {
        var cluster = new SimulatedCluster(() => new EntriesModule());
        cluster.A.Run("SUBMIT", "board", "ada", score);
        cluster.Converge();
        return cluster;
    }

    private sealed class EntriesModule : IModule
    {
        private static readonly KeyType Board =
            new("scores", order: 200, isSingle: false, _ => "scoretable", ScoresModule.Score);

        public string Name => "entries";

        public void Register(IModuleRegistry registry)
        {
            registry.AddKeyType(Board);
            registry.AddCommands(
                new("SUBMIT", 4, CommandFlags.Write, KeySpec.One, Submit),
                new("BEST", 3, CommandFlags.ReadOnly, KeySpec.One, Best));
        }

        private static Reply Submit(in CommandCall call)
        {
            Assert.IsTrue(Utf8Parser.TryParse(call.Args[3], out long score, out _));
            ScoreEntries.Submit(call.Open(call.Args[1]), call.Args[2], score);
            return Reply.Ok;
        }

        private static Reply Best(in CommandCall call) =>
            ScoreEntries.Best(call.Open(call.Args[1]), call.Args[2]) is long best ? Reply.Integer(best) : Reply.Nil;
    }
}
