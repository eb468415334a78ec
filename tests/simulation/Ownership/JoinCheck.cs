namespace Marekvs.Simulation.Tests.Ownership;

/// <summary>Joined means joined: a node that begins to serve has, in each partition that it holds, what those who hold
/// it in its region had when the node started.</summary>
/// <param name="cluster">The cluster.</param>
/// <param name="keys">Keys that must be there.</param>
internal sealed class JoinCheck(MovingCluster cluster, IReadOnlyList<string> keys)
{
    private readonly Dictionary<SimulatedNode, Copy[]> _had = [];

    public void Started(SimulatedNode node) => _had[node] =
    [
        .. cluster.Active.SelectMany(peer => keys.Where(key => Has(peer, key)).Select(key => new Copy(peer, peer.Life, key))),
    ];

    public void Joined(SimulatedNode node)
    {
        foreach ((SimulatedNode peer, int life, string key) in _had.GetValueOrDefault(node, []))
        {
            bool isInReach = peer.Life == life && peer.Region == node.Region && node.Keeper.Peers.Any(
                known => known.Node == peer.Number && known.IsServing && known.Holds(MovingCluster.PartitionOf(key)));
            Assert.IsFalse(
                isInReach && keys.Contains(key) && Has(peer, key) && MovingCluster.Holds(node, key) && !Has(node, key),
                $"{node} has joined without {key}, which {peer} had");
        }
    }

    private static bool Has(SimulatedNode node, string key) =>
        MovingCluster.Holds(node, key) &&
        node.Replica.Copies.HashOf(MovingCluster.PartitionOf(key), System.Text.Encoding.Latin1.GetBytes(key)) != 0;

    private sealed record Copy(SimulatedNode Peer, int Life, string Key);
}
