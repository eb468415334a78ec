using Marekvs.Abstractions.Crdt;
using Marekvs.Cluster.Gossip.Ownership;
using Marekvs.Cluster.Gossip.Wire;
using Marekvs.Simulation.Tests.Reads;

namespace Marekvs.Simulation.Tests.Ownership;

/// <summary>Nodes that are new or were away, and what is believed of them.</summary>
[TestClass]
public sealed class JoinTests
{
    [TestMethod]
    public void Node_ThatMissedMoreThanJournalsKeep_HasItWhenItServes() => ComeBack(OwnershipFault.None);

    [TestMethod]
    public void JoinByJournal_Planted_IsFound() =>
        Assert.Throws<AssertFailedException>(() => ComeBack(OwnershipFault.JoinByJournal));

    [TestMethod]
    public void Node_ThatIsEmpty_IsAskedForNothing() => ComeBackEmpty(OwnershipFault.None);

    [TestMethod]
    public void ClaimAll_Planted_IsFound() =>
        Assert.Throws<AssertFailedException>(() => ComeBackEmpty(OwnershipFault.ClaimAll));

    [TestMethod]
    public void Owner_ThatWasCutOff_IsNotAskedWhileItIsBehind() => AskAfterACut(OwnershipFault.None);

    [TestMethod]
    public void AskAnyHolder_Planted_IsFound() =>
        Assert.Throws<AssertFailedException>(() => AskAfterACut(OwnershipFault.AskAnyHolder));

    [TestMethod]
    public void Newcomer_TakesOverFromAllHolders() => JoinBetweenTwoSides(OwnershipFault.None);

    [TestMethod]
    public void TrustOneDonor_Planted_IsFound() =>
        Assert.Throws<AssertFailedException>(() => JoinBetweenTwoSides(OwnershipFault.TrustOneDonor));

    [TestMethod]
    public void Crash_AfterWhichOnePeerIsFartherThanTheOthers_HoldsNothingBackForGood() => CrashUnevenly(OwnershipFault.None);

    [TestMethod]
    public void NeverLevel_Planted_IsFound() =>
        Assert.Throws<AssertFailedException>(() => CrashUnevenly(OwnershipFault.NeverLevel));

    [TestMethod]
    public void Nodes_ThatAllStartAtOnce_WaitForWhatEachOtherHas() => ComeBack(OwnershipFault.None, allRestart: true);

    [TestMethod]
    public void Nodes_ThatAllStopAtOnce_DoNotWaitToHandOverToEachOther()
    {
        using var cluster = new MovingCluster(MovingOptions.Hasty(), replicas: 2);
        SimulatedNode[] nodes = cluster.Form(3);
        string key = cluster.KeyOf(nodes[0], nodes[2]);
        cluster.Run(nodes[0], "SET", key, "1");
        cluster.Kill(nodes[2], backAfter: 8000);
        cluster.Leave(nodes[0], backAfter: 1000);
        cluster.Leave(nodes[1], backAfter: 1000);

        Assert.IsFalse(nodes[0].Keeper.MayStop);
        cluster.Run(3000);
        Assert.IsTrue(nodes[..2].All(node => node.Keeper is { MayStop: true, IsDispensable: false }));
        Assert.IsTrue(cluster.RunUntil(() => nodes[..2].All(node => cluster.Of(node).Departure.Look()), 1000), "nor for anything else");
        Array.ForEach(nodes[..2], node => cluster.Stop(node, backAfter: 1000));
        cluster.Settle();
        Assert.AreEqual(2, cluster.Run(nodes[1], "INCR", key).Number);
    }

    /// <summary>What a newcomer hears before it knows what it owns lies beyond its vectors, so the owners have to compare it.
    /// </summary>
    [TestMethod]
    public void Newcomer_WhileAllPartitionsAreWrittenWithoutPause_KeepsOnlyWhatItOwns()
    {
        using var cluster = new MovingCluster(MovingOptions.Hasty() with { RetainBytes = 0 }, replicas: 2);
        SimulatedNode writer = cluster.Form(2)[0];
        string[] keys = [.. cluster.Keys("key").Take(200).DistinctBy(MovingCluster.PartitionOf)];
        SteppedClient[] clients = [.. keys.Select(key => new SteppedClient(writer).SendWords(["SET", key, "0"]))];
        cluster.OutrunJournal(writer);
        cluster.Stepped = () =>
        {
            foreach ((SteppedClient client, string key) in clients.Zip(keys).Where(one => cluster.Now % 50 == 0 && one.First.GoOn()))
            {
                client.SendWords(["SET", key, $"{cluster.Now}"]);
            }
        };
        cluster.Run(1000);

        SimulatedNode newcomer = cluster.Add();
        for (long until = cluster.Now + 1000; cluster.Now < until; cluster.Step())
        {
            newcomer.Keeper.IsSettled = false;
        }

        cluster.Await(() => !cluster.IsOnTheMove);

        Assert.IsTrue(cluster.RunUntil(() => newcomer.Keeper.Holding.Kept.Equals(newcomer.Keeper.Wanted), 15_000), newcomer.Keeper.LeftOver);
    }

    [TestMethod]
    public void Newcomer_WhereALongJournalIsStillWhole_GetsTheDataAndNotItsHistory()
    {
        const int ValueBytes = 1000;
        const int Writes = 500;
        using var cluster = new MovingCluster(MovingOptions.Hasty() with { SegmentBytes = 2 * Writes * ValueBytes }, replicas: 2);
        SimulatedNode writer = cluster.Form(1)[0];
        string key = cluster.Keys("key").First();
        for (int i = 1; i <= Writes; i++)
        {
            cluster.Run(writer, "SET", key, $"{i,ValueBytes}");
        }

        long streamed = 0;
        cluster.Network.Holds = (_, _, message) =>
        {
            streamed += message[0] == (byte)MessageKind.Batch ? message.Length : 0;
            return false;
        };
        SimulatedNode newcomer = cluster.Add();
        cluster.Settle();

        Assert.AreEqual($"{Writes,ValueBytes}", cluster.Run(newcomer, "GET", key).Text);
        Assert.IsLessThan(Writes * ValueBytes / 10, streamed);
    }

    /// <summary>The clock starts at the newest stamp in any vector, so the node seems to lack its own writes up to there. No other
    /// holder can tell it otherwise.</summary>
    [TestMethod]
    public void Restart_OfTheLastHolderOfWhatItTookOver_LeavesNoHoleForGood()
    {
        using var cluster = new MovingCluster(MovingOptions.Hasty() with { RetainBytes = 0 }, replicas: 2) { StepMilliseconds = 50 };
        SimulatedNode[] nodes = cluster.Form(3);
        string key = cluster.KeyOf(nodes[1], nodes[2]);
        cluster.Run(nodes[0], "INCR", key);
        cluster.Settle();
        Origin lost = nodes[2].Keyspace.Origin;
        cluster.Kill(nodes[2]);
        cluster.Settle();
        cluster.Kill(nodes[1], backAfter: 2000);
        cluster.Of(nodes[1]).Wipe();
        cluster.OutrunJournal(nodes[0]);
        VersionVector aheadOfClock = nodes[0].Replica.Applied;
        aheadOfClock.Raise(lost, nodes[0].Replica.LatestAcceptable);
        nodes[0].Replica.Partitions.Adopt([MovingCluster.PartitionOf(key)], aheadOfClock);
        cluster.Stop(nodes[0], backAfter: 100);
        cluster.Await(() => !cluster.IsOnTheMove);

        Assert.IsTrue(cluster.RunUntil(() => cluster.Active.All(node => node.Keeper.Holding.Whole.Equals(node.Keeper.Holding.Held)), 30_000));
        Assert.AreEqual(2, cluster.Run(nodes[0], "INCR", key).Number);
    }

    [TestMethod]
    public void Node_WhoseFirstStartBrokeOff_HoldsNothing()
    {
        using var cluster = new MovingCluster(MovingOptions.Hasty(), replicas: 2);
        SimulatedNode node = cluster.Add();
        node.Crash(losesTail: true);
        cluster.Start(node);

        Assert.AreEqual(0, node.Keeper.Holding.Held.Count);
    }

    [TestMethod]
    public void Owners_ThatStopBeforeTheyHaveHandedOver_AreWaitedFor() => StopInHaste(OwnershipFault.None);

    [TestMethod]
    public void LeaveEarly_Planted_IsFound() => Assert.Throws<AssertFailedException>(() => StopInHaste(OwnershipFault.LeaveEarly));

    [TestMethod]
    [DataRow(3000, false)]
    [DataRow(9000, true)]
    public void Node_ThatIsAway_IsStoodInFor_OnlyAfterAWhile(int absence, bool isStoodInFor)
    {
        SimulationOptions options = MovingOptions.Hasty();
        using var cluster = new MovingCluster(options with { Ownership = options.Ownership with { StandInMilliseconds = 5000 } }, replicas: 2);
        SimulatedNode[] nodes = cluster.Form(3);
        cluster.Settle();
        long before = nodes[1].Keeper.TakenOver;
        cluster.Kill(nodes[0], absence);
        cluster.Settle();

        Assert.AreEqual(isStoodInFor, nodes[1].Keeper.TakenOver > before);
    }

    [TestMethod]
    public void Newcomer_WhoseDonorsAnswerLaterThanItWaits_Joins()
    {
        using var cluster = new MovingCluster(MovingOptions.Hasty(), replicas: 2) { StepMilliseconds = 50, Patience = 200_000 };
        SimulatedNode[] nodes = cluster.Form(2);
        cluster.Keys("key").Take(20).ToList().ForEach(key => cluster.Run(nodes[0], "SET", key, "v"));
        Array.ForEach(nodes, node => cluster.Network.Slow(node.Number, 5500));
        SimulatedNode newcomer = cluster.Add();

        cluster.Await(() => newcomer.Keeper.Wanted.Equals(newcomer.Keeper.Holding.Held), () => newcomer.Keeper.Missing);
    }

    private static void StopInHaste(OwnershipFault fault)
    {
        using var cluster = new MovingCluster(MovingOptions.Hasty(fault), replicas: 2);
        SimulatedNode[] nodes = cluster.Form(3);
        string key = cluster.KeyOf(nodes[0], nodes[1]);
        cluster.Settle();
        cluster.Run(nodes[0], "SET", key, "v");
        cluster.Settle();
        Array.ForEach(nodes[..2], node => cluster.Leave(node));
        cluster.Run(100);
        Array.ForEach(nodes[..2], node => cluster.Stop(node, backAfter: 10_000));
        cluster.Run(5000);

        Assert.StartsWith("-CLUSTERDOWN", cluster.Run(nodes[2], "GET", key).Text);
    }

    private static void CrashUnevenly(OwnershipFault fault)
    {
        using var cluster = new MovingCluster(MovingOptions.Hasty(fault), replicas: 2) { Patience = 20_000 };
        SimulatedNode[] nodes = cluster.Form(4);
        cluster.Settle();
        cluster.Network.Holds = (from, to, _) => from == 1 && to != 2;
        cluster.Run(300);
        cluster.Kill(nodes[0], backAfter: 100);
        cluster.Network.Holds = static (_, _, _) => false;
        cluster.Settle();

        Assert.IsTrue(cluster.BecomesStable());
    }

    private static void ComeBack(OwnershipFault fault, bool allRestart = false)
    {
        using var cluster = new MovingCluster(MovingOptions.Hasty(fault) with { RetainBytes = 0 }, replicas: 2);
        SimulatedNode[] nodes = cluster.Form(3);
        string key = cluster.KeyOf(nodes[0], nodes[1]);
        cluster.Run(nodes[1], "SET", key, "old");
        cluster.Settle();
        cluster.Kill(nodes[0]);
        cluster.Run(nodes[1], "SET", key, "new");
        cluster.OutrunJournal(nodes[1]);
        Array.ForEach(allRestart ? nodes[1..] : [], node => cluster.Kill(node, backAfter: 0));
        cluster.Start(nodes[0]);
        cluster.Await(() => cluster.Active.Contains(nodes[0]));

        Assert.AreEqual("new", cluster.Run(nodes[0], "GET", key).Text);
    }

    private static void ComeBackEmpty(OwnershipFault fault)
    {
        using var cluster = new MovingCluster(MovingOptions.Hasty(fault) with { RetainBytes = 0 }, replicas: 2);
        SimulatedNode[] nodes = cluster.Form(3);
        (SimulatedNode wiped, SimulatedNode owner, SimulatedNode reader) = (nodes[0], nodes[1], nodes[2]);
        string key = cluster.KeyOf(wiped, owner);
        cluster.Run(wiped, "SET", key, "v");
        cluster.Settle();
        Array.ForEach([wiped, reader], node => cluster.Network.Cut(node.Number, owner.Number));
        cluster.Kill(wiped, backAfter: 10);
        cluster.Of(wiped).Wipe();
        cluster.Of(wiped).SettlesAfter = 5000;
        cluster.Run(2000);

        Assert.StartsWith("-CLUSTERDOWN", cluster.Run(reader, "GET", key).Text);
    }

    private static void AskAfterACut(OwnershipFault fault)
    {
        using var cluster = new MovingCluster(MovingOptions.Hasty(fault), replicas: 2) { DownAfter = 10_000 };
        SimulatedNode[] nodes = cluster.Form(3);
        string key = cluster.KeyOf(nodes[0], nodes[1]);
        cluster.Settle();
        cluster.Run(100);
        cluster.CutOff(nodes[0]);
        cluster.Run(nodes[1], "SET", key, "v");
        cluster.Run(3000);
        cluster.Network.Holds = (from, to, _) => (from, to) == (2, 1);
        cluster.Heal();
        cluster.Run(1000);

        Assert.AreEqual("v", cluster.Run(nodes[2], "GET", key).Text);
    }

    private static void JoinBetweenTwoSides(OwnershipFault fault)
    {
        using var cluster = new MovingCluster(MovingOptions.Hasty(fault) with { RetainBytes = 0 }, replicas: 2);
        SimulatedNode[] nodes = cluster.Form(2);
        string[] keys = [.. cluster.Keys("key").Take(20)];
        cluster.CutOff(nodes[0]);
        Array.ForEach(keys, key => cluster.Run(nodes[1], "SET", key, "v"));
        cluster.Run(2000);
        cluster.OutrunJournal(nodes[1]);
        SimulatedNode newcomer = cluster.Add();
        cluster.Of(newcomer).SettlesAfter = 1000;

        foreach (string key in keys.Where(key => Placements.Of([1, 2, 3], 2).Owns(MovingCluster.PartitionOf(key), 3)))
        {
            cluster.Await(() => MovingCluster.Holds(newcomer, key));
            Assert.AreEqual("v", cluster.Run(newcomer, "GET", key).Text);
        }
    }
}
