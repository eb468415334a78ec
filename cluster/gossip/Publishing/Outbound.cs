using Marekvs.Abstractions.Messaging;
using Marekvs.Cluster.Gossip.Replication;
using Marekvs.Cluster.Gossip.Wire;

namespace Marekvs.Cluster.Gossip.Publishing;

/// <summary>
/// Published messages that wait for the thread that talks to the peers. Who publishes never waits: what is more than may
/// wait is dropped and counted, and what no peer listens to is not even copied.
/// </summary>
/// <param name="budget">Limits the queue.</param>
/// <param name="hasWork">Called when there is something again.</param>
internal sealed class Outbound(PeerBudget budget, Action hasWork)
{
    /// <summary>Bytes that may wait; one message may, whatever its size.</summary>
    public const long BytesMax = 32 * 1024 * 1024;

    private readonly BestEffortQueue<PublishedItem> _queue = new(() => Math.Min(BytesMax, budget.SharedBytes));
    private Wanted _wanted = new(InterestFilter.For(0), []);

    /// <summary>Messages that found no room.</summary>
    public long Dropped => _queue.Dropped;

    /// <summary>Sets what any of the peers listens to.</summary>
    public void Want(InterestFilter filter, List<byte[]> prefixes) =>
        Volatile.Write(ref _wanted, new Wanted(filter, prefixes));

    public void Add(SubscriptionKind kind, ReadOnlySpan<byte> channel, ReadOnlySpan<byte> message)
    {
        Wanted wanted = Volatile.Read(ref _wanted);
        ulong hash = ChannelHash.Of(kind, channel);
        if ((wanted.Filter.MayHave(hash) || PeerInterest.Begins(channel, wanted.Prefixes)) && _queue.Admit((long)channel.Length + message.Length))
        {
            PublishedItem item = PublishedMessages.Encode(kind, hash, channel, message);
            _queue.Add(item, item.Bytes.Length + PeerBudget.MessageOverheadBytes);
            hasWork();
        }
    }

    public bool TryTake(out PublishedItem item) => _queue.TryTake(out item);

    private sealed record Wanted(InterestFilter Filter, List<byte[]> Prefixes);
}
