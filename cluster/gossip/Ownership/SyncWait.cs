namespace Marekvs.Cluster.Gossip.Ownership;

/// <summary>Waits until some peers have on disk what they are known to have now. Before, nothing is let go of on their
/// word: if they lost power together, the last copy would have been this one.</summary>
internal sealed class SyncWait(params PeerHoldings[] peers)
{
    private readonly (PeerHoldings Peer, SyncRequests Syncs, ulong Number)[] _asked =
        Array.ConvertAll(peers, peer => (peer, peer.Syncs, peer.Syncs.Ask()));

    public bool IsOver => Array.TrueForAll(_asked, asked => asked.Syncs.Answered >= asked.Number);

    public bool HasActivePeer => Array.Exists(_asked, static asked => asked.Peer.IsActive);

    /// <summary>Whether a connection has ended on which an answer was to come.</summary>
    public bool IsBroken => Array.Exists(_asked, asked => asked.Peer.Syncs != asked.Syncs);
}
