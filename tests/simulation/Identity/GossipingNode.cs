using System.Text;
using Marekvs.Abstractions.Cluster;
using Marekvs.Cluster.Gossip.Identity;
using Marekvs.Cluster.Gossip.Membership;
using Marekvs.Cluster.Gossip.Transport;
using Marekvs.Cluster.Gossip.Wire;
using Marekvs.Testing;

namespace Marekvs.Simulation.Tests.Identity;

/// <summary>A simulated node that runs the real membership protocol, in place of a model of it.</summary>
internal sealed class GossipingNode(SimulatedNode node, int replicas, Random random)
{
    public const int RoundMilliseconds = 100;

    private const string ClusterName = "test";

    private Affiliation _stored = Affiliation.None;
    private PeerMemory _memory = PeerMemory.Empty;
    private (Affiliation, PeerMemory) _backup;
    private ClusterIdentity _identity = null!;
    private CatchUp _catchUp = null!;

    public SimulatedNode Data => node;

    public PeerAddress Address { get; } = AddressOf(node.Number);

    public PeerAddress[] Seeds { get; set; } = [AddressOf(1), AddressOf(2)];

    public MembershipProtocol Membership { get; private set; } = null!;

    public RecordingLogger Log { get; } = new();

    public ClusterId Id => _stored.Id;

    public bool IsServing => node.IsUp && Membership is { Self.State: MemberState.Active, Refusal: null };

    public void Start(IdentityOptions identity, long now)
    {
        _identity = new ClusterIdentity(_stored, identity, Save, Log);
        var options = new MembershipOptions
        {
            Number = node.Number,
            ClusterName = ClusterName,
            Replicas = replicas,
            Interval = TimeSpan.FromMilliseconds(RoundMilliseconds),
            DownAfter = TimeSpan.FromSeconds(1),
            Seeds = Seeds,
            Memory = _memory,
            Nonce = (ulong)random.NextInt64(),
        };
        var seal = new DatagramSeal(ClusterSecret.Derive("", ClusterName, "gossip"), ClusterName, () => (ulong)random.NextInt64());
        Membership = new MembershipProtocol(options, _identity, seal, random, Log, now);
        Membership.Publish(MemberKey.Host, Encoding.UTF8.GetBytes(Address.Host), now);
        Membership.Publish(MemberKey.Ports, [(byte)Address.Port, 0, 0, 0, 0, 0, 0, 0], now);
        node.Start(Membership.View, now);
        _catchUp = new CatchUp(node.Replica, node.Keeper);
        Advance(now);
    }

    public void Kill() => node.Crash(losesTail: false);

    /// <summary>Has this node remove another, and stores that at once as a real node does.</summary>
    public string? Remove(GossipingNode other, long now, bool force = false)
    {
        string? error = Membership.Remove($"{other.Data.Number}", force ? 0 : node.Keeper.AtRisk.Count, now);
        Advance(now);
        return error;
    }

    public void Wipe()
    {
        node.Wipe();
        (_stored, _memory) = (Affiliation.None, PeerMemory.Empty);
    }

    /// <param name="isMarked">Whether a node that starts from the copy is told that it is one.</param>
    public void BackUp(bool isMarked = true)
    {
        node.BackUp();
        _backup = (isMarked ? new Affiliation(AffiliationStage.Restored, Id) : _stored, _memory);
    }

    public void Restore()
    {
        Assert.IsTrue(node.Restore());
        (_stored, _memory) = _backup;
    }

    /// <summary>Passes between membership and replication what the drivers of a real node do.</summary>
    public void Advance(long now)
    {
        Membership.Publish(MemberKey.Keeps, [(byte)node.Keeper.Keeps], now);
        _memory = PeerMemory.Parse(Membership.Memory.Format());
        if (node.View.Number != Membership.View.Number)
        {
            node.Follow(Membership.View, now);
        }

        node.MeshId = Membership is { IsAdmitted: true, Refusal: null } ? Id : null;
        node.Keeper.IsSettled = node.MeshId is not null && Membership.IsSettled(now);
        node.Keeper.AwaitsBackups = _identity.AwaitsBackups;
        _catchUp.IsBootstrapping = _stored.Stage != AffiliationStage.Member;
        if (node.Keeper.IsSettled && _catchUp.Look(node.View, node.Replicator.Sessions))
        {
            Membership.Enter(MemberState.Active, now);
        }

        if (_catchUp.IsDone)
        {
            _identity.NoteCaughtUp(node.Keeper.WithoutReplica.Count == 0);
        }
    }

    private static PeerAddress AddressOf(ushort number) => new($"node{number}", 1);

    private bool Save(Affiliation affiliation)
    {
        _stored = affiliation;
        return true;
    }
}
