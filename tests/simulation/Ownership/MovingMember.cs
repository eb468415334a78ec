using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Crdt;
using Marekvs.Cluster.Gossip.Identity;
using Marekvs.Cluster.Gossip.Placement;
using Marekvs.Cluster.Gossip.Replication;
using Marekvs.Cluster.Gossip.Transport;

namespace Marekvs.Simulation.Tests.Ownership;

/// <summary>Where a node is in its life, and what gossip has told it of the others.</summary>
internal sealed class MovingMember(SimulatedNode node, int replicas, long downAfter)
{
    private readonly SortedList<ushort, News> _heard = [];
    private ushort[] _remembered = [];
    private long _startedAt;

    public SimulatedNode Node => node;

    public MemberState State { get; set; }

    public CatchUp CatchUp { get; private set; } = null!;

    /// <summary>What it waits for once it leaves.</summary>
    public Departure Departure { get; private set; } = null!;

    public ClusterView View { get; private set; } = null!;

    /// <summary>When it starts again; <see cref="long.MaxValue"/> for never.</summary>
    public long UpAt { get; set; }

    /// <summary>How long it stays away once it has left; null for ever.</summary>
    public long? BackAfter { get; set; }

    /// <summary>How long after its next start it listens before it relies on what it has heard.</summary>
    public long SettlesAfter { get; set; } = 100;

    /// <summary>Time from one turn of its protocols to the next, while it is starved of processor time.</summary>
    public long TurnMilliseconds { get; set; } = 1;

    /// <summary>The interval at which gossip updates its view; a multiple of the gossip interval delays that.</summary>
    public long ViewMilliseconds { get; set; } = 1;

    /// <summary>Whether it has ever lost its disk.</summary>
    public bool WasWiped { get; private set; }

    /// <summary>Whether it founded the cluster, as node 1 does, or has had its data.</summary>
    public bool IsEstablished { get; set; } = node.Number == 1;

    public bool IsGone => !node.IsUp && UpAt == long.MaxValue;

    public void Start(long now)
    {
        _remembered = [.. _remembered.Union(_heard.Keys)];
        _heard.Clear();
        (State, _startedAt) = (MemberState.Joining, now);
        _heard[node.Number] = new News(State, Keeping.All, node.Region, IsEstablished, now);
        View = ViewAt(now, number: 1);
        node.Start(View, now);
        Beat(now);
        node.Keeper.IsSettled = false;
        CatchUp = new CatchUp(node.Replica, node.Keeper) { IsBootstrapping = !IsEstablished };
        Departure = new Departure(node.Replicator, node.Keeper);
    }

    public void Wipe()
    {
        node.Wipe();
        (WasWiped, IsEstablished) = (true, false);
        _heard.Clear();
        _remembered = [];
    }

    /// <summary>How far a peer was on an earlier connection says nothing: it may have lost the end of its journal.</summary>
    public void NoteConnections()
    {
        foreach (PeerSession session in State == MemberState.Joining ? node.Replicator.Sessions : [])
        {
            if (!session.IsConnected)
            {
                CatchUp.Forget(session.Node);
            }
        }
    }

    public void Beat(long now) => _heard[node.Number] = new News(State, node.Keeper.Keeps, node.Region, IsEstablished, now);

    /// <summary>Hears what another knows of everybody.</summary>
    public void Learn(MovingMember other)
    {
        for (int i = 0; i < other._heard.Count; i++)
        {
            // Usually both know the same nodes, which saves a search for each of n^3 entries per round.
            (ushort number, News news) = (other._heard.GetKeyAtIndex(i), other._heard.GetValueAtIndex(i));
            News known = i < _heard.Count && _heard.GetKeyAtIndex(i) == number ? _heard.GetValueAtIndex(i) : _heard.GetValueOrDefault(number);
            if (news.At > known.At)
            {
                _heard[number] = news;
            }
        }
    }

    /// <summary>Lets the node follow what was heard.</summary>
    public void Look(long now)
    {
        if (!_heard.Values.Select(news => (StateOf(news, now), news.Keeps, news.Region))
            .SequenceEqual(View.Members.Select(m => (m.State, m.Keeps, m.Region))))
        {
            View = ViewAt(now, View.Number + 1);
            node.Follow(View, now);
        }

        bool isAdmitted = _heard.Values.Any(news => news.IsEstablished);
        node.MeshId = isAdmitted ? default(ClusterId) : null;
        node.Keeper.IsSettled = isAdmitted && now - _startedAt >= SettlesAfter + (_heard.Count > 1 ? 0 : downAfter);
    }

    private MemberState StateOf(News news, long now) =>
        news.State != MemberState.Left && now - news.At >= downAfter ? MemberState.Down : news.State;

    private ClusterView ViewAt(long now, long number)
    {
        ClusterMember[] members =
        [
            .. _heard.Select(of => new ClusterMember(new Origin(of.Key, 1), of.Key == node.Number, StateOf(of.Value, now))
            {
                Keeps = of.Value.Keeps,
                Region = of.Value.Region,
            }),
        ];
        ClusterView view = RegionPlacement.ViewOf(number, members, replicas, (_, nodes) => Placements.Of([.. nodes.Select(n => n.Number)], replicas));
        return view with { Unmet = [.. _remembered.Except(_heard.Keys)] };
    }

    private readonly record struct News(MemberState State, Keeping Keeps, string Region, bool IsEstablished, long At);
}
