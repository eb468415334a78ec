using Marekvs.Abstractions.Cluster;

namespace Marekvs.Cluster.Gossip.Ownership;

/// <summary>The holdings of all known peers, and which of them are in this node's region.</summary>
internal sealed class PeerDirectory
{
    private readonly Dictionary<ushort, PeerHoldings> _byNode = [];

    public IReadOnlyDictionary<ushort, PeerHoldings> ByNode => _byNode;

    /// <summary>Ordered by node ID.</summary>
    public PeerHoldings[] All { get; private set; } = [];

    public PeerHoldings[] Regional { get; private set; } = [];

    public PartitionSet HeldAnywhere => HeldBy(All);

    public PartitionSet HeldInRegion => HeldBy(Regional);

    public PartitionSet ServedAnywhere => HeldBy(All.Where(peer => peer.IsServing));

    public PartitionSet ServedInRegion => HeldBy(Regional.Where(peer => peer.IsServing));

    public PeerHoldings GetOrAdd(ushort node)
    {
        if (!_byNode.TryGetValue(node, out PeerHoldings? peer))
        {
            _byNode.Add(node, peer = new PeerHoldings(node));
            Sort();
        }

        return peer;
    }

    public void Follow(ClusterView view)
    {
        string region = view.Self.Region;
        foreach (ClusterMember member in view.Members.Where(m => !m.IsSelf))
        {
            PeerHoldings peer = GetOrAdd(member.Origin.Node);
            (peer.IsServing, peer.IsInOtherRegion) = (member.State is MemberState.Active or MemberState.Leaving, member.Region != region);
            peer.IsActive = member.State == MemberState.Active;
        }

        Sort();
    }

    public int HoldersInRegion(ushort partition)
    {
        int holders = 0;
        foreach (PeerHoldings peer in Regional)
        {
            holders += peer.Holds(partition) ? 1 : 0;
        }

        return holders;
    }

    private static PartitionSet HeldBy(IEnumerable<PeerHoldings> peers) => peers.Aggregate(PartitionSet.None, (held, peer) => held.Union(peer.Held));

    private void Sort()
    {
        All = [.. _byNode.Values.OrderBy(peer => peer.Node)];
        Regional = Array.FindAll(All, peer => !peer.IsInOtherRegion);
    }
}
