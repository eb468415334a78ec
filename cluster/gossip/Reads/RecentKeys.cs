using System.Runtime.CompilerServices;

namespace Marekvs.Cluster.Gossip.Reads;

/// <summary>A Bloom filter of hashes that is emptied when it is full. It takes one new key in a thousand for known.</summary>
internal sealed class RecentKeys(int capacity)
{
    private const int KeysPerWord = 2;

    private int _count;

    private ulong[] Words => field ??= new ulong[1 + (capacity / KeysPerWord)];

    /// <summary>Reads what <see cref="Add"/> will, so that the waits for memory overlap.</summary>
    /// <returns>What was read, which means nothing: the compiler drops a read that has no result, even a volatile one.</returns>
    [MethodImpl(MethodImplOptions.NoInlining)]
    public ulong Fetch(ReadOnlySpan<int> hashes)
    {
        ulong read = 0;
        foreach (int hash in hashes)
        {
            read |= WordOf(hash);
        }

        return read;
    }

    /// <returns>False when the hash was there.</returns>
    public bool Add(int hash)
    {
        int mixed = (int)(((uint)hash * 0x9e3779b97f4a7c15) >> 40);
        ulong bits = (1UL << mixed) | (1UL << (mixed >> 6)) | (1UL << (mixed >> 12)) | (1UL << (mixed >> 18));
        ref ulong word = ref WordOf(hash);
        if ((word & bits) == bits)
        {
            return false;
        }

        if (++_count > capacity)
        {
            Array.Clear(Words);
            _count = 1;
        }

        word |= bits;
        return true;
    }

    private ref ulong WordOf(int hash) => ref Words[(uint)hash % (uint)Words.Length];
}
