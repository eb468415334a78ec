using Marekvs.Cluster.Gossip.Wire;

namespace Marekvs.Simulation.Tests;

/// <summary>Carries messages between nodes: late, twice, or not at all, in order on each lane. A connection exists while both
/// nodes are up and both directions work; what was on its way when it broke is gone.</summary>
internal sealed class SimulatedNetwork(Random random)
{
    private readonly Dictionary<(long, ushort, Lane), long> _arrivals = [];
    private readonly PriorityQueue<Packet, (long At, long Number)> _packets = new();
    private readonly HashSet<(ushort From, ushort To)> _cuts = [];
    private readonly Dictionary<(ushort, ushort), Connection> _connections = [];
    private readonly Dictionary<ushort, int> _slow = [];
    private readonly HashSet<(ushort, ushort)> _torn = [];
    private readonly List<Packet> _held = [];
    private readonly List<(SimulatedNode Node, int Life, Action<long> Happen)> _whileHung = [];
    private long _number;

    /// <summary>Chances of a message, in percent.</summary>
    public int Loss { get; set; }

    public int Duplication { get; set; }

    /// <summary>How long a connection is silent before it counts as broken, on average.</summary>
    public int Silence { get; set; } = 500;

    /// <summary>The chance per step that two nodes which can connect do so.</summary>
    public int ConnectPercent { get; set; } = 20;

    public int DelayMax { get; set; } = 5;

    /// <summary>Which messages, from a node to another, are put aside until <see cref="Release"/>.</summary>
    public Func<ushort, ushort, byte[], bool> Holds { get; set; } = static (_, _, _) => false;

    /// <summary>Whether a message of a kind was put aside.</summary>
    public bool HasHeld(byte kind) => _held.Exists(packet => packet.Bytes[0] == kind);

    /// <summary>The fixed one-way delay from a node to another, in milliseconds; with 0 it is random, up to <see cref="DelayMax"/>.</summary>
    public Func<ushort, ushort, int> Latency { get; set; } = static (_, _) => 0;

    public TrafficCounts Traffic { get; } = new();

    public long Bytes { get; private set; }

    public long Messages { get; private set; }

    public void Cut(ushort from, ushort to) => _cuts.Add((from, to));

    /// <summary>Partitions some nodes from the rest, in both directions.</summary>
    public void Isolate(SimulatedNode[] side, IEnumerable<SimulatedNode> all)
    {
        foreach (SimulatedNode other in all.Except(side))
        {
            Array.ForEach(side, node => Cut(node.Number, other.Number));
            Array.ForEach(side, node => Cut(other.Number, node.Number));
        }
    }

    /// <summary>What a node sends takes so much longer from now on.</summary>
    public void Slow(ushort node, int milliseconds) => _slow[node] = milliseconds;

    public void HealAll()
    {
        _cuts.Clear();
        _slow.Clear();
    }

    public bool IsCut(ushort from, ushort to) => _cuts.Contains((from, to));

    /// <summary>Whether two nodes hear each other.</summary>
    public bool Joins(SimulatedNode a, SimulatedNode b) =>
        a.IsUp && b.IsUp && !a.IsHung && !b.IsHung && !IsCut(a.Number, b.Number) && !IsCut(b.Number, a.Number);

    /// <summary>Makes and breaks connections.</summary>
    public void Update(IReadOnlyList<SimulatedNode> nodes, long now)
    {
        _whileHung.FindAll(queued => queued.Node is { IsUp: true, IsHung: false } && queued.Node.Life == queued.Life)
            .ForEach(queued => queued.Happen(now));
        _whileHung.RemoveAll(queued => !queued.Node.IsHung);
        for (int a = 0; a < nodes.Count; a++)
        {
            for (int b = 0; b < nodes.Count; b++)
            {
                if (nodes[b].Number > nodes[a].Number)
                {
                    Update(nodes[a], nodes[b], now);
                }
            }
        }
    }

    /// <summary>Takes what a node has to send.</summary>
    public void Collect(SimulatedNode from, long now)
    {
        while (!from.IsHung && from.Conversations.Outbox.TryDequeue(out Outgoing outgoing))
        {
            (ushort, ushort) pair = Pair(from.Number, outgoing.Node);
            if (!_connections.TryGetValue(pair, out Connection connection))
            {
                continue;
            }

            if (IsCut(from.Number, outgoing.Node))
            {
                // A connection that lost something does not go on as if nothing had happened.
                _torn.Add(pair);
                continue;
            }

            Bytes += outgoing.Bytes.Length;
            Messages++;
            Traffic.Add(from.Number, outgoing);
            if (random.Next(100) < Loss)
            {
                continue;
            }

            if (Holds(from.Number, outgoing.Node, outgoing.Bytes))
            {
                _held.Add(new Packet(from.Number, outgoing.Node, connection.Number, outgoing.Bytes));
                continue;
            }

            int copies = random.Next(100) < Duplication ? 2 : 1;
            for (int i = 0; i < copies; i++)
            {
                // What one connection carries arrives in order, or not at all.
                (long, ushort, Lane) lane = (connection.Number, from.Number, outgoing.Lane);
                int delay = Latency(from.Number, outgoing.Node) is > 0 and int latency ? latency : random.Next(1, DelayMax + 1);
                long at = now + delay + _slow.GetValueOrDefault(from.Number);
                at = Math.Max(at, _arrivals.GetValueOrDefault(lane));
                _arrivals[lane] = at;
                _packets.Enqueue(
                    new Packet(from.Number, outgoing.Node, connection.Number, outgoing.Bytes), (at, _number++));
            }
        }
    }

    /// <summary>Delivers what is due.</summary>
    public void Deliver(IReadOnlyDictionary<ushort, SimulatedNode> nodes, long now)
    {
        while (_packets.TryPeek(out _, out (long At, long Number) due) && due.At <= now)
        {
            Packet packet = _packets.Dequeue();
            SimulatedNode to = nodes[packet.To];
            if (to.IsUp && _connections.TryGetValue(Pair(packet.From, packet.To), out Connection connection) &&
                connection.Number == packet.Connection)
            {
                Notify(to, now, at => Receive(to, packet, at));
            }
        }
    }

    /// <summary>What was put aside goes on, and nothing is put aside any more.</summary>
    public void Release(long now)
    {
        Holds = static (_, _, _) => false;
        _held.ForEach(packet => _packets.Enqueue(packet, (now, _number++)));
        _held.Clear();
    }

    /// <summary>A node is gone for good; the others notice at once.</summary>
    public void Forget(SimulatedNode node, IEnumerable<SimulatedNode> others)
    {
        foreach (SimulatedNode other in others)
        {
            _connections.Remove(Pair(node.Number, other.Number));
            Disconnect(node, other);
        }
    }

    private static (ushort, ushort) Pair(ushort a, ushort b) => a < b ? (a, b) : (b, a);

    private void Update(SimulatedNode a, SimulatedNode b, long now)
    {
        (ushort, ushort) pair = (a.Number, b.Number);
        bool works = Joins(a, b);
        if (_connections.TryGetValue(pair, out Connection connection))
        {
            bool isStale = connection.LifeA != a.Life || connection.LifeB != b.Life;
            if (isStale || (works ? _torn.Contains(pair) : now >= connection.BreaksAt))
            {
                _connections.Remove(pair);
                _torn.Remove(pair);
                Disconnect(a, b);
            }
            else if (works)
            {
                // Silence is noticed some time after it begins.
                _connections[pair] = connection with { BreaksAt = now + random.Next(Silence * 2 / 5, Silence * 8 / 5) };
            }
        }
        else if (works && a.Knows(b) && b.Knows(a) && random.Next(100) < ConnectPercent)
        {
            _connections[pair] = new Connection(++_number, a.Life, b.Life, now + Silence);
            a.Conversations.Connect(b.Number, now);
            b.Conversations.Connect(a.Number, now);
        }
    }

    private static void Receive(SimulatedNode to, Packet packet, long now) => to.RunTurn(() =>
    {
        if (to.Conversations.Receive(packet.From, packet.Bytes, now) is { } refused)
        {
            throw new InvalidOperationException($"{to} refused a message of {packet.From}: {refused}");
        }
    });

    private void Disconnect(SimulatedNode a, SimulatedNode b)
    {
        Notify(a, now: 0, _ => a.Conversations.Disconnect(b.Number));
        Notify(b, now: 0, _ => b.Conversations.Disconnect(a.Number));
    }

    private void Notify(SimulatedNode node, long now, Action<long> happen)
    {
        if (node.IsHung)
        {
            _whileHung.Add((node, node.Life, happen));
        }
        else if (node.IsUp)
        {
            happen(now);
        }
    }

    private readonly record struct Packet(ushort From, ushort To, long Connection, byte[] Bytes);

    private readonly record struct Connection(long Number, int LifeA, int LifeB, long BreaksAt);
}
