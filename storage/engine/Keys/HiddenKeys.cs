using Marekvs.Abstractions.Storage;

namespace Marekvs.Storage.Engine;

/// <summary>
/// The hidden keys of this node: see <see cref="KeyRole"/>. They are not counted, so nothing would look for them in the store.
/// Their entries therefore stay in memory, though their elements need not, and a row lists each for the next start.
/// </summary>
internal sealed class HiddenKeys
{
    private readonly List<KeyEntry> _entries = [];

    public KeyEntry[] All
    {
        get
        {
            lock (_entries)
            {
                // A flush drops keys without visiting them.
                _entries.RemoveAll(static entry => entry.IsDropped);
                return [.. _entries];
            }
        }
    }

    /// <summary>Lists a hidden key in the batch that has its head row.</summary>
    public static void WriteRow(KeyEntry entry, WriteBatch batch)
    {
        if (entry is { IsHidden: true, IsBlank: true })
        {
            batch.Delete([StorageKeys.HiddenKeys, .. entry.Name]);
        }
        else if (entry.IsHidden)
        {
            batch.Put([StorageKeys.HiddenKeys, .. entry.Name], default);
        }
    }

    public bool HasIn(ushort partition)
    {
        lock (_entries)
        {
            foreach (KeyEntry entry in _entries)
            {
                if (entry.Partition == partition)
                {
                    return true;
                }
            }

            return false;
        }
    }

    /// <summary>A hidden key has changed; the lock of its shard is held.</summary>
    public void Settle(KeyEntry entry)
    {
        lock (_entries)
        {
            if (entry.IsBlank && _entries.Remove(entry))
            {
                Interlocked.Decrement(ref entry.Pins);
            }
            else if (!entry.IsBlank && !_entries.Contains(entry))
            {
                _entries.Add(entry);
                Interlocked.Increment(ref entry.Pins);
            }
        }
    }
}
