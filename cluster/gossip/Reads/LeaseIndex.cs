using System.IO.Hashing;
using System.Numerics;
using System.Runtime.CompilerServices;
using Marekvs.Abstractions.Cluster;

namespace Marekvs.Cluster.Gossip.Reads;

/// <summary>
/// Finds leases by the names of their keys. One thread changes it, and any may read. It is no dictionary of .NET since every
/// use of a copy looks here, and only of a table that lies open can the keys of a pipeline be fetched together.
/// </summary>
/// <remarks>Linear probing. A slot that was used keeps its hash until the table is built anew, so that no search ends early.
/// </remarks>
/// <param name="seed">Of hashes, so that nobody can aim collisions.</param>
internal sealed class LeaseIndex(long seed)
{
    private const int SlotsMin = 16;

    private volatile Slot[] _slots = new Slot[SlotsMin];
    private int _used;

    public int Count { get; private set; }

    /// <summary>The leases that are there now.</summary>
    public KeyLease[] ToArray() => [.. _slots.Select(static slot => slot.Lease).OfType<KeyLease>()];

    /// <returns>Never 0, which marks a slot that was not used.</returns>
    public int HashOf(ReadOnlySpan<byte> name) => (int)XxHash3.HashToUInt64(name, seed) | int.MinValue;

    public KeyLease? Find(ReadOnlySpan<byte> name) => Find(name, HashOf(name));

    public KeyLease? Find(ReadOnlySpan<byte> name, int hash)
    {
        Slot[] slots = _slots;
        for (int at = Seek(slots, hash, from: hash); slots[at].Hash != 0; at = Seek(slots, hash, at + 1))
        {
            if (slots[at].Lease is { } lease && name.SequenceEqual(lease.Key.Name))
            {
                return lease;
            }
        }

        return null;
    }

    /// <summary>See <see cref="IKeyLeases.Fetch"/>. Each step is taken for all keys before the next, so that waits overlap.
    /// </summary>
    /// <returns>What was read, which means nothing: the compiler drops a read that has no result, even a volatile one.</returns>
    [MethodImpl(MethodImplOptions.NoInlining)]
    public long Fetch(ReadOnlySpan<int> hashes)
    {
        Slot[] slots = _slots;
        long read = 0;
        foreach (int hash in hashes)
        {
            read += slots[hash & (slots.Length - 1)].Hash;
        }

        foreach (int hash in hashes)
        {
            read += FirstWith(slots, hash)?.UsedAt ?? 0;
        }

        foreach (int hash in hashes)
        {
            read += FirstWith(slots, hash)?.Key.Name is [.., byte last] ? last : 0;
        }

        return read;
    }

    /// <param name="lease">Of a key that has none here.</param>
    public void Add(KeyLease lease)
    {
        if (++_used > _slots.Length / 4 * 3)
        {
            Rebuild();
            _used = Count + 1;
        }

        Put(_slots, HashOf(lease.Key.Name), lease);
        Count++;
    }

    /// <returns>False when it is not there.</returns>
    public bool Remove(KeyLease lease)
    {
        Slot[] slots = _slots;
        int hash = HashOf(lease.Key.Name);
        for (int at = Seek(slots, hash, from: hash); slots[at].Hash != 0; at = Seek(slots, hash, at + 1))
        {
            if (slots[at].Lease == lease)
            {
                slots[at].Lease = null;
                Count--;
                return true;
            }
        }

        return false;
    }

    /// <summary>The next slot that has a hash, or was never used.</summary>
    private static int Seek(Slot[] slots, int hash, int from)
    {
        int at = from & (slots.Length - 1);
        while (slots[at].Hash is not 0 and int other && other != hash)
        {
            at = (at + 1) & (slots.Length - 1);
        }

        return at;
    }

    private static KeyLease? FirstWith(Slot[] slots, int hash) => slots[Seek(slots, hash, from: hash)].Lease;

    private static void Put(Slot[] slots, int hash, KeyLease lease)
    {
        int at = Seek(slots, hash: 0, from: hash);
        slots[at].Lease = lease;
        slots[at].Hash = hash;
    }

    private void Rebuild()
    {
        var slots = new Slot[BitOperations.RoundUpToPowerOf2((uint)Math.Max(SlotsMin, 2 * Count))];
        foreach (Slot slot in _slots)
        {
            if (slot.Lease is { } lease)
            {
                Put(slots, slot.Hash, lease);
            }
        }

        _slots = slots;
    }

    private struct Slot
    {
        public volatile int Hash;
        public volatile KeyLease? Lease;
    }
}
