using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Crdt;
using Marekvs.Cluster.Gossip.AntiEntropy;
using Marekvs.Cluster.Gossip.Applying;
using Marekvs.Cluster.Gossip.Ownership;
using Marekvs.Cluster.Gossip.Wire;

namespace Marekvs.Cluster.Gossip.Replication;

/// <summary>Everything that goes on with one peer.</summary>
internal sealed class PeerSession(
    ushort node, IReplica replica, PartitionKeeper keeper, ReplicationOptions options, BackgroundReader background, ApplyQueues applies)
{
    public ushort Node => node;

    public StreamSender Sender { get; } = new(replica, options);

    public StreamReceiver Receiver { get; } = new(node, replica, keeper.Wants, options)
    {
        Applies = applies.Of(node, Lane.Prompt),
        Undelivered = applies.Undelivered,
    };

    public RelaySender Relay { get; } = new(replica, options);

    public PartitionComparison Comparison { get; } = new(replica, keeper.With(node), options, background) { Applies = applies.Of(node, Lane.Bulk) };

    public PartitionServer Server { get; } = new(replica, keeper.With(node), options, background);

    public Backlog Backlog { get; } = new(options);

    public bool IsConnected { get; set; }

    public bool IsInOtherRegion { get; set; }

    /// <summary>The newest report of what the peer has applied.</summary>
    public StatusMessage? Status { get; set; }

    /// <summary>Where the peer's journal ended when it first said so on this connection; -1 before.</summary>
    public long FirstEnd { get; set; } = -1;

    /// <summary>What this node had applied when the connection was made.</summary>
    public VersionVector AppliedAtConnect { get; set; } = new();

    /// <summary>Whether a report came on this connection.</summary>
    public bool HasReported { get; set; }

    /// <summary>Whether this node is applying the peer's stream.</summary>
    public bool IsApplying => IsConnected && HasReported && Receiver.Obstacle is null;

    /// <summary>When this node last reported to the peer, where its journal ended then, and the version of what it held.</summary>
    public (long At, long End, uint Holding) Reported { get; set; }

    /// <summary>The last request to sync that the peer was told is done.</summary>
    public ulong SyncDone { get; set; }

    /// <summary>Whether the next report cannot wait for its time.</summary>
    public bool IsStatusDue { get; set; }

    public long HeardAt { get; set; }

    /// <summary>Reports of the peer that are stamped in the future: the clocks disagree.</summary>
    public long Untimely { get; set; }
}
