using Marekvs.Cluster.Gossip.Wire;
using Microsoft.Extensions.Logging;

namespace Marekvs.Cluster.Gossip.Membership;

/// <summary>
/// Tracks contact with nodes of another peer protocol. Anybody can cause a notice, which expires. Only a datagram that proves the
/// secret and names this process's session counts as a running peer, and can keep this node from serving or founding.
/// </summary>
internal sealed class ProtocolConflicts(ILogger logger)
{
    private const long LogEvery = 30_000;
    private const long RecentFor = 10_000;

    private long _logAt;
    private long _noticeUntil;
    private long _peerUntil;
    private string? _peerMismatch;

    /// <summary>Whether such a peer has answered since the start. Its cluster still exists while it is stopped for the upgrade.</summary>
    public bool HasSeenPeer => _peerMismatch is not null;

    public bool HasNoticeAt(long now) => now < _noticeUntil;

    /// <summary>The explanation while such a peer is running; otherwise null.</summary>
    public string? RunningPeerAt(long now) => now < _peerUntil ? _peerMismatch : null;

    public void Note(PeerAddress from, in Letter letter, long now)
    {
        _noticeUntil = now + RecentFor;
        if (letter.IsBound)
        {
            (_peerUntil, _peerMismatch) = (_noticeUntil, ProtocolMismatch.Describe(letter.Protocol));
        }

        if (now >= _logAt)
        {
            _logAt = now + LogEvery;
            logger.LogError("Refusing the node at {Address}, because {Reason}", from, ProtocolMismatch.Describe(letter.Protocol));
        }
    }
}
