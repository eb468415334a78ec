using Marekvs.Abstractions;
using Marekvs.Cluster.Gossip.Wire;

namespace Marekvs.Cluster.Gossip.Routing;

/// <summary>The times and bounds of routing.</summary>
internal sealed record RoutingOptions
{
    /// <summary>Sizes the buffers whose limits are not given.</summary>
    public PeerBudget Budget { get; init; } = PeerBudget.Unlimited;

    /// <summary>A command that does not wait for keys and is not answered for so long is in doubt, though its node is
    /// connected.</summary>
    public long AnswerMilliseconds { get; init; } = 10_000;

    /// <summary>The interval at which a long-running command restarts that timeout.</summary>
    public long KeepAliveMilliseconds { get; init; } = 1000;

    /// <summary>The largest command that is sent.</summary>
    public int RequestBytesMax { get; init; } = Limits.EntryBytesMax;

    /// <summary>See <see cref="RequestWindow"/>.</summary>
    public long WindowBytes { get => field > 0 ? field : Budget.WindowBytes; init; }

    /// <summary>Messages are held back while so many bytes wait for the network.</summary>
    public long BacklogBytesMax { get; init; } = 16 * 1024 * 1024;

    /// <summary>A reply is sent in parts of this size, one after the other.</summary>
    public int PartBytes { get; init; } = 512 * 1024;

    /// <summary>The largest reply that is taken.</summary>
    public uint ReplyBytesMax { get; init; } = 1024 * 1024 * 1024;

    /// <summary>Commands of one peer that may be under way here: more than a node has clients, for what is refused runs
    /// at its sender.</summary>
    public int RunsMax { get; init; } = 1024 * 1024;

    /// <summary>Bytes of replies that may be held here for one peer; its next commands wait until it has them.</summary>
    public long HeldBytesMax { get => field > 0 ? field : Math.Min(64 * 1024 * 1024, Budget.QueueBytes); init; }

    /// <summary>See <see cref="ReplyWindow"/>. It fills before <see cref="HeldBytesMax"/> holds up commands with small replies too.</summary>
    public long ReplyWindowBytes => HeldBytesMax / 2;
}
