using Marekvs.Abstractions.Cluster;
using Marekvs.Cluster.Coordination;
using Marekvs.Testing;

namespace Marekvs.Simulation.Tests.Coordination;

/// <summary>Home regions of global keys, and changes of <c>routing.global</c> at run time.</summary>
[TestClass]
[TestCategory(Tier.Integration)]
public sealed class GlobalKeyTests
{
    [TestMethod]
    [DataRow(Keeping.All, 1)]
    [DataRow(Keeping.Part, 4)]
    public void Key_IsCoordinatedInItsHome_AndByTheNextRegionWhileThatIsLost(Keeping keeps, int nodes)
    {
        using var timed = new TimedCluster(keeps, ("a", 1), ("b", 1), ("c", nodes));
        (RoutedClient a, RoutedClient b, RoutedClient c) = (ClientIn(timed, "a"), ClientIn(timed, "b"), ClientIn(timed, "c"));
        string key = timed.Cluster.Keys("q:").First();
        Change("q home=b,q: home=c", timed.Cluster.Nodes);
        timed.Cluster.Run(1500);
        Assert.AreEqual("c 1", Increment(a));
        Assert.AreEqual("c 2", Increment(b));
        timed.Time(c, $"INCR {key}");
        Assert.AreEqual(0, timed.CrossRegionRequests);

        timed.Cluster.CutOff([.. timed.Cluster.Nodes.Skip(2)]);
        timed.Cluster.Run(2500);
        Assert.IsGreaterThan(2, timed.Time(b, $"INCR {key}"), "region a has taken over");
        Assert.AreEqual("a", timed.Receivers.Single().Region);
        timed.Time(c, $"INCR {key}");

        timed.Cluster.Heal();
        timed.Cluster.Run(4000);
        Assert.AreEqual("c 6", Increment(a));

        string Increment(RoutedClient client)
        {
            timed.Time(client, $"INCR {key}");
            return $"{timed.Receivers.Single().Region} {client.Reply.Number}";
        }
    }

    [TestMethod]
    public void Lock_IsGrantedOnce_WhileOnlyItsNewHomeKnowsOfTheChange()
    {
        using var timed = new TimedCluster(Keeping.All, ("a", 1), ("b", 1));
        (RoutedClient a, RoutedClient b) = (ClientIn(timed, "a"), ClientIn(timed, "b"));
        string key = timed.Cluster.Keys("global").First();
        Change("global home=b", [b.Node]);
        b.Send($"SET {key} b NX");
        timed.Cluster.Run(1000);
        timed.Time(a, $"SET {key} a NX");
        Change("global home=b", [a.Node]);
        timed.Cluster.Await(() => b.IsIdle);
        Assert.AreEqual(("OK", null), (a.Reply.Text, b.Reply.Text));
    }

    [TestMethod]
    public void Change_ThatAConnectedNodeNeverConfirms_PausesCallsForFiveSeconds()
    {
        using var timed = new TimedCluster(Keeping.All, ("a", 1), ("b", 1));
        RoutedClient b = ClientIn(timed, "b");
        Change("", [b.Node]);
        Assert.IsInRange(4900, 5200, timed.Time(b, $"INCR {timed.Cluster.Keys("k").First()}"));
    }

    /// <summary>A job that two regions could pop would reach both workers.</summary>
    [TestMethod]
    [DataRow("", "q home=b", DisplayName = "made global")]
    [DataRow("q home=a", "q home=b", DisplayName = "moved")]
    public void BlockedPops_FollowTheChange_AndGetOneJobEach(string before, string after)
    {
        using var timed = new TimedCluster(Keeping.All, ("a", 2), ("b", 2));
        string key = timed.Cluster.Keys("q").First();
        Change(before, timed.Cluster.Nodes);
        List<RoutedClient> workers = timed.Cluster.Nodes.ConvertAll(node => new RoutedClient(node).Send($"BZPOPMIN {key} 0"));
        timed.Cluster.Run(1500);
        foreach (SimulatedNode node in timed.Cluster.Nodes)
        {
            Change(after, [node]);
            timed.Cluster.Run(200);
        }

        for (int jobs = 1; jobs <= workers.Count; jobs++)
        {
            timed.Time(ClientIn(timed, "a"), $"ZADD {key} 0 job{jobs}");
            timed.Cluster.Run(1500);
            Assert.AreEqual(jobs, workers.Count(worker => worker.IsIdle));
        }

        Assert.AreEqual("job1 job2 job3 job4", string.Join(' ', workers.Select(worker => worker.Reply.Parts[1].Text).Order()));
    }

    [TestMethod]
    [DataRow(Keeping.All, 1)]
    [DataRow(Keeping.Part, 4)]
    public void PipelineOfScripts_TakesOneRoundTripToTheHome_AndKeepsItsOrder(Keeping keeps, int nodes)
    {
        using var timed = new TimedCluster(keeps, ("a", nodes), ("b", nodes));
        RoutedClient client = ClientIn(timed, "b");
        string[] keys = [.. timed.Cluster.Keys("global").Take(2)];
        string script = $"EVAL \"redis.call('INCR', KEYS[1]) return redis.call('INCR', KEYS[2])\" 2 {keys[0]} {keys[1]}";
        timed.Time(client, [$"SET {keys[1]} 100", .. Enumerable.Repeat(script, 10), $"GET {keys[0]}"]);
        Assert.AreEqual(1, timed.CrossRegionRequests);
        CollectionAssert.AreEqual(Enumerable.Range(101, 10).ToArray(), client.Replies[1..^1].ConvertAll(reply => (int)reply.Number));
        Assert.AreEqual("10", client.Reply.Text);
    }

    [TestMethod]
    public void KeysOfTwoHomes_AreRefusedInAScript_ButNotInAPopOrDelete()
    {
        using var timed = new TimedCluster(Keeping.All, ("a", 1), ("b", 1));
        RoutedClient client = ClientIn(timed, "a");
        (string x, string y) = (timed.Cluster.Keys("x").First(), timed.Cluster.Keys("y").First());
        Change("x home=a,y home=b", timed.Cluster.Nodes);
        client.Send($"EVAL \"return redis.call('SET', KEYS[1], 1)\" 2 {x} {y}", $"RPUSH {y} one two", $"BLPOP {x} {y} 1", $"DEL {x} {y}");
        timed.Cluster.Await(() => client.IsIdle);
        Assert.Contains("different home regions", client.Replies[0].Text!);
        Assert.AreEqual(("one", 1), (client.Replies[2].Parts[1].Text, client.Reply.Number));
    }

    private static RoutedClient ClientIn(TimedCluster timed, string region) => new(timed.Cluster.Nodes.First(node => node.Region == region));

    private static void Change(string prefixes, List<SimulatedNode> nodes) =>
        nodes.ForEach(node => node.Routing.ChangePrefixes(GlobalPrefixes.Parse(prefixes)));
}
