using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Crdt;
using Marekvs.Cluster.Gossip.Ownership;

namespace Marekvs.Cluster.Gossip.Reads;

/// <summary>The connected peers in this node's region: the only ones that reads and locks wait for.</summary>
internal sealed class RegionPeers(PartitionKeeper partitions)
{
    private readonly HashSet<ushort> _connected = [];
    private volatile Origin[] _writers = [];

    public ClusterView? View { get; private set; }

    public PeerHoldings[] All { get; private set; } = [];

    /// <summary>Their origins, as far as they have reported. Any thread may read it.</summary>
    public IReadOnlyList<Origin> Writers => _writers;

    public bool IsConnected(ushort node) => _connected.Contains(node);

    public void Follow(ClusterView view)
    {
        View = view;
        Update();
    }

    public void Connect(ushort node)
    {
        _connected.Add(node);
        Update();
    }

    public void Disconnect(ushort node)
    {
        _connected.Remove(node);
        Update();
    }

    public void Tick()
    {
        int count = 0;
        bool isSame = true;
        foreach (PeerHoldings peer in All)
        {
            isSame &= peer.Origin is not { } origin || (count++ < _writers.Length && _writers[count - 1] == origin);
        }

        if (!isSame || count != _writers.Length)
        {
            _writers = [.. All.Select(static peer => peer.Origin).OfType<Origin>()];
        }
    }

    private void Update()
    {
        All = [.. partitions.Peers.Where(peer => IsConnected(peer.Node) && View?.IsInOtherRegion(peer.Node) != true)];
        Tick();
    }
}
