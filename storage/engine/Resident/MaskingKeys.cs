using System.Collections.Concurrent;
using Marekvs.Abstractions.Storage;

namespace Marekvs.Storage.Engine.Resident;

/// <summary>
/// Stored keys whose value masks a collection, since two nodes gave them different types at the same time. There are few,
/// and with them known every other value is read from the store without a second look. A key that is listed without
/// reason costs that look and nothing else.
/// </summary>
internal sealed class MaskingKeys
{
    private readonly ConcurrentDictionary<byte[], bool> _names = new(SuffixComparer.Instance);
    private volatile bool _hasAny;

    public bool Has(byte[] name) => _hasAny && _names.ContainsKey(name);

    /// <summary>Reads those that the store lists.</summary>
    /// <exception cref="StorageException">The store failed.</exception>
    public void Load(IStore store)
    {
        using IStoreScan scan = store.Scan([StorageKeys.MaskingSpace], [StorageKeys.MaskingSpace + 1]);
        while (scan.MoveNext())
        {
            _hasAny = _names[scan.Key[1..].ToArray()] = true;
        }
    }

    /// <summary>Lists a key if it is one.</summary>
    public bool TryAdd(KeyEntry entry) =>
        entry is { Value.IsVisible: true, Elements.IsVisible: true } && (_hasAny = _names[entry.Name] = true);

    /// <summary>Tells the store whether a key is one, beside its records.</summary>
    public void Write(KeyEntry entry, WriteBatch batch)
    {
        if (TryAdd(entry))
        {
            batch.Put([StorageKeys.MaskingSpace, .. entry.Name], default);
        }
        else if (_hasAny && _names.TryRemove(entry.Name, out _))
        {
            batch.Delete([StorageKeys.MaskingSpace, .. entry.Name]);
        }
    }
}
