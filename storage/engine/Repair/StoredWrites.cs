using Marekvs.Abstractions.Records;
using Marekvs.Abstractions.Storage;

namespace Marekvs.Storage.Engine;

/// <summary>Finds the journal records after the watermark that the store already includes, so that a replay skips them.</summary>
/// <remarks>Expiry is not journaled. If the store has lost a key to it, an earlier write would recreate the key without its TTL.</remarks>
/// <param name="slices">The slices as they were read from the store.</param>
internal sealed class StoredWrites(PartitionTable slices)
{
    /// <exception cref="StorageException">The store failed.</exception>
    public static StoredWrites Read(IStore store)
    {
        var slices = new PartitionTable();
        foreach ((int space, ushort partition, Slice slice) in SliceRows.ReadAll(store))
        {
            slices.SliceOf(space, partition).Sequence = slice.Sequence;
        }

        return new StoredWrites(slices);
    }

    /// <summary>Must see all records, in order.</summary>
    /// <param name="record">The next record.</param>
    /// <param name="sequence">The sequence number of its entry.</param>
    /// <returns>Whether to skip it. Deletes by vector are not skipped: they also filter what arrives later.</returns>
    public bool Skips(in JournalEntry.RecordEnumerator record, ulong sequence)
    {
        switch (record.Tag)
        {
            case JournalEntry.ClearTag when record.Partition == JournalEntry.EveryPartition:
                int? flushed = ClearVector.Read(record.Delta).Space;
                Forget(slices.Spaces.Where(space => space == (flushed ?? space)).SelectMany(slices.SlicesIn));
                return false;
            case JournalEntry.HoldingTag when HoldingChange.Read(record.Delta).What is HoldingEvent.Dropped or HoldingEvent.Discarded:
                Forget(slices.SlicesOf(record.Partition).Select(static one => one.Slice));
                return false;
            case JournalEntry.ClearTag or JournalEntry.HoldingTag or JournalEntry.GapTag or JournalEntry.AdoptedTag or RangeTombstone.Tag:
                return false;
            default:
                return sequence <= slices.Find(StoredName.SpaceOf(record.Name), record.Partition)?.Sequence;
        }
    }

    /// <summary>The replay deletes their keys, so it has to repeat all later writes.</summary>
    private static void Forget(IEnumerable<Slice?> emptied)
    {
        foreach (Slice slice in emptied.OfType<Slice>())
        {
            slice.Sequence = 0;
        }
    }
}
