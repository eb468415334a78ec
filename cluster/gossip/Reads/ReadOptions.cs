using Marekvs.Cluster.Gossip.Wire;

namespace Marekvs.Cluster.Gossip.Reads;

/// <summary>The times and bounds of reading keys from their owners.</summary>
internal sealed record ReadOptions
{
    /// <summary>About what a lease with a short name takes, with its index entries.</summary>
    public const int LeaseBytes = 256;

    /// <summary>Sizes the buffers whose limits are not given.</summary>
    public PeerBudget Budget { get; init; } = PeerBudget.Unlimited;

    /// <summary>How long a lease lasts.</summary>
    public long LeaseMilliseconds { get; init; } = 60_000;

    /// <summary>So long before its end a lease is renewed, if its key was used meanwhile.</summary>
    public long RenewBeforeMilliseconds { get; init; } = 15_000;

    /// <summary>From so many copies of one partition on the whole partition is leased instead of each key.</summary>
    public int WholePartitionFrom { get; init; } = 4096;

    /// <summary>So many keys are remembered after a glance, and copied when they are used again; 0 for no glances.</summary>
    public int RecentKeysMax { get; init; } = 500_000;

    /// <summary>Leases that one owner gives; the least recently renewed go first.</summary>
    public int LeasesMax { get => field > 0 ? field : LeasesIn(Budget.SharedBytes); init; }

    /// <summary>While more remote keys are cached, they are dropped after <see cref="DropBlindAfterMilliseconds"/> without use.</summary>
    public int CopiesMax { get => field > 0 ? field : LeasesIn(Budget.SharedBytes / 2); init; }

    /// <summary>The capacity of the lease table. Further keys stay in it only while they are in use.</summary>
    public int TrackedCopiesMax => 2 * CopiesMax;

    /// <summary>Names that these leases may take together, in bytes.</summary>
    public long LeasedNameBytesMax { get => field > 0 ? field : (long)LeasesIn(Budget.SharedBytes) * LeaseBytes; init; }

    /// <summary>An owner that has not answered for so long is not waited for: the next one is asked as well.</summary>
    public long NextOwnerMilliseconds { get; init; } = 300;

    /// <summary>The first read of a key asks the next owner sooner: after this time, or after three round trips.</summary>
    public long HedgeMilliseconds { get; init; } = 50;

    /// <summary>The size of the table of <see cref="WritePermits"/>, at four bytes each.</summary>
    public int PermitSlots { get => field > 0 ? field : Math.Min(2 * 1024 * 1024, 8 * LeasesIn(Budget.SharedBytes)); init; }

    /// <summary>So long an owner is looked for that can answer, before a key is answered from what is here: owners change,
    /// and who has just come back needs a moment. Owners that are gone for so long already are not looked for.</summary>
    public long PatienceMilliseconds { get; init; } = 1500;

    /// <summary>So long owners are waited for that are there and do not answer: one is busy, takes the partition
    /// over, or has yet to hear what this node wrote there.</summary>
    public long AnswerMilliseconds { get; init; } = 10_000;

    /// <summary>So long a comparison may take to close a hole that an owner has in what this node wrote, while a call
    /// waits.</summary>
    public long HoleMilliseconds { get; init; } = 3000;

    /// <summary>Time between looks for an owner that can answer.</summary>
    public long RetryMilliseconds { get; init; } = 50;

    /// <summary>Where no owner can be reached a key is answered from what is here for so long before they are tried again.
    /// </summary>
    public long AloneMilliseconds { get; init; } = 1000;

    /// <summary>A copy that was not used for so long is dropped.</summary>
    public long DropAfterMilliseconds { get; init; } = 60_000;

    /// <summary>The same for a copy that holds only blind writes; the owners have normally confirmed them by then.</summary>
    public long DropBlindAfterMilliseconds { get; init; } = 3000;

    /// <summary>The same for a copy that a sweep has found, and which may have been unused for a whole sweep.</summary>
    public long DropStrayAfterMilliseconds => DropAfterMilliseconds / 4;

    /// <summary>The same while the lease table exceeds its capacity.</summary>
    public long EvictAfterMilliseconds => DropBlindAfterMilliseconds / 6;

    /// <summary>Time between signs of life of one who has given leases.</summary>
    public long BeatMilliseconds { get; init; } = 250;

    /// <summary>Leases of one who is silent for so long do not count.</summary>
    public long SilenceMilliseconds { get; init; } = 3000;

    /// <summary>A message with records is closed at about this size.</summary>
    public int ChunkBytes { get; init; } = 128 * 1024;

    /// <summary>What has changed in one partition is told in one message, up to about this size. Where it is more the
    /// copies are fetched again, so that nobody reads half of it.</summary>
    public int TogetherBytes { get; init; } = 4 * 1024 * 1024;

    /// <summary>Bytes under way to one asker.</summary>
    public long WindowBytes { get => field > 0 ? field : Budget.StreamWindowBytes; init; }

    /// <summary>Pieces of one key under way. Each takes milliseconds to join, and what clients wait for stands behind them.</summary>
    public int PiecesUnderWayMax { get; init; } = 4;

    /// <summary>Changed records that may wait for one holder; one that is slower than that loses its leases.</summary>
    public int ChangesMax { get; init; } = 65_536;

    /// <summary>Bytes of their names.</summary>
    public long ChangesBytesMax { get => field > 0 ? field : Math.Min(32 * 1024 * 1024, Budget.QueueBytes); init; }

    /// <summary>Fetches that one asker may have waiting here; more are refused.</summary>
    public int FetchesMax { get; init; } = 65_536;

    /// <summary>Messages with records for one asker in one turn: each may have to be read from disk.</summary>
    public int MessagesPerTurn { get; init; } = 128;

    /// <summary>Keys that are loaded for one asker ahead of its window. Their sizes are not known beforehand.</summary>
    public int LoadsAheadMax => (int)Math.Clamp(Budget.WindowBytes / (2 * ChunkBytes), 8, 128);

    /// <summary>Time between looks at what owners have of what was written here.</summary>
    public long SeenMilliseconds { get; init; } = 1000;

    /// <summary>Journal bytes looked through for changes at once.</summary>
    public long ChangesBytes { get; init; } = 8 * 1024 * 1024;

    /// <summary>Copies that are renewed, dropped or taken over in one turn: many are due at one time after a hand-over.</summary>
    public int CopiesPerTurn { get; init; } = 128;

    /// <summary>Copies that are read from the store at one time to be dropped; the reads of clients stand behind them.</summary>
    public int DropsAheadMax { get; init; } = 32;

    /// <summary>Time between looks for copies that nobody remembers.</summary>
    public long SweepMilliseconds { get; init; } = 1000;

    /// <summary>Partitions looked through at once: all of them in 64 s.</summary>
    public int SweepPartitions { get; init; } = 64;

    /// <summary>A call that has not run so long after it asked for a fence is refused: sooner than a node that has sent
    /// it here would be in doubt.</summary>
    public long FenceMilliseconds { get; init; } = 8000;

    /// <summary>Fences that one peer may ask for at one time.</summary>
    public int FencesMax { get; init; } = 512;

    /// <summary>Surveys that may wait for this node's answer; more are taken when they are asked again.</summary>
    public int SurveysMax { get; init; } = 1024;

    /// <summary>Readers of the store that list keys at one time; calls need the others.</summary>
    public int ListingsAtOnce { get; init; } = 2;

    /// <summary>Queries of modules that this node answers at one time.</summary>
    public int ModuleQueriesAtOnce { get; init; } = 32;

    /// <summary>Events are dropped while so many bytes wait for the protocol thread.</summary>
    public long EventBytesMax { get; init; } = 8 * 1024 * 1024;

    /// <summary>A mistake that a test plants.</summary>
    public ReadFault Fault { get; init; }

    private static int LeasesIn(long bytes) => (int)Math.Min(1_000_000, bytes / LeaseBytes);
}
