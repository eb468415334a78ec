using Marekvs.Abstractions.Cluster;
using Marekvs.Cluster.Gossip.AntiEntropy;

namespace Marekvs.Cluster.Gossip.Replication;

/// <summary>
/// How far this node's journal may run ahead of one peer.
/// <code>
/// bound = acknowledged + BacklogBytes + arrears
/// </code>
/// Only a peer that takes the journal in is waited for. What piled up while it did not are its arrears: they stop no
/// write, and a quarter of what it acknowledges from then on goes to pay them off.
/// </summary>
/// <remarks>The journal also holds the writes of other nodes, which can keep it beyond the bound. So that they do not starve this
/// node's clients, those then get a credit of half of what is sent to the peer. Their own backlog still shrinks.</remarks>
internal sealed class Backlog(ReplicationOptions options)
{
    private const int RepaidOneIn = 4;

    private long _acknowledged;
    private long _movedAt;
    private long _arrears;
    private long _credit;
    private long _balance;
    private bool _isAwaited;

    /// <summary>The position beyond which writes wait for the peer; <see cref="long.MaxValue"/> when none do.</summary>
    /// <param name="journal">This node's journal.</param>
    /// <param name="sender">The stream to the peer.</param>
    /// <param name="heardAt">When something came from it last.</param>
    /// <param name="now">Milliseconds.</param>
    public long Bound(IJournalSource journal, StreamSender sender, long heardAt, long now)
    {
        long moved = Math.Max(0, sender.Acknowledged - _acknowledged);
        _acknowledged = sender.Acknowledged;
        if (moved > 0 || sender.Lag <= 0)
        {
            long excess = sender.Lag - options.BacklogBytes;
            _arrears = Math.Max(0, _isAwaited ? _arrears - (moved / RepaidOneIn) : excess);
            (_movedAt, _isAwaited) = (now, true);
        }

        _isAwaited &= sender.IsStreaming && now - heardAt < options.SilentMilliseconds &&
            now - _movedAt < options.StalledMilliseconds;
        long bound = _isAwaited ? _acknowledged + options.BacklogBytes + _arrears : long.MaxValue;
        (long end, long balance) = (journal.End.Position, (sender.SentBytes / 2) - journal.OwnBytes);
        _credit = end > bound ? Math.Min(_credit + balance - _balance, options.WindowBytes) : 0;
        _balance = balance;
        return _credit > 0 ? end + _credit : bound;
    }
}
