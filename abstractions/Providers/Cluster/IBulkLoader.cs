using Marekvs.Abstractions.Crdt;

namespace Marekvs.Abstractions.Cluster;

/// <summary>Fills a node that does not serve yet: what peers send goes straight into the store, past the journal and memory.</summary>
public interface IBulkLoader
{
    /// <summary>Bytes of chunks that it takes best at once.</summary>
    long BatchBytes { get; }

    /// <summary>Joins chunks as <see cref="IPartitionStore.Join"/> does. Until it returns, writes of clients are refused and all
    /// else that peers bring waits. It is fastest for neighbours among the partitions, where nothing lies yet.</summary>
    /// <param name="partitions">Each once.</param>
    /// <returns>Unless all are applied, some may be.</returns>
    /// <exception cref="RecordFormatException">A chunk does not decode.</exception>
    /// <exception cref="Storage.StorageException">The store failed.</exception>
    ApplyOutcome Load(IReadOnlyList<PartitionChunks> partitions);

    /// <summary>No more follow.</summary>
    /// <exception cref="Storage.StorageException">The store failed.</exception>
    void End();
}

/// <summary>What a peer has sent of a partition.</summary>
/// <param name="Partition">0 to 4095.</param>
/// <param name="Theirs">The peer's applied vector, taken before.</param>
/// <param name="Pieces">Chunks, each behind its length, a varint.</param>
public sealed record PartitionChunks(ushort Partition, VersionVector Theirs, IReadOnlyList<ReadOnlyMemory<byte>> Pieces);
