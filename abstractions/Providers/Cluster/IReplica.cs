using Marekvs.Abstractions.Crdt;

namespace Marekvs.Abstractions.Cluster;

/// <summary>What the cluster asks of this node.</summary>
public interface IReplica
{
    /// <summary>This node's origin.</summary>
    Origin Origin { get; }

    /// <summary>Tells this node's journal from every other, also from one it had before.</summary>
    Guid JournalIdentity { get; }

    /// <summary>A hash of the record kinds in use.</summary>
    ulong RecordFingerprint { get; }

    /// <summary>The record kinds this node knows.</summary>
    IRecordKinds Kinds { get; }

    /// <summary>What this node has applied, without a gap, in every partition.</summary>
    VersionVector Applied { get; }

    /// <summary>A later stamp says that its node's clock and this one's disagree.</summary>
    Stamp LatestAcceptable { get; }

    /// <summary>Deadlines up to here have passed by this node's clock, which may be behind its stamps.</summary>
    Stamp ExpiredThrough { get; }

    /// <summary>About how many tombstones it has, in memory and in the store.</summary>
    long TombstoneCount => 0;

    /// <summary>Sees to it that the journal is synced up to a position, and does not wait for that.</summary>
    /// <param name="position">The position.</param>
    /// <returns>Whether it is by now, or this node is set not to sync.</returns>
    bool TrySync(long position);

    /// <summary>Whether what peers sent has outgrown the bound of memory, and a checkpoint has yet to make room. More is taken in,
    /// but should not be asked for.</summary>
    bool AwaitsStore { get; }

    /// <summary>How the node came to its data.</summary>
    ReplicaStart Start { get; }

    /// <summary>Up to when the data that the node started with has its own writes.</summary>
    Stamp ClosedAtStart { get; }

    /// <summary>False while its journal refuses writes, as on a full disk.</summary>
    bool IsWritable { get; }

    /// <summary>What it sends.</summary>
    IJournalSource Journal { get; }

    /// <summary>What it takes in from the journals of peers.</summary>
    IStreamTarget Streams { get; }

    /// <summary>Passes other nodes' journal entries on, and applies those that peers pass on.</summary>
    IEntryRelay Relay { get; }

    /// <summary>What it compares with peers.</summary>
    IPartitionStore Partitions { get; }

    /// <summary>Fills it faster than comparisons do; null where its store cannot.</summary>
    IBulkLoader? Loader { get; }

    /// <summary>What it copies, key by key, from peers and lets them copy.</summary>
    IKeyCopies Copies { get; }

    /// <summary>Its recent writes, for consistent reads in a sharded cluster.</summary>
    IWriteHistory History { get; }

    /// <summary>Its input to eviction; null if it never evicts.</summary>
    IKeyUsage? Usage { get; }

    /// <summary>Which partitions it keeps.</summary>
    IPartitionHoldings Holdings { get; }

    /// <summary>Goes on under a new origin, because writes of its own past may be missing here. Nothing happens when
    /// the node already has this incarnation or a later one.</summary>
    /// <param name="incarnation">The incarnation.</param>
    /// <param name="isComplete">Whether all that was ever written under the number given up is here.</param>
    void TakeIncarnation(ushort incarnation, bool isComplete);

    /// <summary>Like <see cref="TakeIncarnation"/>, but does not wait for the disk. Nothing may be sent to peers while
    /// <see cref="IsSavingIncarnation"/> is true.</summary>
    /// <param name="incarnation">The incarnation.</param>
    /// <param name="isComplete">Whether all that was ever written under the number given up is here.</param>
    /// <returns>False if the partitions cannot be locked now; nothing has changed then.</returns>
    bool TryStartIncarnation(ushort incarnation, bool isComplete);

    /// <summary>Whether the checkpoint that records a new incarnation is still running.</summary>
    bool IsSavingIncarnation { get; }

    /// <summary>Keeps other threads from applying peers' writes until this thread calls <see cref="ResumeApplies"/>. Pauses may nest.
    /// </summary>
    /// <returns>False if that would wait for the disk; nothing is paused then.</returns>
    bool TryPauseApplies();

    /// <summary>Ends a pause that <see cref="TryPauseApplies"/> began.</summary>
    void ResumeApplies();

    /// <summary>The digest bucket sums of a partition.</summary>
    /// <param name="partition">0 to 4095.</param>
    /// <param name="buckets">Receives 256 sums.</param>
    void ReadDigest(ushort partition, Span<ulong> buckets);

    /// <summary>Lets a module answer a query on another thread.</summary>
    /// <param name="query">One with a <see cref="KeyQuery.Module"/>.</param>
    /// <param name="cancellation">Gives up.</param>
    /// <returns>Null if another replica has to answer. It does not fail.</returns>
    Task<KeyListing?> AnswerAsync(KeyQuery query, CancellationToken cancellation);
}

/// <summary>How a node came to its data.</summary>
public enum ReplicaStart
{
    /// <summary>The data directory is new: what this node number once wrote is not here.</summary>
    New,

    /// <summary>It was closed in good order.</summary>
    Clean,

    /// <summary>It was killed or lost power: the last writes may be missing.</summary>
    Unclean,
}
