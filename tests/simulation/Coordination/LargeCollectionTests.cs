using Marekvs.Abstractions;
using Marekvs.Abstractions.Cluster;
using Marekvs.Simulation.Tests.Ownership;

namespace Marekvs.Simulation.Tests.Coordination;

/// <summary>Commands on a large collection, at a node that does not store it.</summary>
[TestClass]
public sealed class LargeCollectionTests : IDisposable
{
    private const int Size = Limits.CachedElementsMax + 1000;

    private readonly TimedCluster _timed = new(Keeping.Part, ("", 4));
    private readonly RoutedClient _client;
    private readonly string _key;

    public LargeCollectionTests()
    {
        _client = new RoutedClient(Cluster.Nodes[0]);
        _key = Cluster.Keys("big").First(key => !MovingCluster.Holds(_client.Node, key));
    }

    private MovingCluster Cluster => _timed.Cluster;

    public void Dispose() => _timed.Dispose();

    [TestMethod]
    [DataRow("SADD", "SADD K new", ":1")]
    [DataRow("HSET", "HGET K e7", "e7")]
    [DataRow("RPUSH", "LPUSH K new", ":5097")]
    [DataRow("HSET", "HINCRBY K new 5", ":5")]
    [DataRow("SADD", "MULTI; SADD K a; SADD K a b c; EXEC", ":1,:2")]
    [DataRow("SADD", "EVAL_RO \"return redis.call('SCARD', KEYS[1])\" 1 K", ":5096")]
    public void Call_RunsAtAnOwner_InOneRoundTrip(string filler, string call, string expected)
    {
        Fill(filler);
        Assert.AreEqual(expected, Run(call));
        AssertNotFetched();
        Assert.IsLessThan(2 * TimedCluster.LocalRoundTrip, _timed.Time(_client, Lines(call)));
        Assert.AreEqual(1, _timed.Requests);
    }

    [TestMethod]
    public void Pipeline_TakesOneRequest()
    {
        Fill("SADD");
        Assert.AreEqual(":1 :1 :5097 :0", Run("SADD K a; SISMEMBER K a; SCARD K; SADD K a"));
        Assert.AreEqual(1, _timed.Requests);
    }

    [TestMethod]
    public void Client_ReadsItsWrites_BetweenItsReplicaAndTheCoordinator()
    {
        Fill("RPUSH");
        SimulatedNode coordinator = _timed.CoordinatorOf(_key, _client.Node);
        Cluster.Network.Latency = (from, to) => from != 1 && to != 1 ? 200 : from == coordinator.Number || to == coordinator.Number ? 60 : 10;
        Cluster.Run(10_000);
        Assert.AreNotEqual(coordinator.Number, _client.Node.Keyspace.NearestReplicaOf(MovingCluster.PartitionOf(_key)));
        Assert.AreEqual(":5097 new e0 e0 :5095", Run("LPUSH K new; LPOP K; LINDEX K 0; LPOP K; LLEN K"));
    }

    [TestMethod]
    public void LostRead_IsRetried_AndALostWriteIsInDoubt()
    {
        Fill("SADD");
        Run("SCARD K");
        Cluster.Hang(_timed.Receivers.Single());
        _client.Send(Lines("SCARD K; SADD K a; SISMEMBER K e7"));
        Cluster.Await(() => _client.IsIdle);
        Assert.AreEqual(":5096 -INDOUBT :1", string.Join(' ', _client.Replies.Select(reply => reply.Text!.Split(' ')[0])));
    }

    [TestMethod]
    public void Move_FromASmallListOfAnotherCoordinator_RunsAtTheLargeOne()
    {
        Fill("RPUSH");
        string small = Cluster.Keys("small").First(key => _timed.CoordinatorOf(key, _client.Node) == _client.Node);
        Run($"RPUSH {small} a b");
        Assert.AreEqual("a a", Run($"LMOVE {small} K LEFT LEFT; LINDEX K 0"));
        AssertNotFetched();
        var other = new RoutedClient(Cluster.Nodes[1]);
        _timed.Time(other, Lines($"LMOVE {small} K LEFT LEFT; LINDEX K 0"));
        Assert.AreEqual("b", other.Reply.Text);
        AssertNotFetched();
    }

    [TestMethod]
    public void BlockedRead_IsWokenAtTheOwner()
    {
        _timed.Time(new RoutedClient(Cluster.Nodes[1]), Enumerable.Range(1, Size).Select(i => $"XADD {_key} {i}-0 f v"));
        Cluster.Run(1000);
        Cluster.Network.Traffic.Clear();
        _client.Send(Lines("XREAD BLOCK 0 STREAMS K $"));
        Cluster.Run(200);
        AssertNotFetched();
        string? id = Cluster.Run(Cluster.Nodes[2], "XADD", _key, "*", "f", "v").Text;
        Cluster.Await(() => _client.IsIdle);
        Assert.AreEqual(id, _client.Reply.Parts[0].Parts[1].Parts.Single().Parts[0].Text);
    }

    [TestMethod]
    public void Call_ThatAllOwnersRefuse_FetchesTheCollection()
    {
        Fill("SADD");
        Cluster.Nodes.ForEach(node => node.Routing.Refuses = static _ => true);
        Assert.AreEqual(":1 :5097", Run("SADD K new; SCARD K"));
        Assert.IsGreaterThan(10L * Size, Cluster.Network.Traffic.Bytes(flow => flow.To == 1));
    }

    private void AssertNotFetched() => Assert.IsLessThan(Size, Cluster.Network.Traffic.Bytes(flow => flow.To == 1), $"{Cluster.Network.Traffic}");

    private void Fill(string command)
    {
        Cluster.Run(Cluster.Nodes[1], [command, _key, .. Enumerable.Range(0, Size).SelectMany(i => Enumerable.Repeat($"e{i}", command == "HSET" ? 2 : 1))]);
        Cluster.Run(500);
    }

    private string[] Lines(string call) => [.. call.Split("; ").Select(line => string.Join(' ', line.Split(' ').Select(word => word == "K" ? _key : word)))];

    private string Run(string call)
    {
        _timed.Time(_client, Lines(call));
        return string.Join(' ', _client.Replies.Select(reply => reply.Text ?? string.Join(',', reply.Texts)));
    }
}
