namespace Marekvs.Storage.Engine;

/// <summary>Numbers the entries of a shard without gaps, so that index pages need no object references.</summary>
internal sealed class EntryList
{
    private const int CapacityMin = 256;

    private KeyEntry[] _entries = new KeyEntry[CapacityMin];
    private int _count;

    public ReadOnlySpan<KeyEntry> All => _entries.AsSpan(0, _count);

    /// <summary>Safe without the shard's lock.</summary>
    public KeyEntry? Peek(uint position) => _entries is var entries && position < entries.Length ? entries[position] : null;

    public void Add(KeyEntry entry)
    {
        if (_count == _entries.Length || (_count > CapacityMin && _count < _entries.Length / 8))
        {
            Array.Resize(ref _entries, 2 * _count);
        }

        _entries[entry.Position = _count++] = entry;
    }

    /// <summary>The last entry takes the position of the removed one.</summary>
    public void Remove(KeyEntry entry)
    {
        KeyEntry last = _entries[--_count];
        if (last != entry)
        {
            _entries[last.Position = entry.Position] = last;
        }

        _entries[_count] = null!;
    }
}
