using Marekvs.Abstractions.Cluster;
using Marekvs.Cluster.Gossip.AntiEntropy;
using Marekvs.Cluster.Gossip.Transport;
using Marekvs.Cluster.Gossip.Wire;
using Marekvs.Testing;

namespace Marekvs.Simulation.Tests.Ownership;

[TestClass]
[TestCategory(Tier.Integration)]
public sealed class JoinProgressTests
{
    [TestMethod]
    [DataRow(Keeping.All, false)]
    [DataRow(Keeping.Part, true)]
    public void Progress_OfTwoEmptyNodes_OnlyRises_StaysBelow100_AndNamesWhatIsAwaited(Keeping keeps, bool loads)
    {
        var replication = new ReplicationOptions
        {
            BulkBytesPerSecond = 20_000,
            ChunkBytes = 2000,
            LoadBytesMax = 10_000,
            LoadLagBytes = loads ? 1 << 20 : 0,
        };
        using var cluster = new MovingCluster(MovingOptions.Hasty() with { RetainBytes = 0, Replication = replication }, replicas: 3);
        SimulatedNode[] members = cluster.Form(2, keepAll: keeps == Keeping.All);
        cluster.Keys("k").Take(100).ToList().ForEach(key => cluster.Run(members[0], "SET", key, new string('v', 1000)));
        cluster.Settle();
        cluster.OutrunJournal(members[0]);
        cluster.Network.Holds = (from, _, message) => from <= members.Length && (MessageKind)message[0] == MessageKind.Records;
        SimulatedNode joiner = cluster.Add(keeps);
        cluster.Add(keeps);
        (JoinProgress progress, List<int> percents) = Watch(cluster, joiner);
        Assert.AreEqual("0 % done, waiting for the list of members", progress.ToString());

        cluster.Run(900);
        Assert.IsLessThan(20, progress.Percent, "no data has arrived");
        Assert.MatchesRegex(loads ? "waiting for the bulk load" : @"waiting for (the writes of node|\d+ of its \d+ partitions)", progress.ToString());
        cluster.Network.Release(cluster.Now);
        cluster.Await(() => cluster.Active.Contains(joiner));

        CollectionAssert.AreEqual(percents.Order().ToArray(), percents);
        Assert.Contains(percent => percent is > 20 and < 80, percents);
        Assert.AreEqual(99, percents[^1]);
    }

    [TestMethod]
    public void Progress_OfARestartedNode_FollowsTheStreams()
    {
        var replication = new ReplicationOptions { WindowBytes = 4000, BatchBytes = 2000, CompareMilliseconds = 8000 };
        using var cluster = new MovingCluster(MovingOptions.Hasty() with { Replication = replication }, replicas: 2);
        SimulatedNode[] nodes = cluster.Form(2, keepAll: true);
        cluster.Settle();
        cluster.Kill(nodes[1]);
        cluster.Run(1500);
        cluster.Keys("k").Take(100).ToList().ForEach(key => cluster.Run(nodes[0], "SET", key, new string('v', 1000)));
        cluster.Start(nodes[1]);
        (JoinProgress progress, _) = Watch(cluster, nodes[1]);

        cluster.Await(() => nodes[1].Keyspace.Statistics.Keys >= 50);

        Assert.MatchesRegex("^[345][0-9] % done, waiting for the writes of node 1$", progress.ToString());
    }

    private static (JoinProgress Progress, List<int> Percents) Watch(MovingCluster cluster, SimulatedNode node)
    {
        var progress = new JoinProgress(node.Replica, node.Keeper, node.Replicator, cluster.Of(node).CatchUp);
        List<int> percents = [];
        cluster.Stepped = () =>
        {
            progress.Update(node.View);
            percents.Add(progress.Percent);
        };
        return (progress, percents);
    }
}
