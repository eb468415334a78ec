using Marekvs.Abstractions;

namespace Marekvs.Storage.Engine;

/// <summary>
/// Applies a filter to the records of a key of any size, one batch per lock hold: <see cref="Preload"/> without the
/// lock, then <see cref="Scan"/> or <see cref="Remove"/> with it.
/// </summary>
/// <remarks>Usually few records survive. A scan finds them and changes nothing, so that the key can then be emptied in
/// one step and the survivors put back. Only if they are many are the others removed one by one.</remarks>
/// <param name="data">The data.</param>
/// <param name="reader">Reads the store.</param>
/// <param name="entry">The key, which is pinned.</param>
/// <param name="filter">Returns what is left of a record, or null to leave it unchanged.</param>
internal sealed class KeySweep(
    KeyspaceData data, ColdReader reader, KeyEntry entry, Func<StoredElement, RecordState?> filter)
{
    private const int BatchBytes = 32 * 1024;

    private readonly KeyRange _ranges = new(data, reader);
    private byte[]? _from = [];
    private long _survivingBytes;

    public bool IsDone => _from is null;

    /// <summary>What is left of the scanned records, by suffix; null once that is too much to keep.</summary>
    public Dictionary<byte[], RecordState>? Survivors { get; private set; } = new(SuffixComparer.Instance);

    /// <summary>The number of records that the filter has changed so far.</summary>
    public long Changed { get; private set; }

    /// <summary>The memory that it takes to change those one by one.</summary>
    public long ChangedBytes { get; private set; }

    /// <summary>Reads the rows of the next batch.</summary>
    /// <exception cref="Abstractions.Storage.StorageException">The store failed.</exception>
    public PreloadedRange Preload() =>
        _from is null ? default : new PreloadedRange(data, reader, entry, _from, BatchBytes);

    /// <summary>Adds the survivors of the next batch to <see cref="Survivors"/>.</summary>
    public void Scan()
    {
        List<StoredElement> batch = ReadBatch(out byte[]? next);
        foreach (StoredElement record in batch)
        {
            if ((Filter(record) ?? record.State) is { IsEmpty: false } left)
            {
                AddSurvivor(record.Suffix, left);
            }
        }

        _from = next;
    }

    /// <summary>A record that is in memory anyway counts only with its suffix.</summary>
    public void AddSurvivor(byte[] suffix, in RecordState state)
    {
        if (Survivors?.TryAdd(suffix, state) == true)
        {
            _survivingBytes += suffix.Length + (entry.Elements?.Knows(suffix) == false ? state.Cost : 0);
            Survivors = data.NeedsPaging(Survivors.Count, _survivingBytes) ? null : Survivors;
        }
    }

    /// <summary>Begins again at the first record, to remove records one by one.</summary>
    public void Rewind() => (_from, Survivors) = ([], null);

    /// <summary>Applies the filter to the next batch.</summary>
    /// <returns>The records that it has left unchanged.</returns>
    public List<StoredElement> Remove(CallEffects effects)
    {
        List<StoredElement> unchanged = [];
        List<StoredElement> batch = ReadBatch(out byte[]? next);
        foreach (StoredElement record in batch)
        {
            if (Filter(record) is not { } left)
            {
                unchanged.Add(record);
                continue;
            }

            if (!_ranges.IsOther(record.Suffix) && !entry.Elements!.Knows(record.Suffix))
            {
                entry.Elements.Load(record.Suffix, record.State);
            }

            effects.Set(entry, record.Suffix, left);
        }

        // Only now, so that a batch that fails is repeated.
        _from = next;
        return unchanged;
    }

    private List<StoredElement> ReadBatch(out byte[]? next)
    {
        data.ShardOf(entry.Partition).AssertLocked();
        Invariant.That(_from is not null, "a sweep ends with its last batch");
        return _ranges.ReadToRemove(entry, _from, _ranges.PreloadedEnd(entry, _from), BatchBytes, out next);
    }

    private RecordState? Filter(StoredElement record)
    {
        RecordState? left = filter(record);
        if (left is not null)
        {
            Changed++;
            ChangedBytes += LargeKeyLimits.RecordCost + KeyRange.CostOf(record);
        }

        return left;
    }
}
