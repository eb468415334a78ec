using System.Globalization;
using Marekvs.Cluster.Gossip.Replication;

namespace Marekvs.Simulation.Tests;

/// <summary>Nodes and the network between them on one thread, in virtual time.</summary>
internal sealed class SimulatedCluster : IDisposable
{
    public const long StartMilliseconds = 1_735_689_600_000;

    public const int StepMilliseconds = 10;

    private const int DriftMax = 5;

    /// <summary>Chance in percent, at every step, that a node tells another what that does not know of the
    /// members.</summary>
    private const int GossipChance = 5;

    private readonly SimulationOptions _options;
    private readonly Random _random;
    private readonly List<SimulatedNode> _all = [];
    private readonly List<string> _trace = [];
    private readonly Dictionary<ushort, SimulatedNode> _byNumber = [];
    private readonly Dictionary<SimulatedNode, string> _watched = [];

    public SimulatedCluster(SimulationOptions options, Random random)
    {
        (_options, _random) = (options, random);
        Trace($"{options.Nodes} nodes, absent after {options.Replication.AbsentAfterMilliseconds} ms, journal kept: {options.RetainBytes > 0}");
        Network = new SimulatedNetwork(random) { Silence = options.SilenceMilliseconds };
        for (int i = 0; i < options.Nodes; i++)
        {
            Add();
        }

        Nodes.ForEach(Start);
        Nodes.ForEach(node => Nodes.ForEach(other => node.Members.Learn(other.Members)));
        Nodes.ForEach(Follow);
    }

    public SimulatedNetwork Network { get; }

    /// <summary>The members.</summary>
    public List<SimulatedNode> Nodes { get; } = [];

    public IEnumerable<SimulatedNode> Up => Nodes.Where(node => node.IsUp);

    public long Now { get; private set; } = StartMilliseconds;

    /// <summary>Whether clients used a node that had lost something, or had an old disk, before it could ask anybody.</summary>
    public bool HasGoneBack { get; private set; }

    /// <summary>Partitions that bulk loads have brought.</summary>
    public int Loaded { get; private set; }

    public IReadOnlyList<string> History => _trace;

    /// <summary>Is told of each node that starts.</summary>
    public Action<SimulatedNode> Started { get; set; } = static _ => { };

    /// <summary>A key of which the trace tells whenever its records change on a node.</summary>
    public string? Watched { get; set; }

    public void Start(SimulatedNode node)
    {
        node.Start(Now);
        Trace($"{node} starts as {node.Keyspace.Origin}");
        Started(node);
    }

    /// <summary>A node that nobody has seen before joins.</summary>
    public void Join()
    {
        Start(Add());
    }

    /// <summary>A node is gone for good.</summary>
    public void Leave(SimulatedNode node)
    {
        Trace($"{node} has left");
        node.Stop();
        Nodes.Remove(node);
        Network.Forget(node, Nodes);
        foreach (SimulatedNode other in Up)
        {
            other.Members.Leave(node.Number);
            Follow(other);
        }
    }

    public void Step()
    {
        Now += StepMilliseconds;
        Nodes.ForEach(node => node.Advance(StepMilliseconds));
        Gossip();
        Network.Update(Nodes, Now);
        Network.Deliver(_byNumber, Now);
        foreach (SimulatedNode node in Nodes)
        {
            if (node.IsUp)
            {
                node.Tick(Now);
                Network.Collect(node, Now);
            }
        }

        foreach (SimulatedNode node in Up.Where(node => !node.IsServing))
        {
            SimulatedNode[] serving = [.. Up.Where(other => other.IsServing)];
            HasGoneBack |= serving.Length == 0;
            if (node.CatchUpWith(serving) && _options.HasNewcomers)
            {
                Trace($"{node} serves, and has loaded {node.Replicator.Load.Loaded} partitions");
                Loaded += node.Replicator.Load.Loaded;
                Follow(node);
            }
        }

        if (Watched is not null)
        {
            Up.ToList().ForEach(Watch);
        }
    }

    public void Run(long milliseconds)
    {
        for (long until = Now + milliseconds; Now < until;)
        {
            Step();
        }
    }

    /// <summary>Advances all clocks at once, with no steps in between.</summary>
    public void Jump(long milliseconds)
    {
        Now += milliseconds;
        Nodes.ForEach(node => node.Time.Advance(TimeSpan.FromMilliseconds(milliseconds)));
    }

    /// <summary>Goes on until something holds.</summary>
    /// <returns>Whether it did in time.</returns>
    public bool RunUntil(Func<bool> holds, long most)
    {
        for (long until = Now + most; Now < until;)
        {
            if (holds())
            {
                return true;
            }

            Run(50);
        }

        return holds();
    }

    /// <summary>Everything works again.</summary>
    public void Heal()
    {
        Trace("everything works again");
        Network.HealAll();
        Network.Loss = Network.Duplication = 0;
        Network.DelayMax = 5;
        Nodes.ForEach(static node => node.Store.FailsCommits = false);
        Nodes.Where(node => !node.IsUp).ToList().ForEach(Start);
    }

    public bool HasEqualDigests()
    {
        return Up.FirstOrDefault() is not { } first || Up.All(node => node.Roots().SequenceEqual(first.Roots()));
    }

    public void Trace(string line) =>
        _trace.Add(string.Create(CultureInfo.InvariantCulture, $"{Now - StartMilliseconds,6} {line}"));

    /// <summary>Adds to the trace where everybody is.</summary>
    public void TraceState()
    {
        foreach (SimulatedNode node in Up)
        {
            long stable = node.Replicator.Stability.Stable.UnixMilliseconds - StartMilliseconds;
            string applied = NodeChecks.Describe(node.Replica.Applied);
            Trace($"{node} {node.Keyspace.Origin} applied {applied}, stable {stable}");
            foreach (PeerSession session in node.Replicator.Sessions)
            {
                Trace($"   to {session.Node}: connected {session.IsConnected} lag {session.Sender.Lag} " +
                    $"differing {session.Comparison.Differing} takes in {session.Receiver.Obstacle?.ToString() ?? "all"}");
            }
        }
    }

    public void Dispose() => _all.ForEach(node => node.Dispose());

    private void Watch(SimulatedNode node)
    {
        string seen = string.Join("; ", NodeChecks.Records(node, Watched!).DefaultIfEmpty($"{node} {Watched} is gone"));
        if (_watched.GetValueOrDefault(node) != seen)
        {
            _watched[node] = seen;
            Trace($"   {seen}, applied {NodeChecks.Applied(node, Watched!)}");
        }
    }

    private SimulatedNode Add()
    {
        var node = new SimulatedNode((ushort)(_all.Count + 1), _options, _random, Now)
        {
            Drift = _options.HasChaos ? _random.Next(-DriftMax, DriftMax + 1) : 0,
        };
        _all.Add(node);
        Nodes.Add(node);
        _byNumber.Add(node.Number, node);
        return node;
    }

    /// <summary>Nodes that hear each other come to know the same members.</summary>
    private void Gossip()
    {
        foreach (SimulatedNode node in Up)
        {
            foreach (SimulatedNode other in Up)
            {
                if (node != other && Network.Joins(node, other) && node.Members.Lacks(other.Members) &&
                    _random.Next(100) < GossipChance)
                {
                    node.Members.Learn(other.Members);
                    Follow(node);
                }
            }
        }
    }

    private void Follow(SimulatedNode node) => node.Follow(node.ViewOf(node.Members), Now);
}
