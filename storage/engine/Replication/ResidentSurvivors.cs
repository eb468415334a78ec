using Marekvs.Abstractions.Crdt;
using Marekvs.Storage.Engine.Resident;

namespace Marekvs.Storage.Engine.Replication;

/// <summary>The elements in memory that may survive a peer's delete: those that a walk finds, and all that are written from its start on.
/// The walk can therefore release the key's lock between its steps.</summary>
internal sealed class ResidentSurvivors : IDisposable
{
    private const int StepBytes = 256 * 1024;

    private readonly KeyspaceData _data;
    private readonly ElementPageRequest _request;
    private long _nameBytes;

    /// <summary>The key is locked.</summary>
    public ResidentSurvivors(KeyspaceData data, ElementPageRequest request)
    {
        (_data, _request) = (data, request);
        request.Elements.Writing += Add;
    }

    /// <summary>Their suffixes; null if they are too many to keep, or the collection was replaced. The key's lock guards it.</summary>
    public HashSet<byte[]>? Suffixes { get; private set; } = new(SuffixComparer.Instance);

    /// <summary>The number of the other elements in memory.</summary>
    public long Covered { get; private set; }

    /// <summary>The memory that it takes to remove those one by one. Without <see cref="Suffixes"/>, it is counted up to the working memory.</summary>
    public long CoveredBytes { get; private set; }

    /// <summary>No lock is held.</summary>
    public void Walk(KeyRange ranges, VersionVector delete)
    {
        Shard shard = _data.ShardOf(_request.Entry.Partition);
        for (byte[]? from = []; from is not null && (Suffixes is not null || CoveredBytes <= _data.Memory.WorkingBytes); shard.Queue.GiveWay())
        {
            lock (shard.Lock)
            {
                if (_request.Entry.IsDropped || _request.Entry.Elements != _request.Elements || _request.Elements.Generation != _request.Generation)
                {
                    (Suffixes, CoveredBytes) = (null, 0);
                    return;
                }

                using IEnumerator<StoredElement> records = ranges.WalkResident(_request.Elements, from);
                from = Step(records, delete);
            }
        }
    }

    public void Dispose() => _request.Elements.Writing -= Add;

    /// <returns>Where the next step begins; null after the last.</returns>
    private byte[]? Step(IEnumerator<StoredElement> records, VersionVector delete)
    {
        for (long bytes = 0; records.MoveNext();)
        {
            (byte[] suffix, RecordState state) = records.Current;
            if (bytes >= StepBytes)
            {
                return suffix;
            }

            long cost = LargeKeyLimits.RecordCost + KeyRange.CostOf(records.Current);
            bytes += cost;
            if (!state.Cleared(delete).IsEmpty)
            {
                Add(suffix);
            }
            else if (!state.IsEmpty)
            {
                (Covered, CoveredBytes) = (Covered + 1, CoveredBytes + cost);
            }
        }

        return null;
    }

    private void Add(ReadOnlySpan<byte> suffix)
    {
        if (!_data.Types.IsDerived(suffix[0]) && Suffixes?.Add(suffix.ToArray()) == true)
        {
            _nameBytes += suffix.Length;
            Suffixes = _data.NeedsPaging(Suffixes.Count, _nameBytes) ? null : Suffixes;
        }
    }
}
