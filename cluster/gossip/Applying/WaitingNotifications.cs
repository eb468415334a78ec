using Marekvs.Abstractions;
using Marekvs.Cluster.Gossip.Wire;

namespace Marekvs.Cluster.Gossip.Applying;

/// <summary>
/// Bounds the pub/sub messages, key events and usage reports that have arrived and are not yet delivered. They have no flow control,
/// and wait behind their peer's writes. Other messages are ignored. Any thread may call it.
/// </summary>
internal sealed class WaitingNotifications(HeapRoom heap)
{
    private const int MessageOverheadBytes = 64;

    private long _bytes;
    private long _dropped;

    /// <summary>In batches.</summary>
    public long Dropped => Interlocked.Read(ref _dropped);

    /// <summary>Whether a message that has arrived may be queued. A refusal counts as dropped.</summary>
    public bool Admit(byte[] message)
    {
        bool isFull = WeightOf(message) > 0 &&
            Interlocked.Read(ref _bytes) >= Math.Min(Limits.NotificationsReceivedBytesMax, heap.Capacity / Limits.NotificationHeapShare);
        if (isFull)
        {
            Interlocked.Increment(ref _dropped);
        }

        return !isFull;
    }

    public void Add(byte[] message) => Interlocked.Add(ref _bytes, WeightOf(message));

    public void Remove(byte[] message) => Interlocked.Add(ref _bytes, -WeightOf(message));

    private static long WeightOf(byte[] message) =>
        message is [(byte)MessageKind.Published or (byte)MessageKind.Events or (byte)MessageKind.Usage, ..]
            ? (long)message.Length + MessageOverheadBytes
            : 0;
}
