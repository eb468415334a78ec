using Marekvs.Abstractions.Crdt;
using Marekvs.Storage.Engine.Resident;

namespace Marekvs.Storage.Engine.Replication;

/// <summary>Finds, without a lock, the few stored elements of a paged collection that a peer's delete does not cover.</summary>
/// <param name="request">Pins the collection, so that elements changed from now on stay in memory.</param>
/// <param name="delete">The vector of the delete.</param>
internal sealed class DeleteScan(ElementPageRequest request, VersionVector delete)
{
    public KeyEntry Entry => request.Entry;

    public bool IsRead { get; private set; }

    /// <summary>Null if they are too many to keep.</summary>
    public StoredRange? Survivors { get; private set; }

    /// <summary>The number of the other stored elements.</summary>
    public long Covered { get; private set; }

    public void Read(KeyRange ranges, KeyspaceData data)
    {
        if (IsRead)
        {
            return;
        }

        List<StoredElement> survivors = [];
        long bytes = 0;
        using IEnumerator<StoredElement> rows = ranges.WalkStored(request);
        while (!data.NeedsPaging(survivors.Count, bytes) && rows.MoveNext())
        {
            if (rows.Current.State.Cleared(delete).IsEmpty)
            {
                Covered++;
            }
            else
            {
                survivors.Add(rows.Current);
                bytes += rows.Current.Suffix.Length + rows.Current.State.Cost;
            }
        }

        (IsRead, Survivors) = (true, !data.NeedsPaging(survivors.Count, bytes) ? new StoredRange(request, survivors, to: null) : null);
    }

    /// <summary>Whether a delete may use the result in place of the store; the key is locked.</summary>
    public bool AppliesTo(KeyEntry entry, VersionVector vector) =>
        Survivors?.Contains(entry.Elements!, []) == true && delete.Entries.All(covered => vector[covered.Key] >= covered.Value);
}
