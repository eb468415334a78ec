using Marekvs.Abstractions.Crdt;

namespace Marekvs.Storage.Engine;

/// <summary>Finds the elements of a large collection that may survive a peer's delete, before the key is locked for
/// that delete: those that a scan finds, and all that are written from now on.</summary>
internal sealed class DeleteScan : IDisposable
{
    private readonly KeyspaceData _data;
    private readonly ElementPageRequest _request;
    private readonly VersionVector _delete;
    private readonly KeyRange _ranges;
    private readonly long _records;

    /// <summary>The key is locked.</summary>
    /// <param name="data">The data.</param>
    /// <param name="reader">Reads the store.</param>
    /// <param name="request">Pins the collection, so that elements changed from now on stay in memory.</param>
    /// <param name="delete">The vector of the delete.</param>
    public DeleteScan(KeyspaceData data, ColdReader reader, ElementPageRequest request, VersionVector delete)
    {
        (_data, _request, _delete, _ranges) = (data, request, delete, new KeyRange(data, reader));
        (_records, IsResident) = (request.Elements.Counts.Total, !request.Elements.IsPaged);
        Sweep = new KeySweep(data, reader, request.Entry, Filter);
        request.Elements.Writing += NoteWrite;
    }

    public KeyEntry Entry => _request.Entry;

    /// <summary>Removes the elements that the delete covers wholly.</summary>
    public KeySweep Sweep { get; }

    /// <summary>Whether the collection was not paged when the scan began.</summary>
    public bool IsResident { get; }

    /// <summary>The <see cref="OverwriteRecord"/> of a blind write, if it has to reset more counters than fit in memory.</summary>
    public byte[]? Overwrite { get; init; }

    /// <summary>Whether it is known without reading that none of the elements so far survives.</summary>
    public bool CoversAll { get; init; }

    public bool IsRead { get; private set; }

    /// <summary>The number of elements that do not survive.</summary>
    public long Covered => CoversAll ? _records : Sweep.Changed;

    /// <summary>Whether joining the delete would remove more elements one by one than fit in memory.</summary>
    public bool NeedsSweep =>
        Overwrite is not null || (Sweep.Survivors is null && Sweep.ChangedBytes > _data.Memory.WorkingBytes);

    /// <summary>No shard lock is held.</summary>
    public void Read()
    {
        Shard shard = _data.ShardOf(Entry.Partition);
        for (; !CoversAll && !Sweep.IsDone && !NeedsSweep; shard.Queue.GiveWay())
        {
            using PreloadedRange rows = Sweep.Preload();
            lock (shard.Lock)
            {
                if (Entry.IsDropped || Entry.Elements != _request.Elements)
                {
                    break;
                }

                Sweep.Scan();
            }
        }

        IsRead = true;
    }

    /// <summary>The current records of all elements that may survive a delete; the key is locked.</summary>
    /// <returns>Null if they are too many, or the scan is of no use for that delete.</returns>
    public IEnumerable<StoredElement>? FindCandidates(VersionVector vector)
    {
        Collection elements = _request.Elements;
        bool isComplete = Overwrite is null && (CoversAll || Sweep.IsDone);
        bool isCurrent = Entry.Elements == elements && IsResident != elements.IsPaged &&
            (elements.Generation, elements.TrimVersion) == (_request.Generation, _request.TrimVersion);
        if (!isComplete || !isCurrent || !_delete.Entries.All(covered => vector[covered.Key] >= covered.Value))
        {
            return null;
        }

        return Sweep.Survivors?
            .Where(found => !_ranges.IsOther(found.Key))
            .Select(found => new StoredElement(
                found.Key, elements.Knows(found.Key) ? elements.Get(found.Key) : found.Value))
            .Where(static record => !record.State.IsEmpty);
    }

    public void Dispose() => _request.Elements.Writing -= NoteWrite;

    /// <summary>A blind write resets counters, so those stay for it.</summary>
    private RecordState? Filter(StoredElement record) =>
        _ranges.IsOther(record.Suffix) || (Overwrite is not null && record.State.HasCounter) ||
        !record.State.Cleared(_delete).IsEmpty ? null : default(RecordState);

    private void NoteWrite(ReadOnlySpan<byte> suffix)
    {
        if (Sweep.Survivors is not null && !_data.Types.IsDerived(suffix[0]))
        {
            Sweep.AddSurvivor(suffix.ToArray(), default);
        }
    }
}
