using Marekvs.Abstractions;
using Marekvs.Abstractions.Cluster;
using Marekvs.Cluster.Gossip.Wire;

namespace Marekvs.Cluster.Gossip.Applying;

/// <summary>One <see cref="ApplyQueue"/> for each lane of each peer, created with these arguments.</summary>
internal sealed class ApplyQueues(IReplica replica, Action<ApplyQueue>? schedule = null, int inlineBytes = Limits.InlineApplyBytesMax)
{
    private readonly Dictionary<(ushort, Lane), ApplyQueue> _queues = [];

    /// <summary>What waits before these queues, in the transport's inbox and the <see cref="OrderedInbox"/>.</summary>
    public UndeliveredMessages Undelivered { get; init; } = new(PeerBudget.Unlimited);

    public ApplyQueue Of(ushort node, Lane lane) => _queues.TryGetValue((node, lane), out ApplyQueue? queue)
        ? queue
        : _queues[(node, lane)] = new ApplyQueue(replica, schedule, inlineBytes);
}
