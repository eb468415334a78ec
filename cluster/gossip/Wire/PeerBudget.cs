using Marekvs.Abstractions;

namespace Marekvs.Cluster.Gossip.Wire;

/// <summary>Divides the heap among the buffers and tables that serve peers. A peer is assumed to have as much. Any thread may ask.</summary>
/// <param name="heapBytes">The heap's current share of the memory budget.</param>
internal sealed class PeerBudget(Func<long> heapBytes)
{
    /// <summary>About what a queued message takes besides its content.</summary>
    public const int MessageOverheadBytes = 64;

    /// <summary>A queued message counts up to this size, so that one very large value is not taken for a flood.</summary>
    public const int MessageWeightMax = 4 * 1024 * 1024;

    private const int WindowsPerQueue = 4;

    /// <summary>Leaves each buffer its own maximum.</summary>
    public static PeerBudget Unlimited => new(static () => long.MaxValue);

    /// <summary>The number of other members.</summary>
    public int Peers { get; set; }

    /// <summary>For a queue or table that all peers share.</summary>
    public long SharedBytes => heapBytes() / Limits.PeerHeapShare;

    /// <summary>For one flow control window to one peer.</summary>
    public long WindowBytes => Math.Max(
        Limits.WindowBytesMin, heapBytes() / Limits.WindowHeapShare * Limits.FullWindowPeersMax / Math.Max(Peers, Limits.FullWindowPeersMax));

    /// <summary>For the replication stream and for remote reads, which gain nothing from more within a region.</summary>
    public long StreamWindowBytes => Math.Min(Limits.WindowBytesMax, WindowBytes);

    /// <summary>For what waits for one peer. It exceeds the windows of the stream, remote reads and forwarding together.</summary>
    public long QueueBytes => WindowsPerQueue * WindowBytes;

    /// <summary>What a message counts in a queue.</summary>
    public static int WeightOf(byte[] message) => Math.Min(message.Length, MessageWeightMax);
}
