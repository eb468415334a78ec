using System.Collections.Concurrent;
using Marekvs.Abstractions.Records;
using Marekvs.Storage.Engine.Resident;

namespace Marekvs.Storage.Engine.Eviction;

/// <summary>What keys count against the bound: about what they would take in memory, wherever they are.</summary>
/// <remarks>Of a paged collection memory has a part only. What is added to it counts as much as the elements in memory
/// do on average, what is removed as much as all do; and once half of it may be different, the census measures it in
/// the store.</remarks>
internal sealed class KeySizes
{
    private const int KeyOverhead = 48;
    private const int ElementOverhead = 16;

    private readonly ConcurrentDictionary<ulong, Estimate> _paged = new();

    /// <summary>Paged collections that are to be measured.</summary>
    public ConcurrentQueue<ColdKey> Unmeasured { get; } = new();

    public static long Of(StoredElement element) => ElementOverhead + element.Suffix.Length + element.State.Cost;

    /// <summary>The size of a key; the lock of its shard is held.</summary>
    /// <param name="entry">The key.</param>
    /// <param name="before">Its size until now; 0 when it had none.</param>
    public long Of(KeyEntry entry, long before)
    {
        long own = KeyOverhead + entry.Name.Length + entry.Value.Length;
        if (entry.Elements is not { } elements)
        {
            return own;
        }

        if (!elements.IsPaged)
        {
            Forget(entry.Hash);
            return own + elements.Tree.Bytes;
        }

        long count = elements.Counts.Total;
        if (!_paged.TryGetValue(entry.Hash, out Estimate? estimate))
        {
            _paged[entry.Hash] = estimate = new Estimate { Space = StoredName.SpaceOf(entry.Name), Count = count, Bytes = before };
        }

        long added = count - estimate.Count;
        estimate.Bytes += added * (added < 0
            ? estimate.Bytes / estimate.Count
            : (double)elements.Tree.Bytes / Math.Max(1, elements.Tree.Count));
        estimate.Count = count;
        estimate.ChangesLeft -= Math.Max(1, Math.Abs(added));
        if (estimate.ChangesLeft < 0)
        {
            estimate.ChangesLeft = count / 2;
            Unmeasured.Enqueue(new ColdKey(entry.Hash, entry.Partition, entry.Name));
        }

        return own + (long)estimate.Bytes;
    }

    /// <summary>A collection was measured; the lock of its shard is held.</summary>
    /// <returns>Its size; null when it is paged no longer.</returns>
    public long? Correct(ColdKey key, double bytesPerElement)
    {
        if (!_paged.TryGetValue(key.Hash, out Estimate? estimate))
        {
            return null;
        }

        estimate.Bytes = estimate.Count * bytesPerElement;
        return KeyOverhead + key.Name.Length + (long)estimate.Bytes;
    }

    public void Forget(ulong hash)
    {
        // To look takes no lock.
        if (_paged.ContainsKey(hash))
        {
            _paged.TryRemove(hash, out _);
        }
    }

    /// <summary>Forgets the collections of a flushed space; one that survives is measured again.</summary>
    public void ForgetSpace(int space)
    {
        foreach (KeyValuePair<ulong, Estimate> paged in _paged.Where(paged => paged.Value.Space == space))
        {
            _paged.TryRemove(paged);
        }
    }

    private sealed class Estimate
    {
        public int Space;
        public long Count;
        public double Bytes;
        public long ChangesLeft;
    }
}
