using Marekvs.Abstractions.Cluster;
using Marekvs.Cluster.Gossip.Identity;
using Marekvs.Cluster.Gossip.Membership;
using Marekvs.Simulation.Tests.Ownership;
using Marekvs.Simulation.Tests.Reads;

namespace Marekvs.Simulation.Tests.Identity;

/// <summary>Whole nodes with real gossip in virtual time: two replicas, so sharded from the third node on. Nodes 1 and 2 are the
/// seeds. It starts with <see cref="Keys"/> written, each with its name as value.</summary>
internal sealed class GossipingCluster : IDisposable
{
    private const int Replicas = 2;
    private const int StepMilliseconds = 25;

    private readonly SimulationOptions _options;
    private readonly Random _random;
    private readonly Dictionary<ushort, SimulatedNode> _byNumber = [];
    private List<(GossipingNode From, OutgoingDatagram Datagram)> _inFlight = [];
    private long _now = SimulatedCluster.StartMilliseconds;

    public GossipingCluster(int nodes, int seed = 1, bool awaitsOwners = true)
    {
        SimulationOptions hasty = MovingOptions.Hasty();
        _options = hasty with { Ownership = hasty.Ownership with { Keeps = Keeping.AllWhileFew, AwaitsOwners = awaitsOwners } };
        _random = new Random(seed);
        Network = new SimulatedNetwork(_random);
        Keys = [.. Enumerable.Range(0, 8000).Select(i => $"k{i}").Where(key => hasty.Ownership.Partitions.Contains(MovingCluster.PartitionOf(key)))];
        Start([.. Enumerable.Range(0, nodes).Select(_ => Add())]);
        AwaitServing([.. Nodes]);
        Array.ForEach(Keys, key => Run(Nodes[0], "SET", key, key));
        Run(5000);
    }

    public List<GossipingNode> Nodes { get; } = [];

    public SimulatedNetwork Network { get; }

    public string[] Keys { get; }

    public long Now => _now;

    /// <summary>The settings of nodes that start from now on.</summary>
    public IdentityOptions Settings { get; set; } = new();

    /// <summary>Adds an empty node without starting it.</summary>
    public GossipingNode Add()
    {
        var data = new SimulatedNode((ushort)(Nodes.Count + 1), _options, _random, _now);
        _byNumber.Add(data.Number, data);
        Nodes.Add(new GossipingNode(data, Replicas, _random));
        return Nodes[^1];
    }

    /// <summary>Starts nodes in random order, at most one gossip round apart.</summary>
    public void Start(params GossipingNode[] nodes)
    {
        foreach (GossipingNode node in nodes.OrderBy(_ => _random.Next()))
        {
            node.Start(Settings, _now);
            Run(_random.Next(GossipingNode.RoundMilliseconds));
        }
    }

    public void Isolate(params GossipingNode[] side) => Network.Isolate([.. side.Select(node => node.Data)], _byNumber.Values);

    public ReplyText Run(GossipingNode node, params string[] command)
    {
        Assert.IsTrue(node.IsServing);
        SteppedClient client = new SteppedClient(node.Data).SendWords(command);
        Await(client.GoOn);
        return client.Reply!;
    }

    public void Run(long milliseconds)
    {
        long until = _now + milliseconds;
        Await(() => _now >= until);
    }

    public void AwaitServing(params GossipingNode[] nodes) => Await(() => nodes.All(node => node.IsServing));

    public void Await(Func<bool> holds)
    {
        for (long until = _now + 60_000; !holds(); Step())
        {
            if (_now > until)
            {
                Assert.Fail(string.Join('\n', Nodes.Select(node => $"{node.Data} serves: {node.IsServing}\n{node.Log.Text}")));
            }
        }
    }

    public void AssertComplete(params GossipingNode[] nodes) =>
        Array.ForEach(nodes, node => Array.ForEach(Keys, key => Assert.AreEqual(key, Run(node, "GET", key).Text, $"at {node.Data}")));

    public void Dispose() => Nodes.ForEach(node => node.Data.Dispose());

    private void Step()
    {
        _now += StepMilliseconds;
        Nodes.ForEach(node => node.Data.Advance(StepMilliseconds));
        Network.Update([.. _byNumber.Values], _now);
        Network.Deliver(_byNumber, _now);
        (List<(GossipingNode From, OutgoingDatagram Datagram)> arriving, _inFlight) = (_inFlight, []);
        foreach (GossipingNode node in Nodes.Where(node => node.Data.IsUp))
        {
            List<OutgoingDatagram> outbox = [];
            arriving.FindAll(sent => sent.Datagram.To == node.Address && Network.Joins(sent.From.Data, node.Data))
                .ForEach(sent => node.Membership.Receive(sent.From.Address, sent.Datagram.Bytes, _now, outbox));
            if ((_now + (node.Data.Number * StepMilliseconds)) % GossipingNode.RoundMilliseconds == 0)
            {
                node.Membership.Tick(_now, outbox);
            }

            _inFlight.AddRange(outbox.Select(datagram => (node, datagram)));
            node.Advance(_now);
            node.Data.Tick(_now);
            Network.Collect(node.Data, _now);
        }
    }
}
