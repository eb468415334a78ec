using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Crdt;

namespace Marekvs.Abstractions.Services;

/// <summary>This node's part in a backup of the whole cluster. The data must be open.</summary>
public interface ISnapshotSource
{
    /// <summary>The partitions of which this node has a complete replica.</summary>
    PartitionSet Held { get; }

    /// <summary>Identifies this node's journal, and so the data of a standalone node.</summary>
    Guid JournalId { get; }

    /// <summary>The names of all shared maps.</summary>
    IEnumerable<string> SharedMaps { get; }

    /// <summary>Adds the entries that a shared map lacks, and tells its listeners as if another node had.</summary>
    /// <returns>See <see cref="ISharedMap.Change"/>.</returns>
    Task AddMissingAsync(string map, IReadOnlyDictionary<byte[], byte[]> entries);

    /// <summary>Takes a snapshot, and blocks while a checkpoint runs. One may be open at a time.</summary>
    /// <param name="partitions">The partitions to copy; none if the node only takes part in the cut.</param>
    /// <param name="cancellation">Ends the wait.</param>
    /// <exception cref="IOException">The node no longer holds them.</exception>
    IPartitionSnapshot Open(PartitionSet partitions, CancellationToken cancellation);
}

/// <summary>The store's rows for some partitions, and the journal entries that bring them to a cut. Until the cut is made, repair and
/// large results wait. Calls must not overlap.</summary>
public interface IPartitionSnapshot : IDisposable
{
    /// <summary>The earliest cut that includes all that the rows contain.</summary>
    Stamp Newest { get; }

    /// <summary>Ends the snapshot at a timestamp, if all writes up to it have arrived.</summary>
    /// <param name="cut">At least <see cref="Newest"/>.</param>
    /// <param name="writers">The origins to wait for.</param>
    /// <returns>The writes that the snapshot includes; null if some have yet to arrive.</returns>
    /// <exception cref="IOException">The cut is out of range, or a partition has moved away.</exception>
    VersionVector? TryCut(Stamp cut, IReadOnlyCollection<Origin> writers);

    /// <summary>After the cut, appends the next journal entries; none at their end. Each begins with its length (32 bits), its
    /// timestamp and its closed timestamp (64 bits each) and its origin (32 bits), little-endian.</summary>
    /// <exception cref="IOException">The journal was truncated because the disk is full.</exception>
    void ReadEntries(RecordWriter page);

    /// <summary>Appends the next rows in key order, each as key and value with their lengths; none at their end.</summary>
    /// <exception cref="Storage.StorageException">The store failed.</exception>
    void ReadRows(RecordWriter page);
}
