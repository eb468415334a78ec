using Marekvs.Abstractions.Crdt;
using Marekvs.Cluster.Gossip.AntiEntropy;
using Marekvs.Cluster.Gossip.Wire;
using Marekvs.Simulation.Tests.Ownership;
using Marekvs.Testing;

namespace Marekvs.Simulation.Tests.Scenarios;

/// <summary>C misses moves beyond the journals' retention. Whenever its donors are lost, each job must be in one of its two places.</summary>
[TestClass]
public sealed class RepairOrderTests
{
    private const int Jobs = 40;
    private const string Push = "RPUSH todo:# job";
    private const string Move = "LMOVE todo:# doing:# LEFT RIGHT";

    /// <summary>The donors can be lost between any two steps, so every step is checked.</summary>
    [TestMethod]
    [DataRow(Push, Move)]
    [DataRow("SET todo:# job EX 1000", "RENAME todo:# doing:#")]
    [DataRow("HSET todo:# job 1", "RENAME todo:# doing:#")]
    [DataRow("INCR todo:#", "RENAME todo:# doing:#")]
    [DataRow("SADD todo:# job", "SMOVE todo:# doing:# job")]
    public void MovedJob_IsNeverInNeitherPlace(string create, string move)
    {
        using ScenarioCluster cluster = MissMoves(Jobs, create, move);
        cluster.Meet();
        Assert.AreEqual(0, MostLostUntilRepaired(cluster, Jobs));
        cluster.Agree();
        cluster.Check();
    }

    [TestMethod]
    [TestCategory(Tier.Integration)]
    public void MovedJobs_InMorePartitionsThanARoundTakes_AreNeverInNeitherList()
    {
        using ScenarioCluster cluster = MissMoves(500, Push, Move);
        cluster.Meet();
        Assert.AreEqual(0, MostLostUntilRepaired(cluster, 500));
    }

    [TestMethod]
    public void MovedJob_WithoutThePass_IsInNeitherPlaceForAMoment()
    {
        using ScenarioCluster cluster = MissMoves(Jobs, Push, Move, ExchangeFault.RemoveEarly);
        cluster.Meet();
        Assert.IsGreaterThan(0, MostLostUntilRepaired(cluster, Jobs));
    }

    [TestMethod]
    [DataRow(true)]
    [DataRow(false)]
    public void Donors_ThatAreLostHalfway_LeaveEveryJob_AlsoAfterARestart(bool duringAdditions)
    {
        using ScenarioCluster cluster = MissMoves(Jobs, Push, Move);
        cluster.Meet();
        StepUntil(cluster, () => duringAdditions ? Count(cluster.C, "doing", Jobs) > 0 : Count(cluster.C, "todo", Jobs) < Jobs);
        cluster.Cut(cluster.C);
        cluster.C.Crash(losesTail: true);
        cluster.Start(cluster.C);
        cluster.Wait(1000);
        Assert.AreEqual(0, Lost(cluster.C, Jobs));
        Assert.IsGreaterThan(0, Count(cluster.C, "todo", Jobs));

        cluster.Meet();
        Assert.AreEqual(0, MostLostUntilRepaired(cluster, Jobs));
    }

    [TestMethod]
    public void Flush_FollowsTheAdditionsBeforeIt()
    {
        using ScenarioCluster cluster = MissMoves(1, Push, "MOVE todo:# 1");
        cluster.Run(cluster.A, "FLUSHDB");
        cluster.Meet();
        StepUntil(cluster, () => Count(cluster.C, "todo", 1) == 0);
        Assert.AreEqual(1, ReplyText.Read(cluster.C.RunIn(1, "LLEN", "todo:0")).Number);
    }

    [TestMethod]
    public void Donor_ThatLearnsOfMovesDuringThePass_IsAskedForAdditionsAgain()
    {
        using ScenarioCluster cluster = MissMoves(Jobs, Push, "SET other:# v");
        cluster.Cut(cluster.A);
        RunForEach(cluster.A, Jobs, Move);
        cluster.Meet();
        cluster.Cut(cluster.A);

        // The last partition of C's pass with B waits until B has the moves.
        ushort last = Enumerable.Range(0, Jobs).Max(static i => MovingCluster.PartitionOf($"other:{i}"));
        cluster.Network.Holds = (_, to, message) => to == cluster.C.Number && IsRecordsOf(last, message);
        StepUntil(cluster, () => cluster.Network.HasHeld((byte)MessageKind.Records));
        cluster.Network.HealAll();
        cluster.Cut(cluster.A, cluster.C);
        StepUntil(cluster, () => Count(cluster.B, "todo", Jobs) == 0);
        cluster.Release();

        Assert.AreEqual(0, MostLostUntilRepaired(cluster, Jobs));
    }

    [TestMethod]
    public void Removals_Arrive_WhileTheDonorKeepsLearningOfWritesThatNoStreamBrings()
    {
        using ScenarioCluster cluster = MissMoves(Jobs, Push, Move);
        cluster.Meet();
        cluster.Cut(cluster.A, cluster.C);
        StepUntil(cluster, () =>
        {
            cluster.A.Run("SET", $"busy{cluster.Now % 1000}", "v");
            return Count(cluster.C, "todo", Jobs) == 0;
        });
        Assert.AreEqual(Jobs, Count(cluster.C, "doing", Jobs));
    }

    [TestMethod]
    [DataRow("SET todo:# old")]
    [DataRow("SET doing:# old")]
    public void NewAndOverwrittenValues_AreSentOnce(string create)
    {
        const int Keys = 100;
        const int ValueBytes = 2000;
        using var cluster = new ScenarioCluster(Delivery.Exchange, static options => options with { Nodes = 2 });
        RunForEach(cluster.B, Keys, create);
        cluster.Agree();
        cluster.Part();
        RunForEach(cluster.A, Keys, $"SET doing:# {new string('v', ValueBytes)} EX 1000");
        cluster.Meet();
        cluster.Network.Traffic.Clear();
        cluster.Agree();
        long bytes = cluster.Network.Traffic.Bytes(flow => flow.Kind == MessageKind.Records && flow.To == cluster.B.Number);
        Assert.IsInRange(Keys * ValueBytes, Keys * ValueBytes * 5 / 4, bytes);
    }

    private static ScenarioCluster MissMoves(int jobs, string create, string move, ExchangeFault fault = ExchangeFault.None)
    {
        var cluster = new ScenarioCluster(Delivery.Exchange, options => options with { ExchangeFault = fault });
        RunForEach(cluster.A, jobs, create);
        cluster.Agree();
        cluster.Cut(cluster.C);
        RunForEach(cluster.A, jobs, move);
        cluster.Wait(1000);
        return cluster;
    }

    private static void RunForEach(SimulatedNode node, int jobs, string command)
    {
        for (int i = 0; i < jobs; i++)
        {
            Assert.IsFalse(ReplyText.Read(node.Run(command.Replace("#", $"{i}", StringComparison.Ordinal).Split(' '))).IsError, command);
        }
    }

    private static int MostLostUntilRepaired(ScenarioCluster cluster, int jobs)
    {
        int most = 0;
        StepUntil(cluster, () =>
        {
            (long todo, long doing) = (Count(cluster.C, "todo", jobs), Count(cluster.C, "doing", jobs));
            most = todo == jobs || doing == jobs ? most : Math.Max(most, Lost(cluster.C, jobs));
            return todo == 0 && doing == jobs;
        });
        return most;
    }

    private static void StepUntil(ScenarioCluster cluster, Func<bool> holds)
    {
        for (long until = cluster.Now + 20_000; !holds(); cluster.Wait(SimulatedCluster.StepMilliseconds))
        {
            Assert.IsLessThan(until, cluster.Now, "repair makes progress");
        }
    }

    private static int Lost(SimulatedNode node, int jobs) =>
        Enumerable.Range(0, jobs).Count(i => ReplyText.Read(node.Run("EXISTS", $"todo:{i}", $"doing:{i}")).Number == 0);

    private static long Count(SimulatedNode node, string prefix, int jobs) =>
        ReplyText.Read(node.Run(["EXISTS", .. Enumerable.Range(0, jobs).Select(i => $"{prefix}:{i}")])).Number;

    private static bool IsRecordsOf(ushort partition, byte[] message)
    {
        var reader = new RecordReader(message);
        return (MessageKind)reader.ReadByte() == MessageKind.Records && RecordsMessage.Read(ref reader, message, out _).Partition == partition;
    }
}
