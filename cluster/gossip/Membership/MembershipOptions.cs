using Marekvs.Cluster.Gossip.Wire;

namespace Marekvs.Cluster.Gossip.Membership;

/// <summary>What membership is made with.</summary>
internal sealed record MembershipOptions
{
    /// <summary>This node's number.</summary>
    public required ushort Number { get; init; }

    /// <summary>Part of the identity of every member.</summary>
    public required string ClusterName { get; init; }

    /// <summary>The configured region; empty for none.</summary>
    public string Region { get; init; } = "";

    /// <summary>Replicas of every partition in each region.</summary>
    public int Replicas { get; init; } = 3;

    public TimeSpan Interval { get; init; } = TimeSpan.FromMilliseconds(500);

    public TimeSpan DownAfter { get; init; } = TimeSpan.FromSeconds(5);

    public IReadOnlyList<PeerAddress> Seeds { get; init; } = [];

    /// <summary>The addresses of a name, without waiting; none while it does not resolve.</summary>
    public Func<PeerAddress, IReadOnlyList<PeerAddress>> Resolve { get; init; } = static peer => [peer];

    /// <summary>How long a starting node that expects peers listens in vain before it goes on alone; at least six rounds.</summary>
    public TimeSpan AloneAfter { get; init; }

    /// <summary>What an earlier life of this node left on disk.</summary>
    public PeerMemory Memory { get; init; } = PeerMemory.Empty;

    /// <summary>The nodes whose writes are here: they count as members when nobody wrote down who was one.</summary>
    public IReadOnlyList<ushort> Writers { get; init; } = [];

    /// <summary>Decides between processes that began in one millisecond.</summary>
    public ulong Nonce { get; init; }
}

/// <summary>A datagram to send.</summary>
/// <param name="To">Where.</param>
/// <param name="Bytes">What.</param>
internal readonly record struct OutgoingDatagram(PeerAddress To, byte[] Bytes);
