using Marekvs.Abstractions;
using Marekvs.Cluster.Gossip.Wire;

namespace Marekvs.Cluster.Gossip.AntiEntropy;

/// <summary>The times and bounds of replication.</summary>
internal sealed record ReplicationOptions
{
    /// <summary>Sizes the buffers whose limits are not given.</summary>
    public PeerBudget Budget { get; init; } = PeerBudget.Unlimited;

    /// <summary>A batch is closed at about this size. The runtime treats arrays beyond 85,000 bytes as large: they are
    /// freed only by collecting everything, which costs more than all else that streams do.</summary>
    public int BatchBytes { get; init; } = 64 * 1024;

    /// <summary>Time from one batch to the next, so that what is written in quick succession goes out together.</summary>
    public long PaceMilliseconds { get; init; } = 1;

    /// <summary>Time from one acknowledgement to the next, unless the writer waits for it or much has come.</summary>
    public long AcknowledgeMilliseconds { get; init; } = 10;

    /// <summary>Journal bytes a peer may be behind before its stream waits for it.</summary>
    public long WindowBytes { get => field > 0 ? field : Budget.StreamWindowBytes; init; }

    /// <summary>The round-trip time that the windows are sized for. Between regions they grow in proportion beyond it.</summary>
    public long WindowRoundTripMilliseconds { get; init; } = 30;

    /// <summary>Journal bytes a peer may be behind before writes of clients wait for it.</summary>
    public long BacklogBytes { get; init; } = Limits.BacklogBytesMax;

    /// <summary>They do not wait for a peer that has been silent for so long: it may be dead, or cut off.</summary>
    public long SilentMilliseconds { get; init; } = 2000;

    /// <summary>Nor for one that has taken nothing in for so long, as when its disk is full.</summary>
    public long StalledMilliseconds { get; init; } = 3000;

    /// <summary>For so long a node is waited for that a peer has met. A link that is whole again is noticed within 1.5 s.</summary>
    public long ExpectedMilliseconds { get; init; } = 5000;

    /// <summary>Time between words of how far a journal is complete, while it grows now and then.</summary>
    public long BeatMilliseconds { get; init; } = 100;

    /// <summary>The same when it has not grown for a while.</summary>
    public long IdleBeatMilliseconds { get; init; } = 1000;

    /// <summary>How long that is.</summary>
    public long IdleAfterMilliseconds { get; init; } = 2000;

    /// <summary>Time between reports of what this node has applied.</summary>
    public long StatusMilliseconds { get; init; } = 250;

    /// <summary>The same while this node's journal does not grow.</summary>
    public long IdleStatusMilliseconds { get; init; } = 1000;

    /// <summary>Time after which a request that got no answer is made again.</summary>
    public long RetryMilliseconds { get; init; } = 500;

    /// <summary>Whether this node asks for relays. Tests of repair and of late streams turn it off.</summary>
    public bool UsesRelays { get; init; } = true;

    /// <summary>Time between comparisons with one peer.</summary>
    public long CompareMilliseconds { get; init; } = 1000;

    /// <summary>Time between comparisons of everything.</summary>
    public long CompareAllMilliseconds { get; init; } = 30_000;

    /// <summary>A comparison that makes no progress for so long is given up; at first sooner, when a message was lost more
    /// likely than that the peer needs so long.</summary>
    public long CompareTimeoutMilliseconds { get; init; } = 5000;

    /// <summary>Partitions looked at more closely in one comparison.</summary>
    public int CloserPartitions { get; init; } = 256;

    /// <summary>Of partitions that change all the time, how many take their turn to be looked at in one comparison: all have
    /// had it within nine minutes. Under load this is what costs most after the streams themselves.</summary>
    public int RestlessPartitions { get; init; } = 4;

    /// <summary>A message with records is closed at about this size, for the same reason.</summary>
    public int ChunkBytes { get; init; } = 64 * 1024;

    /// <summary>Bytes of records on their way to one peer, or being joined there.</summary>
    public long BulkWindowBytes { get => field > 0 ? field : Math.Min(1024 * 1024, Budget.WindowBytes); init; }

    /// <summary>A page of a key list is closed at about this size. The lists that a peer has yet to answer take one bulk window.</summary>
    public long KeyPageBytes { get => field > 0 ? field : Math.Max(1, BulkWindowBytes / 4); init; }

    /// <summary>Bytes a second sent for repair and bootstrap, to all peers together; 0 for no bound.</summary>
    public long BulkBytesPerSecond { get; init; }

    /// <summary>A bulk load ends when the journal of a peer has grown by so much since it began; with 0 there is none.</summary>
    public long LoadLagBytes { get; init; } = Limits.RetainedBytesMax / 2;

    /// <summary>The store is given no more of it at once, however much it could take.</summary>
    public long LoadBytesMax { get; init; } = long.MaxValue;

    /// <summary>A member without a connection counts as absent after this much silence. It only spares a brief
    /// reconnection the restart of the stable timestamp: any value is safe.</summary>
    public long AbsentAfterMilliseconds { get; init; } = 3000;

    /// <summary>The windows of all senders to one peer in another region, which is taken to have as much memory as this node.</summary>
    public long RegionWindowsBytes { get => field > 0 ? field : Math.Min(Limits.RegionWindowsBytesMax, Budget.SharedBytes); init; }

    /// <summary>A mistake that a test plants.</summary>
    public ExchangeFault Fault { get; init; }

    /// <summary>The factor by which the windows to a peer in another region grow.</summary>
    /// <param name="roundTrip">Milliseconds.</param>
    /// <param name="senders">Nodes outside that peer's region, which share its receive queue.</param>
    public int WindowScale(long roundTrip, int senders) => (int)Math.Max(1, Math.Min(
        roundTrip / WindowRoundTripMilliseconds, Math.Min(Limits.RegionWindowBytesMax, RegionWindowsBytes / senders) / WindowBytes));
}
