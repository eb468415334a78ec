using System.Collections.Concurrent;
using Marekvs.Abstractions;
using Marekvs.Cluster.Gossip.Wire;

namespace Marekvs.Cluster.Gossip.Applying;

/// <summary>Measures the messages that have arrived and not yet reached their protocol. Any thread may call it.</summary>
internal sealed class UndeliveredMessages(PeerBudget budget)
{
    private readonly ConcurrentDictionary<ushort, long> _batchBytes = new();
    private long _bytes;
    private long _notificationBytes;
    private long _dropped;

    /// <summary>The size of all messages, each counted up to 4 MiB.</summary>
    public long Bytes => Interlocked.Read(ref _bytes);

    /// <summary>Batches of notifications that were not admitted.</summary>
    public long Dropped => Interlocked.Read(ref _dropped);

    /// <summary>The size of the batches of a peer's replication stream.</summary>
    public long BatchBytesOf(ushort node) => _batchBytes.GetValueOrDefault(node);

    /// <summary>Whether a message may be queued. Notifications have no flow control, so the excess is dropped.</summary>
    public bool Admit(byte[] message)
    {
        bool isFull = IsNotification(message) &&
            Interlocked.Read(ref _notificationBytes) >= Math.Min(Limits.NotificationsReceivedBytesMax, budget.SharedBytes);
        if (isFull)
        {
            Interlocked.Increment(ref _dropped);
        }

        return !isFull;
    }

    public void Add(ushort node, byte[] message) => Count(node, message, sign: 1);

    public void Remove(ushort node, byte[] message) => Count(node, message, sign: -1);

    private static bool IsNotification(byte[] message) =>
        message is [(byte)MessageKind.Published or (byte)MessageKind.Events or (byte)MessageKind.Usage, ..];

    private void Count(ushort node, byte[] message, long sign)
    {
        Interlocked.Add(ref _bytes, sign * (PeerBudget.WeightOf(message) + PeerBudget.MessageOverheadBytes));
        if (message is [(byte)MessageKind.Batch, ..])
        {
            _batchBytes.AddOrUpdate(node, static (_, change) => change, static (_, bytes, change) => bytes + change, sign * message.Length);
        }
        else if (IsNotification(message))
        {
            Interlocked.Add(ref _notificationBytes, sign * (message.LongLength + PeerBudget.MessageOverheadBytes));
        }
    }
}
