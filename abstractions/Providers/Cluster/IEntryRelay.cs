using Marekvs.Abstractions.Crdt;

namespace Marekvs.Abstractions.Cluster;

/// <summary>Passes the journal entries of one node from a second node to a third, in their writer's order.</summary>
public interface IEntryRelay
{
    /// <summary>Changes whenever <see cref="FindMissing"/> may name other partitions.</summary>
    int Version { get; }

    /// <summary>The number of relayed entries that this node has applied since its start.</summary>
    long AppliedEntries { get; }

    /// <summary>Finds the entries of an origin that a relay must deliver to advance this node's version vector.</summary>
    /// <param name="origin">The writer.</param>
    /// <returns>The entries after a timestamp, in some partitions. There are no partitions if only repair can help, as after a gap.</returns>
    (Stamp After, PartitionSet Partitions) FindMissing(Origin origin);

    /// <summary>Prepares relayed entries to be applied like a batch of their writer's stream. No cursor moves.</summary>
    /// <param name="origin">The writer.</param>
    /// <param name="after">The timestamp from <see cref="FindMissing"/>.</param>
    /// <param name="version">The <see cref="Version"/> at that call. The batch is out of place once it has changed.</param>
    /// <param name="closed">All requested entries up to this timestamp are in this batch or an earlier one.</param>
    /// <param name="entries">The output of <see cref="Read"/>. It must not change until the result is disposed.</param>
    IPendingBatch Receive(Origin origin, Stamp after, int version, Stamp closed, ReadOnlyMemory<byte> entries);

    /// <summary>Finds a journal position before all entries of another node's origin after a timestamp, without reading the journal.</summary>
    /// <param name="origin">The writer.</param>
    /// <param name="after">The timestamp.</param>
    /// <returns>The position, or -1 if the journal may lack one of those entries.</returns>
    long Locate(Origin origin, Stamp after);

    /// <summary>Reads the entries of another node's origin after a timestamp.</summary>
    /// <param name="origin">The writer.</param>
    /// <param name="after">The timestamp.</param>
    /// <param name="wanted">The partitions whose records are read.</param>
    /// <param name="from">A position from <see cref="Locate"/>, or the end of the previous read.</param>
    /// <param name="bytesMax">The approximate size limit. One entry is read however large.</param>
    /// <param name="entries">Receives the entries.</param>
    /// <returns>The range that was read. Null if the journal may lack a requested record; the entries must then be discarded.</returns>
    JournalRange? Read(Origin origin, Stamp after, PartitionSet wanted, long from, int bytesMax, RecordWriter entries);
}
