using System.Globalization;
using System.Text;
using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;
using Marekvs.Cluster.Gossip.Ownership;
using Marekvs.Simulation.Tests.Reads;

namespace Marekvs.Simulation.Tests.Ownership;

/// <summary>A cluster in which every node keeps only what it owns, while nodes join, leave, die and come back. Each has its
/// own view of the members, so both sides of a cut take partitions over.</summary>
/// <param name="options">What its nodes are like.</param>
/// <param name="replicas">Owners of each partition.</param>
/// <param name="seed">Where chance comes from.</param>
internal sealed class MovingCluster(SimulationOptions options, int replicas, int seed = 1) : IDisposable
{
    private const int GossipMilliseconds = 50;

    private readonly Random _random = new(seed);
    private readonly List<MovingMember> _members = [];
    private readonly Dictionary<ushort, SimulatedNode> _byNumber = [];
    private readonly List<string> _trace = [];

    public SimulationOptions Options => options;

    public int Replicas => replicas;

    /// <summary>Time from one turn of the nodes to the next; it divides that of gossip.</summary>
    public int StepMilliseconds { get; init; } = 10;

    /// <summary>Silence after which a node is taken for down.</summary>
    public long DownAfter { get; init; } = 1000;

    /// <summary>How long something may take that has to happen.</summary>
    public long Patience { get; init; } = 60_000;

    public long Now { get; private set; } = SimulatedCluster.StartMilliseconds;

    public IReadOnlyList<string> History => _trace;

    public SimulatedNetwork Network { get; } = new(new Random(~seed));

    /// <summary>All there ever were.</summary>
    public List<SimulatedNode> Nodes { get; } = [];

    public IEnumerable<SimulatedNode> Active => _members.Where(m => m.Node.IsUp && m.State == MemberState.Active).Select(m => m.Node);

    /// <summary>Who owns what in the first node's region, once all have heard who is active.</summary>
    public OwnerTable Owners => OwnersIn(Nodes[0].Region);

    /// <summary>Whether some node is on its way in or out, or down.</summary>
    public bool IsOnTheMove => _members.Exists(m => !m.IsGone && (m.State != MemberState.Active || !m.Node.IsUp));

    /// <summary>Is told of each node that has started.</summary>
    public Action<SimulatedNode> Started { get; set; } = static _ => { };

    /// <summary>Is told of each node that begins to serve.</summary>
    public Action<SimulatedNode> Joined { get; set; } = static _ => { };

    /// <summary>Is told of each step.</summary>
    public Action Stepped { get; set; } = static () => { };

    private PartitionSet Partitions => options.Ownership.Partitions;

    public static ushort PartitionOf(string key) => KeyAddress.PartitionOf(Encoding.Latin1.GetBytes(key));

    public static bool Holds(SimulatedNode node, string key) => node.IsUp && node.Replica.Holdings.IsHeld(PartitionOf(key));

    /// <summary>Keys in partitions that this cluster uses, without end.</summary>
    public IEnumerable<string> Keys(string prefix) =>
        Enumerable.Range(0, int.MaxValue).Select(i => $"{prefix}.{i}").Where(key => Partitions.Contains(PartitionOf(key)));

    /// <summary>A key that has these owners, in this order.</summary>
    public string KeyOf(params SimulatedNode[] owners) => Keys("key").Take(1000)
        .First(key => OwnersIn(owners[0].Region).Of(PartitionOf(key)).SequenceEqual([.. owners.Select(node => node.Number)]));

    public OwnerTable OwnersIn(string region) =>
        Placements.Of([.. Active.Where(node => node.Region == region).Select(node => node.Number)], replicas);

    public MovingMember Of(SimulatedNode node) => _members[node.Number - 1];

    /// <summary>Starts the first nodes, and waits until they serve.</summary>
    public SimulatedNode[] Form(int nodes, bool keepAll = false)
    {
        SimulatedNode[] first = [.. Enumerable.Range(0, nodes).Select(_ => Add(keepAll ? Keeping.All : null))];
        Await(() => !IsOnTheMove, DescribeMoves);
        return first;
    }

    /// <summary>Starts the nodes of some regions, and waits until they serve.</summary>
    public SimulatedNode[][] FormRegions(params (string Name, int Nodes)[] regions)
    {
        SimulatedNode[][] added = [.. regions.Select(region => Enumerable.Range(0, region.Nodes).Select(_ => Add(region: region.Name)).ToArray())];
        Await(() => !IsOnTheMove, DescribeMoves);
        return added;
    }

    /// <summary>Sets the one-way delay of all links, in milliseconds. A message takes at least one step.</summary>
    public void SetLatency(int withinRegion, int betweenRegions) =>
        Network.Latency = (from, to) => Math.Max(1, _byNumber[from].Region == _byNumber[to].Region ? withinRegion : betweenRegions);

    /// <summary>Suspends a node, as SIGSTOP does.</summary>
    public void Hang(SimulatedNode node)
    {
        Trace($"{node} hangs");
        node.IsHung = true;
    }

    public void Resume(SimulatedNode node)
    {
        Trace($"{node} resumes");
        node.IsHung = false;
    }

    public SimulatedNode Add(Keeping? keeps = null, string region = "")
    {
        var node = new SimulatedNode((ushort)(Nodes.Count + 1), options, _random, Now) { Keeps = keeps, Region = region };
        Nodes.Add(node);
        _byNumber.Add(node.Number, node);
        _members.Add(new MovingMember(node, replicas, DownAfter));
        Start(node);
        return node;
    }

    public void Start(SimulatedNode node)
    {
        Of(node).Start(Now);
        Trace($"{node} starts as {node.Keyspace.Origin}");
        Started(node);
    }

    /// <summary>A node leaves in good order.</summary>
    /// <param name="node">The node.</param>
    /// <param name="backAfter">How long after that it starts again; null for never, unless it went while it missed
    /// somebody.</param>
    public void Leave(SimulatedNode node, long? backAfter = null)
    {
        Trace($"{node} leaves");
        (Of(node).State, Of(node).BackAfter) = (MemberState.Leaving, backAfter);
    }

    /// <summary>A node that leaves has run out of time for it.</summary>
    public void Stop(SimulatedNode node, long backAfter)
    {
        Trace($"{node} stops");
        Of(node).UpAt = Now + backAfter;
        if (Of(node).Departure.IsDispensable || options.Ownership.Fault == OwnershipFault.LeaveEarly)
        {
            Of(node).State = MemberState.Left;
        }
        else
        {
            node.Stop();
        }
    }

    /// <summary>Kills a node.</summary>
    /// <param name="node">The node.</param>
    /// <param name="backAfter">When it starts again; null for never.</param>
    /// <param name="losesPower">Whether what it has not synced is gone.</param>
    public void Kill(SimulatedNode node, long? backAfter = null, bool losesPower = false)
    {
        Trace(backAfter is null ? $"{node} is lost" : losesPower ? $"{node} loses power" : $"kill {node}");
        node.Crash(losesPower);
        Of(node).UpAt = Now + backAfter ?? long.MaxValue;
    }

    /// <summary>Cuts some nodes off from all others.</summary>
    public void CutOff(params SimulatedNode[] side)
    {
        Trace($"cut {string.Join(' ', side.AsEnumerable())} off");
        Network.Isolate(side, Nodes);
    }

    /// <summary>A node that keeps no journal for others writes so much that it lets go of what it has.</summary>
    public void OutrunJournal(SimulatedNode node)
    {
        string own = Keys("filler").First(key => Holds(node, key));
        for (int i = 0; i < 40; i++)
        {
            Run(node, "SET", own, $"{i,1000}");
        }

        node.Keyspace.CheckpointAsync().GetAwaiter().GetResult();
    }

    /// <summary>No link is cut and no node slow or hung any more.</summary>
    public void Heal()
    {
        Trace("heal");
        Network.HealAll();
        Nodes.FindAll(node => node.IsHung).ForEach(Resume);
        _members.ForEach(member => member.TurnMilliseconds = 1);
    }

    /// <summary>Runs a command at a node, while time passes if it has to wait.</summary>
    public ReplyText Run(SimulatedNode node, params string[] command)
    {
        SteppedClient client = new SteppedClient(node).SendWords(command);
        Await(client.GoOn, () => $"{node} does not answer {string.Join(' ', command)}");
        return client.Reply!;
    }

    public void Run(long milliseconds) => RunUntil(static () => false, milliseconds);

    /// <summary>Waits until something holds.</summary>
    /// <returns>Whether it did in time.</returns>
    public bool RunUntil(Func<bool> holds, long most)
    {
        for (long until = Now + most; !holds(); Step())
        {
            if (Now >= until)
            {
                return false;
            }
        }

        return true;
    }

    /// <summary>Waits for what has to happen.</summary>
    public void Await(Func<bool> holds, Func<string?>? fault = null)
    {
        if (!RunUntil(holds, Patience))
        {
            throw new TimeoutException(fault?.Invoke());
        }
    }

    /// <summary>Waits until every partition is on its owners and nowhere else, and the same on all of them.</summary>
    /// <param name="withCopies">Whether copies of single keys may be left.</param>
    public void Settle(bool withCopies = false) => Await(
        () => Now % 200 == 0 && !IsOnTheMove && FindMisplaced(withCopies) is null,
        () => IsOnTheMove ? DescribeMoves() : FindMisplaced(withCopies));

    /// <summary>Waits until every node knows that all have applied what was written so far.</summary>
    public bool BecomesStable()
    {
        Stamp written = Active.Max(node => node.Replica.Applied[node.Replica.Origin]);
        return RunUntil(() => Active.All(node => node.Replicator.Stability.Stable >= written), Patience);
    }

    public void Step()
    {
        Now += StepMilliseconds;
        Nodes.ForEach(node => node.Advance(StepMilliseconds));
        foreach (MovingMember member in _members.Where(m => !m.Node.IsUp && m.UpAt <= Now))
        {
            Start(member.Node);
        }

        Network.Update(Nodes, Now);
        _members.ForEach(member => member.NoteConnections());
        Network.Deliver(_byNumber, Now);
        foreach (MovingMember member in _members.Where(m => m.Node.IsUp && Now % m.TurnMilliseconds == 0))
        {
            member.Node.Tick(Now);
            Network.Collect(member.Node, Now);
        }

        if (Now % GossipMilliseconds == 0)
        {
            Gossip();
        }

        Stepped();
    }

    public void Trace(string line) =>
        _trace.Add(string.Create(CultureInfo.InvariantCulture, $"{Now - SimulatedCluster.StartMilliseconds,6} {line}"));

    public void Dispose() => Nodes.ForEach(node => node.Dispose());

    private string DescribeMoves() => string.Join("; ", _members.Where(m => m.Node.IsUp && m.State != MemberState.Active).Select(
        m => $"{m.Node} is {m.State}, has all {m.Node.Keeper.HasAll}, may go {m.Node.Keeper.IsHandedOver}: {m.Node.Keeper.Missing}"));

    private string? FindMisplaced(bool withCopies)
    {
        foreach (SimulatedNode node in Active)
        {
            (OwnerTable table, OwnerTable reference) = (OwnersIn(node.Region), OwnersIn(Active.First().Region));
            Holding holding = node.Keeper.Holding;
            bool keepsAll = node is { Keeps: Keeping.All, Region.Length: > 0 };
            PartitionSet owned = Partitions.Filter(partition => keepsAll || table.Owns(partition, node.Number));
            if ((node.Keeper.IsPartial || owned.Count < Partitions.Count) &&
                (!holding.Held.Equals(owned) || !holding.Kept.Equals(owned) || !node.Keeper.Wants.Partitions.Equals(owned)))
            {
                return $"{node} owns {owned.Count} partitions, holds {holding.Held.Count} and keeps {holding.Kept.Count}: " +
                    node.Keeper.LeftOver + node.Keeper.Missing +
                    string.Concat(holding.Kept.Except(holding.Held).Members.Take(1).Select(p => $"{p}: {node.Keeper.DescribeDelivery(p)}"));
            }

            if (!node.Keeper.HasDelivered || node.Replicator.Sessions.Any(session => _byNumber[session.Node].IsUp &&
                session.Sender is not { IsStreaming: true, Lag: <= 0 }))
            {
                return $"not all have what {node} wrote: " +
                    string.Join("; ", node.Keeper.Holding.Kept.Members.Take(32).Select(node.Keeper.DescribeDelivery).Distinct());
            }

            foreach (ushort partition in Partitions.Members)
            {
                IPartitionStore first = _byNumber[reference.Of(partition)[0]].Replica.Partitions;
                if (owned.Contains(partition) && node.Replica.Partitions.RootOf(partition) != first.RootOf(partition))
                {
                    return $"the owners of {partition} differ";
                }

                if (!withCopies && !owned.Contains(partition) && node.Replica.Holdings.KeysIn(partition) > 0)
                {
                    return $"{node} has keys of {partition}, which it does not own: {node.Keeper.DescribeDelivery(partition)}";
                }
            }
        }

        return null;
    }

    private void Gossip()
    {
        List<MovingMember> up = _members.FindAll(member => member.Node is { IsUp: true, IsHung: false });
        up.ForEach(GoOn);
        up.RemoveAll(member => !member.Node.IsUp);
        foreach (MovingMember member in up)
        {
            up.FindAll(other => other != member && Network.Joins(member.Node, other.Node)).ForEach(member.Learn);
        }

        foreach (MovingMember member in up)
        {
            if (member.State == MemberState.Left)
            {
                member.Node.Stop();
                continue;
            }

            if (Now % member.ViewMilliseconds == 0 || member.View.Self.State != member.State)
            {
                member.Look(Now);
            }
        }
    }

    /// <summary>A member enters the next part of its life.</summary>
    private void GoOn(MovingMember member)
    {
        SimulatedNode node = member.Node;
        if (member.State == MemberState.Joining && node.Keeper.IsSettled && member.CatchUp.Look(member.View, node.Replicator.Sessions))
        {
            Trace($"{node} is active" + (node.Replicator.Load.Loaded is > 0 and int loaded ? $", and has loaded {loaded} partitions" : ""));
            (member.State, member.IsEstablished) = (MemberState.Active, true);
            Joined(node);
        }
        else if (member.State == MemberState.Leaving && member.View.Self.State == MemberState.Leaving &&
            node.Keeper.IsHandedOver && member.Departure.Look())
        {
            bool missesNobody = _members.TrueForAll(other => other == member || other.IsGone ||
                (member.View.Find(other.Node.Number)?.State == MemberState.Active && Network.Joins(node, other.Node)));
            if (!member.Departure.IsDispensable)
            {
                // It sees nobody who could take over. A real node then goes without a farewell.
                Stop(node, member.BackAfter ?? DownAfter);
                return;
            }

            Trace($"{node} has left");
            member.State = MemberState.Left;
            member.UpAt = Now + member.BackAfter ?? (missesNobody ? long.MaxValue : Now + DownAfter);
        }

        member.Beat(Now);
    }
}
