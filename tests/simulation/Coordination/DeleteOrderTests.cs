using Marekvs.Abstractions.Cluster;
using Marekvs.Simulation.Tests.Ownership;
using Marekvs.Testing;

namespace Marekvs.Simulation.Tests.Coordination;

/// <summary>Deletes run on the client's node, under a lock at the coordinators of their keys.</summary>
[TestClass]
[TestCategory(Tier.Integration)]
public sealed class DeleteOrderTests
{
    private const string Touch =
        "if redis.call('EXISTS', KEYS[1]) == 1 then return redis.call('HSET', KEYS[1], 'seen', 1) end";

    private const int RoundTrip = TimedCluster.LocalRoundTrip + 10;

    [TestMethod]
    [DataRow(Keeping.All, 3, false)]
    [DataRow(Keeping.All, 3, true)]
    [DataRow(Keeping.Part, 5, false)]
    public void ScriptThatChecksForItsKey_DoesNotUndoADelete(Keeping keeps, int nodes, bool isGlobal)
    {
        using var timed = new TimedCluster(keeps, ("", nodes));
        Assert.IsEmpty(FindUndoneDeletes(timed, isGlobal));
    }

    [TestMethod]
    public void Script_UndoesDeletes_IfCoordinatorsRefuseLocks()
    {
        using var timed = new TimedCluster(Keeping.All, ("", 3));
        timed.Cluster.Nodes.ForEach(
            node => node.Routing.Refuses = static request => request.Arguments.AsSpan().IndexOf("@lock"u8) >= 0);
        Assert.IsNotEmpty(FindUndoneDeletes(timed, isGlobal: false));
    }

    [TestMethod]
    public void Lock_ThatWasReleasedAtOneNode_IsFreeAtAnother()
    {
        using var timed = new TimedCluster(Keeping.All, ("", 3));
        List<RoutedClient> clients = timed.Cluster.Nodes.ConvertAll(node => new RoutedClient(node));
        for (int i = 0; i < 6; i++)
        {
            RoutedClient client = clients[i % 3];
            timed.Time(client, "SET lock 1 NX", "DEL lock");
            CollectionAssert.AreEqual(new[] { "OK", ":1" }, client.Replies.ConvertAll(reply => reply.Text));
        }
    }

    [TestMethod]
    [DataRow("a")]
    [DataRow("")]
    public void PipelineOfDeletes_TakesOneRoundTrip_KeepsItsOrder_AndNeedsNoGlobalCoordinator(string region)
    {
        using var timed = new TimedCluster(Keeping.All, (region, 3), ("b", 1));
        SimulatedNode node = timed.Cluster.Nodes[0];
        string[] keys = [.. timed.Cluster.Keys("k").Take(80)];
        Assert.AreEqual(0, timed.Time(new RoutedClient(node), keys.Select(key => $"SET {key} old")));

        var client = new RoutedClient(node);
        string[] commands = [.. keys.SelectMany(key => new[] { $"DEL {key} {key}:b", $"SET {key}:b new" })];
        Assert.IsLessThanOrEqualTo(RoundTrip, timed.Time(client, commands));
        Assert.AreEqual(0, timed.CrossRegionRequests);
        Assert.AreEqual(keys.Length, client.Replies.Count(reply => reply.Text == ":1"));
        Assert.AreEqual(0, timed.Cluster.Run(node, ["EXISTS", .. keys]).Number);
        Assert.AreEqual(keys.Length, timed.Cluster.Run(node, ["EXISTS", .. keys.Select(key => $"{key}:b")]).Number);

        timed.Cluster.Run(RoundTrip);
        timed.Time(client, keys.DistinctBy(key => timed.CoordinatorOf(key, node)).Select(key => $"INCR {key}"));
        Assert.HasCount(2, timed.Receivers);
    }

    [TestMethod]
    public void PipelineOfDeletes_OfCachedRemoteKeys_TakesAFewRoundTrips()
    {
        using var timed = new TimedCluster(Keeping.Part, ("", 5));
        var client = new RoutedClient(timed.Cluster.Nodes[0]);
        string[] keys = [.. timed.Cluster.Keys("k").Take(100)];
        timed.Time(client, keys.Select(key => $"HSET {key} f 1"));
        Assert.IsLessThan(10 * RoundTrip, timed.Time(client, keys.Select(key => $"DEL {key}")));
        Assert.AreEqual(keys.Length, client.Replies.Sum(reply => reply.Number));
    }

    [TestMethod]
    public void OverlappingDeletes_DoNotStarveCoordinatedCalls()
    {
        using var timed = new TimedCluster(Keeping.All, ("", 3));
        MovingCluster cluster = timed.Cluster;
        string[] keys = [.. cluster.Keys("k").DistinctBy(key => timed.CoordinatorOf(key, cluster.Nodes[0])).Take(3)];
        RoutedClient[] deleters = [.. Enumerable.Range(0, 12).Select(i => new RoutedClient(cluster.Nodes[i % 3]))];
        string delete = $"DEL {string.Join(' ', keys)}";
        cluster.Stepped = () => deleters.FirstOrDefault(client => client.IsIdle)?.Send(delete);
        cluster.Run(200);
        foreach (string key in keys)
        {
            var client = new RoutedClient(cluster.Nodes[0]);
            Assert.IsLessThan(500, timed.Time(client, $"INCR {key}"));
            Assert.IsLessThan(500, timed.Time(client, "MULTI", "SCRIPT LOAD return", $"INCR {key}", "EXEC"));
        }
    }

    [TestMethod]
    public void HungCoordinator_DelaysTheDeletesOfItsKeys_WhichThenSucceed()
    {
        using var timed = new TimedCluster(Keeping.All, ("", 3));
        SimulatedNode node = timed.Cluster.Nodes[0];
        string[] keys = KeysOfEachNode(timed);
        var client = new RoutedClient(node);
        timed.Time(client, keys.Select(key => $"SET {key} 1"));
        timed.Cluster.Hang(timed.Cluster.Nodes[2]);
        Assert.IsLessThanOrEqualTo(RoundTrip, timed.Time(client, $"DEL {keys[0]} {keys[1]}"));
        Assert.IsInRange(200, 2000, timed.Time(client, $"DEL {keys[2]}"));
        Assert.AreEqual(1, client.Reply.Number);
    }

    [TestMethod]
    public void HungClientNode_DelaysOnlyTheKeysThatItHasLocked_UntilItIsDisconnected()
    {
        using var timed = new TimedCluster(Keeping.All, ("", 3));
        MovingCluster cluster = timed.Cluster;
        string key = KeysOfEachNode(timed)[0];
        var deleter = new RoutedClient(cluster.Nodes[2]).Send($"DEL {key}");
        cluster.Run(TimedCluster.LocalRoundTrip);
        Assert.IsFalse(deleter.IsIdle);
        cluster.Hang(cluster.Nodes[2]);
        var client = new RoutedClient(cluster.Nodes[0]);
        Assert.AreEqual(0, timed.Time(client, $"INCR {{{key}}}other"));
        Assert.IsInRange(200, 2000, timed.Time(client, $"INCR {key}"));
    }

    /// <summary>Deletes keys in several ways at each node, while all nodes keep running the script on them.</summary>
    private static string[] FindUndoneDeletes(TimedCluster timed, bool isGlobal)
    {
        MovingCluster cluster = timed.Cluster;
        int nodes = cluster.Nodes.Count;
        List<RoutedClient> users = cluster.Nodes.ConvertAll(node => new RoutedClient(node));
        string[] keys = [.. cluster.Keys("session").Take(5 * nodes)];
        string[] others = [.. cluster.Keys("other").Take(3)];
        timed.Time(users[0], $"{(isGlobal ? "MSETNX" : "MSET")} {others[1]} 1 {others[2]} 1");
        timed.Time(users[0], keys.Select(key => $"HSET {key} user ann"));
        cluster.Settle(withCopies: true);
        foreach ((int i, string key) in keys.Index())
        {
            string touch = $"EVAL \"{Touch}\" 1 {key}";
            cluster.Stepped = () => users.FindAll(user => user.IsIdle).ForEach(user => user.Send(touch));
            cluster.Run(RoundTrip);
            string[] logout = (i / nodes) switch
            {
                0 => [$"DEL {key}"],
                1 => [$"UNLINK {others[0]} {key} {others[1]} {others[2]}"],
                2 => [$"DEL {others[0]}", $"SET {others[1]} 1", $"DEL {others[2]}", $"DEL {key}"],
                3 => ["MULTI", $"DEL {key} {others[0]}", $"SET {others[1]} 1", "EXEC"],
                _ => ["MULTI", $"DEL {key}", $"SREM {others[0]} 1", "EXEC"],
            };
            Assert.IsLessThan(20 * RoundTrip, timed.Time(new RoutedClient(cluster.Nodes[i % nodes]), logout));
            cluster.Run(2 * RoundTrip);
        }

        cluster.Stepped = static () => { };
        cluster.Settle(withCopies: true);
        return Array.FindAll(keys, key => cluster.Run(cluster.Nodes[0], "EXISTS", key).Number != 0);
    }

    private static string[] KeysOfEachNode(TimedCluster timed) =>
    [
        .. timed.Cluster.Nodes.Select(
            node => timed.Cluster.Keys("k").First(key => timed.CoordinatorOf(key, node) == node)),
    ];
}
