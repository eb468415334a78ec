using Marekvs.Abstractions;

namespace Marekvs.Cluster.Coordination;

/// <summary>Repeats a request to each connected peer that may hold its role, until it has answered yes or does not support it.</summary>
/// <param name="request">The request.</param>
/// <param name="node">The node.</param>
/// <param name="advance">Advances the whole protocol after a reply.</param>
internal sealed class PeerPoll(HandoffRequest request, IHandoffNode node, Action<long> advance)
{
    private Dictionary<ushort, Peer> _peers = [];

    public bool IsComplete => node.PeersOf(request.Role).All(HasAnswered);

    public bool IsUnsupported => _peers.Values.Any(static peer => peer.Answer == HandoffAnswer.Unsupported);

    /// <summary>Whether a peer has answered or is gone.</summary>
    public bool HasAnswered(ushort peer) =>
        _peers.GetValueOrDefault(peer) is { Answer: not HandoffAnswer.No } || !node.PeersOf(request.Role).Contains(peer);

    /// <summary>Discards all answers.</summary>
    public void Reset() => _peers.Clear();

    public void Tick(long now)
    {
        _peers = node.PeersOf(request.Role).ToDictionary(static number => number, number => _peers.GetValueOrDefault(number) ?? new Peer());
        foreach ((ushort number, Peer peer) in _peers.Where(pair => pair.Value.Answer == HandoffAnswer.No && now >= pair.Value.AskAt))
        {
            peer.AskAt = long.MaxValue;
            node.Send(number, request, (reply, at) =>
            {
                (peer.Answer, peer.AskAt) = (reply.Answer, at + Limits.HandoffRetryMilliseconds);
                advance(at);
            });
        }
    }

    private sealed class Peer
    {
        public HandoffAnswer Answer { get; set; }

        public long AskAt { get; set; }
    }
}
