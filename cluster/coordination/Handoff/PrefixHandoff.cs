using Marekvs.Abstractions;
using Marekvs.Abstractions.Cluster;
using Microsoft.Extensions.Logging;

namespace Marekvs.Cluster.Coordination;

/// <summary>Changes the global prefixes, which moves keys between roles. This node starts no coordinated call until the peers of all
/// regions have the same prefixes and have drained the calls that they had started.</summary>
/// <param name="node">The node.</param>
/// <param name="advance">Advances the whole protocol after a reply.</param>
/// <param name="logger">Receives warnings.</param>
internal sealed class PrefixHandoff(IHandoffNode node, Action<long> advance, ILogger logger)
{
    private volatile PeerPoll? _poll;
    private long _since;

    /// <summary>Any thread may read it.</summary>
    public bool IsPending => _poll is not null;

    public void Begin(GlobalPrefixes prefixes, long now)
    {
        // A call that reads the new prefixes must find the handoff pending.
        (_poll, _since) = (new PeerPoll(new PrefixRequest(prefixes.Text), node, advance), now);
        node.Prefixes = prefixes;
    }

    public void Tick(long now)
    {
        if (_poll is not { } poll)
        {
            return;
        }

        poll.Tick(now);
        if (poll.IsComplete)
        {
            _poll = null;
        }
        else if (now - _since >= Limits.CoordinatorDisagreementMillisecondsMax)
        {
            logger.LogWarning(
                "Assuming a network partition: node {Node} did not confirm the new value of routing.global in time",
                node.PeersOf(Role.CrossRegionCoordinator).FirstOrDefault(peer => !poll.HasAnswered(peer)));
            _poll = null;
        }
    }

    /// <summary>Returns a test for whether a peer's request can be confirmed; null if this node has other prefixes.</summary>
    public Func<bool>? Drain(PrefixRequest request) => request.Prefixes == node.Prefixes.Text ? node.Drain(PartitionSet.All) : null;
}
