using Marekvs.Abstractions;
using Marekvs.Abstractions.Crdt;
using Marekvs.Storage.Engine.Resident;

namespace Marekvs.Storage.Engine.Replication;

/// <summary>Finds the few elements of a large collection that a peer's delete does not cover, before the key is locked for that delete.</summary>
/// <param name="data">The data.</param>
/// <param name="request">Pins the collection, so that elements changed from now on stay in memory.</param>
/// <param name="delete">The vector of the delete.</param>
internal sealed class DeleteScan(KeyspaceData data, ElementPageRequest request, VersionVector delete) : IDisposable
{
    private readonly long _records = request.Elements.Counts.Total;
    private readonly long _cost = LargeKeyLimits.CostOf(request.Elements);

    public KeyEntry Entry => request.Entry;

    public VersionVector Delete => delete;

    /// <summary>Whether the collection was in memory, so that there is nothing to read.</summary>
    public bool IsResident { get; } = !request.Elements.IsPaged;

    /// <summary>The <see cref="Causality.OverwriteRecord"/> of a blind write, if it has to reset more counters than fit in memory.</summary>
    public byte[]? Overwrite { get; init; }

    /// <summary>Whether it is known without reading that none of the elements so far survives.</summary>
    public bool CoversAll { get; init; }

    public bool IsRead { get; private set; }

    public ResidentSurvivors InMemory { get; } = new(data, request);

    /// <summary>Those in the store; null if they are too many to keep.</summary>
    public StoredRange? Survivors { get; private set; }

    /// <summary>The number of the other stored elements.</summary>
    public long Covered { get; private set; }

    /// <summary>The memory that it takes to remove those one by one. Without <see cref="Survivors"/>, it is counted up to the working memory.</summary>
    public long CoveredBytes { get; private set; }

    public void Read(KeyRange ranges)
    {
        if (Overwrite is not null)
        {
            IsRead = true;
            return;
        }

        if (CoversAll)
        {
            (IsRead, Survivors, Covered, CoveredBytes) = (true, new StoredRange(request, [], to: null), _records, _cost);
            return;
        }

        InMemory.Walk(ranges, delete);
        if (IsResident)
        {
            (IsRead, Survivors) = (true, new StoredRange(request, [], to: null));
            return;
        }

        List<StoredElement>? survivors = [];
        long bytes = 0;
        using IEnumerator<StoredElement> rows = ranges.WalkStored(request);
        while ((survivors is not null || CoveredBytes <= Limits.WorkingBytes(data.Memory.BytesMax)) && rows.MoveNext())
        {
            long cost = rows.Current.Suffix.Length + rows.Current.State.Cost;
            if (rows.Current.State.Cleared(delete).IsEmpty)
            {
                Covered++;
                CoveredBytes += LargeKeyLimits.RecordCost + cost;
            }
            else if (survivors is not null)
            {
                survivors.Add(rows.Current);
                bytes += cost;
                survivors = data.NeedsPaging(survivors.Count, bytes) ? null : survivors;
            }
        }

        (IsRead, Survivors) = (true, survivors is null ? null : new StoredRange(request, survivors, to: null));
    }

    /// <summary>Whether a delete may use the result in place of the store; the key is locked.</summary>
    public bool AppliesTo(KeyEntry entry, VersionVector vector) =>
        Survivors?.Contains(entry.Elements!, []) == true && IsResident != entry.Elements!.IsPaged &&
        delete.Entries.All(covered => vector[covered.Key] >= covered.Value);

    /// <summary>The current records of all elements that may survive, if it <see cref="AppliesTo"/> the delete.</summary>
    /// <returns>Null if too many of them are in memory.</returns>
    public IEnumerable<StoredElement>? FindCandidates()
    {
        Collection elements = request.Elements;
        IEnumerable<StoredElement> stored = Survivors!.From([]);
        return InMemory.Suffixes?
            .Union(stored.Select(static row => row.Suffix), SuffixComparer.Instance)
            .Select(suffix => new StoredElement(suffix, elements.Get(suffix)))
            .Where(static record => !record.State.IsEmpty)
            .Concat(stored.Where(row => !elements.Knows(row.Suffix)));
    }

    public void Dispose() => InMemory.Dispose();
}
