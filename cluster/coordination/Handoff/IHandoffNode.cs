using Marekvs.Abstractions.Cluster;

namespace Marekvs.Cluster.Coordination;

/// <summary>The node as the handoff protocol sees it. Every member returns at once.</summary>
internal interface IHandoffNode
{
    ushort Self { get; }

    /// <summary>Whether the settings allow a global coordinator and the region is fully replicated.</summary>
    bool CanUseGlobal { get; }

    /// <summary>The prefixes by which calls are routed.</summary>
    GlobalPrefixes Prefixes { get; set; }

    /// <summary>Whether the settings enable a role.</summary>
    bool Supports(Role role);

    /// <summary>The connected peers that may hold a role.</summary>
    IReadOnlyList<ushort> PeersOf(Role role);

    /// <summary>The node that placement assigns a role to; 0 if none is reachable.</summary>
    ushort CoordinatorOf(Destination destination);

    /// <summary>Sends a request with the current generation. Its reply arrives later, once, and only after this node has applied the
    /// peer's earlier writes.</summary>
    void Send(ushort peer, HandoffRequest request, ReplyHandler replied);

    /// <summary>Returns a test for whether the coordinated calls now running on some partitions have ended.</summary>
    Func<bool> Drain(PartitionSet partitions);

    /// <summary>Placement or the policy may have changed: blocked calls have to be routed again.</summary>
    void Reroute();
}

internal delegate void ReplyHandler(HandoffReply reply, long now);

/// <summary>How a wait for the handoff protocol ended.</summary>
internal enum HandoffResult
{
    /// <summary>The call is to be routed again.</summary>
    Done,

    /// <summary>A peer does not take part, and the call has to do without it.</summary>
    Unavailable,

    /// <summary>The call must not run.</summary>
    TimedOut,
}
