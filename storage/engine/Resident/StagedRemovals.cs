namespace Marekvs.Storage.Engine.Resident;

/// <summary>
/// The names of a shard's deleted keys that the store may still have, while the rows that remove them are staged. Who finds a key
/// here does not look into the store.
/// </summary>
/// <remarks>As entries without content, all jobs that a queue finishes between two checkpoints would grow old in the heap. A key is
/// here, at rest or awake, never two of these.</remarks>
/// <param name="names">Holds them, and nothing else.</param>
internal sealed class StagedRemovals(RestingKeys names)
{
    private const int ForgottenAtOnce = 512;

    private readonly List<(ulong Hash, uint Block)> _page = [];

    public int Count => names.Count;

    /// <summary>What they take; may be asked without the lock.</summary>
    public long Bytes => names.Bytes;

    public bool Has(ulong hash, ReadOnlySpan<byte> name) => names.Count > 0 && names.Find(hash, name) != 0;

    /// <returns>False when there is no memory.</returns>
    public bool TryAdd(KeyEntry entry, int lot) => names.TryAddName(entry, lot);

    /// <summary>Takes a key out.</summary>
    /// <returns>An entry without content; null when the key is not here.</returns>
    public KeyEntry? Take(ulong hash, ReadOnlySpan<byte> name)
    {
        if (names.Count == 0 || names.Find(hash, name) is not (not 0 and uint block))
        {
            return null;
        }

        ReadOnlySpan<byte> bytes = names.At(block);
        var entry = new KeyEntry(name.ToArray(), hash, RestingForm.PartitionIn(bytes))
        {
            // While the store may have the old elements, new ones must not outgrow memory and be looked for there.
            Elements = RestingForm.IsBundled(bytes) ? new Collection { IsBundled = true } : null,
            LastUsedSeconds = RestingForm.LastUsedIn(bytes),
        };
        names.Remove(hash, block);
        return entry;
    }

    /// <summary>Forgets some of those whose rows the store has.</summary>
    /// <param name="from">The first hash to look at.</param>
    /// <param name="staged">The rows that it has not.</param>
    /// <returns>Where to go on; null at the end.</returns>
    public ulong? Forget(ulong from, StagedRows staged)
    {
        _page.Clear();
        ulong? next = names.Collect(from, ForgottenAtOnce, _page);
        foreach ((ulong hash, uint block) in _page)
        {
            ReadOnlySpan<byte> bytes = names.At(block);
            if (!staged.Has(RestingForm.PartitionIn(bytes), RestingForm.LotIn(bytes)))
            {
                names.Remove(hash, block);
            }
        }

        if (names is { Count: 0, Pages: > 1 })
        {
            Clear();
        }

        return next;
    }

    public void Clear() => names.Clear();
}
