using Marekvs.Abstractions.Storage;

namespace Marekvs.Storage.Engine;

/// <summary>Loads a paged collection whole once reading its parts has cost more than that would. The clock hand resets that cost, so
/// only collections that are hot for the size of memory are promoted.</summary>
internal sealed class CollectionPromotion(KeyspaceData data, ElementReader reader)
{
    /// <summary>The CPU time of a lookup or of opening a scan, and of running the call again, in rows that are read.</summary>
    private const int RowsPerRead = 48;

    /// <summary>So many bytes of payload cost as much as a row.</summary>
    private const int BytesPerRow = 128;

    /// <summary>If no promoted collection is used again, promotions add one in this many to the cost of reads.</summary>
    private const int LoadsSpentMin = 4;

    /// <summary>The cost of reading all elements, in rows.</summary>
    public static long CostOf(long elements, long bytes) => elements + (bytes / BytesPerRow);

    /// <remarks>A race loses only a part of an estimate.</remarks>
    public static void CountRead(Collection elements, int rows) => elements.ReadCost += RowsPerRead + CostOf(rows, rows * elements.AverageBytes);

    public bool IsDue(Collection elements) =>
        data.IsMedium(elements) && elements.ReadCost >= LoadsSpentMin * (RowsPerRead + CostOf(elements.Counts.Total, elements.PayloadBytes));

    /// <summary>Counts one read for a parked call, which pins the key. No lock is held.</summary>
    /// <exception cref="StorageException">The store failed.</exception>
    public void NoteRead(KeyEntry entry, Collection elements, int rows)
    {
        CountRead(elements, rows);
        if (IsDue(elements))
        {
            Promote(entry, elements);
        }
    }

    private void Promote(KeyEntry entry, Collection elements)
    {
        Shard shard = data.ShardOf(entry.Partition);
        ElementPageRequest request;
        long version;
        lock (shard.Lock)
        {
            if (!MayPromote(entry, elements))
            {
                return;
            }

            (elements.ReadCost, version) = (0, shard.StoreVersion);
            long bytesMax = ElementPageCache.BytesAtLeast + (2 * (elements.PayloadBytes + (elements.Counts.Total * ElementReader.RowCost)));
            request = new ElementPageRequest(
                entry, elements, elements.Generation, elements.TrimVersion, Tag: 0, Bound: [], Reverse: false, int.CreateSaturating(bytesMax), [StorageKeys.BehindAllTags]);
        }

        ElementPage page = reader.Read(request);
        lock (shard.Lock)
        {
            // The page ends early if the store has many tombstones, or many elements that memory has removed.
            if (page.High == request.End && shard.StoreVersion == version && elements.Generation == request.Generation && MayPromote(entry, elements))
            {
                elements.BecomeResident(page.Rows);
                data.Resident.AdmitElements(shard, entry);
            }
        }
    }

    private bool MayPromote(KeyEntry entry, Collection elements) =>
        entry is { IsDropped: false, IsFlushing: false } && entry.Elements == elements && data.IsMedium(elements) &&
        elements.PayloadBytes <= data.Memory.WorkingBytes && elements.Hidden is null && data.RangeSweeps.Find(entry.Name) is null;
}
