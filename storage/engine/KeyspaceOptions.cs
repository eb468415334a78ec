using Marekvs.Abstractions;

namespace Marekvs.Storage.Engine;

/// <summary>When an acknowledged write is safe against power loss; against a kill it always is.</summary>
public enum SyncMode
{
    /// <summary>In the background, every <see cref="KeyspaceOptions.SyncInterval"/>.</summary>
    Interval,

    /// <summary>Before the reply leaves, many connections sharing one sync.</summary>
    Always,

    /// <summary>When the operating system pleases.</summary>
    No,
}

/// <summary>What the keyspace is opened with.</summary>
public sealed class KeyspaceOptions
{
    /// <summary>The default of <see cref="WriteLimit"/>: about two million short elements.</summary>
    public const long DefaultWriteLimit = 512L * 1024 * 1024;

    /// <summary>Directory of the journal; the caller holds it for this process alone.</summary>
    public required string JournalDirectory { get; init; }

    /// <summary>Where it is kept which record kinds are in use. Null: all are, for no other node has a say.</summary>
    public string? RecordKindsFile { get; init; }

    /// <summary>This node's number.</summary>
    public ushort Node { get; init; } = 1;

    /// <summary>Shards; one writer each.</summary>
    public int Shards { get; init; } = 2;

    /// <summary>The most threads that fill the batches of a checkpoint.</summary>
    public int CheckpointWriters { get; init; } = 1;

    /// <summary>Databases that clients may select.</summary>
    public int Databases { get; init; } = 16;

    /// <summary>Bytes that resident data may take.</summary>
    public long MemoryMax { get; init; } = 1L << 30;

    /// <summary>The memory that the writes of one command, transaction or script may take.</summary>
    public long WriteLimit { get; init; } = DefaultWriteLimit;

    /// <summary>When writes reach the disk.</summary>
    public SyncMode Sync { get; init; } = SyncMode.Interval;

    /// <summary>The window of <see cref="SyncMode.Interval"/>.</summary>
    public TimeSpan SyncInterval { get; init; } = TimeSpan.FromMilliseconds(128);

    /// <summary>Bytes of one journal segment.</summary>
    public int SegmentBytes { get; init; } = 64 * 1024 * 1024;

    /// <summary>Whether the disk space that deletes need is preallocated, so that no other program can take it.</summary>
    public bool HoldsDiskReserve { get; init; }

    /// <summary>A checkpoint begins at least this often while there is something to write.</summary>
    public TimeSpan CheckpointInterval { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>Takes the place of <see cref="CheckpointInterval"/> while much is written, if it is longer.</summary>
    public TimeSpan CheckpointIntervalUnderLoad { get; init; }

    /// <summary>How long closing may take for a last checkpoint; what it does not write is replayed at the next start.
    /// </summary>
    public TimeSpan CloseWithin { get; init; } = TimeSpan.FromSeconds(20);

    /// <summary>A checkpoint begins when this much journal was written since the last.</summary>
    public long CheckpointBytes { get; init; } = 256L * 1024 * 1024;

    /// <summary>Elements up to which a collection is resident as a whole.</summary>
    public int ResidentElementsMax { get; init; } = 4096;

    /// <summary>Threads that bring data in from the store.</summary>
    public int ReaderThreads { get; init; } = 4;

    /// <summary>How far ahead of this node's clock a peer may stamp what it writes.</summary>
    public TimeSpan ClockSkewMax { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>Bytes of the journal kept for peers that are behind; beyond, anti-entropy brings them up to date.
    /// </summary>
    public long RetainBytes { get; init; } = Limits.RetainedBytesMax;

    /// <summary>Whether the journal is also kept, within <see cref="RetainBytes"/>, until <see cref="Keyspace.Archive"/> has handed it out.</summary>
    public bool IsArchived { get; init; }

    /// <summary>Records read again in a second, in the background, to see that digests are right; 0 for none.</summary>
    public int ScrubRecordsPerSecond { get; init; } = 1000;

    /// <summary>All records are read again at most this often.</summary>
    public TimeSpan ScrubInterval { get; init; } = TimeSpan.FromMinutes(1);

    /// <summary>Follows the opening; null when nobody does.</summary>
    public KeyspaceOpening? Opening { get; init; }

    /// <summary>What the keyspace asks of its cluster: one that is yet to be opened has a new object, and answers
    /// later.
    /// </summary>
    public ClusterKnowledge Cluster { get; init; } = ClusterKnowledge.Alone;

    /// <summary>Connects the extension points of modules; null if there are none.</summary>
    public ModuleServices? Modules { get; init; }

    /// <summary>Cut the journal at damage that would otherwise stop the start.</summary>
    public bool Repair { get; init; }

    /// <summary>Whether timers run by themselves; tests that own the clock call <see cref="Keyspace.TickAsync"/>.
    /// </summary>
    public bool BackgroundWork { get; init; } = true;

    /// <summary>Whether background work runs on the thread that asks for it, so that a simulation can be repeated.
    /// </summary>
    internal bool RunsInline { get; init; }

    /// <summary>Whether every write packs the keys of earlier ones, so that tests with few keys meet dirty blocks.</summary>
    internal bool PacksEagerly { get; init; }

    /// <inheritdoc cref="KeyspaceData.PagesEagerly"/>
    internal bool PagesEagerly { get; init; }

    /// <inheritdoc cref="KeyspaceData.CommitsEachPartition"/>
    internal bool CommitsEachPartition { get; init; }

    /// <summary>The partitions that may have keys. A simulation in which they move takes few.</summary>
    internal Abstractions.Cluster.PartitionSet Partitions { get; init; } = Abstractions.Cluster.PartitionSet.All;

    /// <summary>Mistakes that a test plants before the journal is replayed.</summary>
    internal ReplicationFault Faults { get; init; }

    /// <summary>Syncs a file of the journal; the system's way when not given.</summary>
    internal FileSync? SyncFile { get; init; }

    /// <summary>Asked before calls take much memory.</summary>
    internal HeapRoom Room { get; init; } = HeapRoom.OfProcess;

    /// <summary>Records above which a result or a delete counts as large; null to go by its size.</summary>
    internal int? LargeKeyRecords { get; init; }

    /// <summary>Bytes above which repair sends a value in parts, for tests.</summary>
    internal int? SentWholeBytes { get; init; }

    /// <inheritdoc cref="LargeKeyLimits.SplitsEveryEntry"/>
    internal bool SplitsEveryEntry { get; init; }

    /// <summary>See <see cref="Limits.RangeTombstoneElementsMin"/>; tests lower it.</summary>
    internal int RangeTombstoneElements { get; init; } = Limits.RangeTombstoneElementsMin;

    /// <summary>Bytes that one entry of the journal may have.</summary>
    internal int EntryBytesMax { get; init; } = Limits.EntryBytesMax;

    /// <summary>Receives keyspace notifications of enabled classes after their call committed.</summary>
    public KeyspaceEventSink? EventSink { get; init; }

    /// <summary>Receives the elements that they are about, while a channel for those is enabled.</summary>
    public SubkeyEventSink? SubkeySink { get; init; }
}
