using System.Globalization;
using Marekvs.Abstractions.Cluster;
using Marekvs.Simulation.Tests.Ownership;
using Marekvs.Testing;

namespace Marekvs.Simulation.Tests.Coordination;

/// <summary>Which nodes a read-modify-write call waits for.</summary>
[TestClass]
[TestCategory(Tier.Integration)]
public sealed class CoordinationCostTests
{
    private const string Limiter = "local n = redis.call('INCR', KEYS[1]) if n == 1 then redis.call('EXPIRE', KEYS[1], 60) end return n";

    /// <summary>A request leaves with the node's next tick.</summary>
    private const int OneRoundTrip = TimedCluster.LocalRoundTrip + 10;

    [TestMethod]
    [DataRow(false, DisplayName = "connected")]
    [DataRow(true, DisplayName = "while the other region hangs")]
    public void Calls_TakeOneRoundTripInTheirRegion(bool isOtherLost)
    {
        using var timed = new TimedCluster(Keeping.All, ("a", 3), ("b", 3));
        var client = new RoutedClient(timed.Cluster.Nodes[3]);
        timed.Time(client, $"INCR {timed.Cluster.Keys("global").First()}");
        timed.Cluster.Nodes.FindAll(node => isOtherLost && node.Region == "a").ForEach(timed.Cluster.Hang);
        foreach (string key in timed.Cluster.Keys("k").Take(24))
        {
            foreach (string[] call in CallsOn(key))
            {
                bool isLocal = timed.CoordinatorOf(key, client.Node) == client.Node;
                Assert.AreEqual(isLocal ? 0 : OneRoundTrip, timed.Time(client, call), call[0]);
                Assert.IsTrue(isOtherLost || timed.Requests == (isLocal ? 0 : 1), call[0]);
            }
        }
    }

    [TestMethod]
    public void PipelineOfIncrements_InANamedRegion_SoonTakesOneLocalRoundTrip()
    {
        using var timed = new TimedCluster(Keeping.All, ("a", 3), ("b", 3));
        string[] increments = [.. timed.Cluster.Keys("k").Take(100).Select(key => $"INCR {key}")];
        Assert.IsLessThan(20 * OneRoundTrip, timed.Time(new RoutedClient(timed.Cluster.Nodes[3]), increments));
        Assert.AreEqual(0, timed.CrossRegionRequests);
        foreach (SimulatedNode node in timed.Cluster.Nodes[3..])
        {
            var client = new RoutedClient(node);
            Assert.IsLessThan(2 * OneRoundTrip, timed.Time(client, increments));
            Assert.AreEqual(node.Number - 2, client.Replies.Select(reply => reply.Number).Distinct().Single());
        }
    }

    [TestMethod]
    public void PipelineOfIncrements_WithoutARegionName_TakesOneLocalRoundTripPerChangeOfCoordinator()
    {
        using var timed = new TimedCluster(Keeping.All, ("a", 3), ("", 3));
        var client = new RoutedClient(timed.Cluster.Nodes[3]);
        string[] keys = [.. timed.Cluster.Keys("k").Take(100)];
        SimulatedNode[] nodes = [.. keys.Select(key => timed.CoordinatorOf(key, client.Node))];
        int runs = nodes.Where((node, i) => node != client.Node && (i == 0 || node != nodes[i - 1])).Count();
        Assert.IsLessThanOrEqualTo(runs * OneRoundTrip, timed.Time(client, keys.Select(key => $"INCR {key}")));
        Assert.AreEqual((runs, 0), (timed.Requests, timed.CrossRegionRequests));
    }

    [TestMethod]
    public void GlobalCoordinator_IsADecisionOfOneRegion()
    {
        using var timed = new TimedCluster(Keeping.All, ("a", 3), ("b", 3));
        string[] keys = [.. timed.Cluster.Keys("k").Take(30)];
        timed.Time(new RoutedClient(timed.Cluster.Nodes[3]), $"MSETNX {string.Join(" 1 ", keys)} 1");
        Assert.AreEqual(0, timed.CrossRegionRequests);
        foreach (SimulatedNode node in timed.Cluster.Nodes)
        {
            timed.Time(new RoutedClient(node), keys.DistinctBy(key => timed.CoordinatorOf(key, node)).Select(key => $"INCR {key}"));
            Assert.AreEqual(node.Region == "b", timed.Requests <= 1);
        }
    }

    [TestMethod]
    [DataRow("MSETNX {0} 1 {1} 1", 0)]
    [DataRow("MSETNX {0} 1 {1} 1", 1)]
    [DataRow("EVAL \"return redis.call('INCR', ARGV[1]) -- keeps it\" 1 {0} {1}", 2)]
    public void GlobalCoordinator_LastsWhileItIsNeeded_ThenEnds_AndCanStartAgain(string format, int node)
    {
        using var timed = new TimedCluster(Keeping.All, ("", 3));
        var client = new RoutedClient(timed.Cluster.Nodes[node]);
        string[] keys = [.. timed.Cluster.Keys("k").DistinctBy(key => timed.CoordinatorOf(key, client.Node)).Take(3)];
        string spanning = string.Format(CultureInfo.InvariantCulture, format, keys[0], keys[1]);
        for (int round = 0; round < 2; round++)
        {
            for (int i = 0; i < 2; i++)
            {
                timed.Time(client, spanning);
                timed.Cluster.Run(TimedCluster.IdleTime * 3 / 4);
                timed.Time(client, $"INCR {keys[2]}", "EVAL \"return 1\" 0");
                Assert.IsTrue(timed.Cluster.Nodes.TrueForAll(one => one.Routing.IsGlobal));
            }

            timed.Cluster.Run(TimedCluster.IdleTime / 2);
            Assert.IsFalse(timed.Cluster.Nodes.Exists(one => one.Routing.IsGlobal));
            timed.Time(client, keys.Select(key => $"INCR {key}"));
            Assert.AreEqual(2, timed.Receivers.Count());
        }
    }

    [TestMethod]
    [DataRow(Keeping.All, 2)]
    [DataRow(Keeping.Part, 4)]
    public void GlobalLock_IsGrantedOnce_ReadBack_AndOutlivesItsHomeRegion(Keeping keeps, int nodes)
    {
        using var timed = new TimedCluster(keeps, ("a", nodes), ("b", nodes));
        string key = timed.Cluster.Keys("global").First();
        List<RoutedClient> clients = timed.Cluster.Nodes.ConvertAll(node => new RoutedClient(node).Send($"SET {key} {node} NX", $"GET {key}"));
        timed.Cluster.Await(() => clients.TrueForAll(client => client.IsIdle));
        RoutedClient winner = clients.Single(client => client.Replies[0].Text == "OK");
        clients.ForEach(client => Assert.AreEqual($"{winner.Node}", client.Reply.Text));

        timed.Cluster.CutOff([.. timed.Cluster.Nodes.Take(nodes)]);
        timed.Cluster.Run(2000);
        timed.Time(clients[^1], $"SET {key} late NX", $"DEL {key}", $"SET {key} next NX");
        CollectionAssert.AreEqual(new[] { null, ":1", "OK" }, clients[^1].Replies.ConvertAll(reply => reply.Text));
    }

    [TestMethod]
    public void HungNode_DelaysOnlyTheKeysThatItOwns()
    {
        using var timed = new TimedCluster(Keeping.Part, ("", 6));
        MovingCluster cluster = timed.Cluster;
        SimulatedNode hung = cluster.Nodes[^1];
        List<Probe> probes =
        [
            .. from key in cluster.Keys("k").DistinctBy(MovingCluster.PartitionOf).Take(16)
               from call in CallsOn(key)
               select new Probe(new RoutedClient(cluster.Nodes[0]), call, MovingCluster.Holds(hung, key)),
        ];
        cluster.Stepped = () => probes.ForEach(probe => probe.Step(cluster.Now));
        cluster.Run(500);
        cluster.Hang(hung);
        cluster.Run(4000);
        cluster.Resume(hung);
        cluster.Run(3000);
        Assert.IsGreaterThan(250, probes.Max(probe => probe.Longest), "it coordinated some keys");
        probes.ForEach(probe => Assert.IsLessThan(probe.IsOwned ? 2000 : 100, probe.Longest, probe.Call[0]));
    }

    private static string[][] CallsOn(string key) =>
    [
        [$"INCR {{{key}}}n"], [$"SET {{{key}}}lock 1 NX"], [$"RPUSH {{{key}}}q job", $"LPOP {{{key}}}q"],
        [$"EVAL \"{Limiter}\" 1 {{{key}}}limit"], ["MULTI", $"INCR {{{key}}}m", $"EXPIRE {{{key}}}m 60", "EXEC"],
    ];

    private sealed record Probe(RoutedClient Client, string[] Call, bool IsOwned)
    {
        private long _began;

        public long Longest { get; private set; }

        public void Step(long now)
        {
            if (!Client.IsIdle)
            {
                Longest = Math.Max(Longest, now - _began);
            }
            else if (now - _began >= 100)
            {
                Assert.IsNull(Client.Replies.Find(reply => reply.IsError && !(IsOwned && reply.Text!.Contains("INDOUBT", StringComparison.Ordinal))));
                _began = now;
                Client.Send(Call);
            }
        }
    }
}
