using System.IO.Hashing;

namespace Marekvs.Cluster.Gossip.Reads;

/// <summary>A Bloom filter of names that is emptied when it is full. It takes one new name in a thousand for known.</summary>
internal sealed class RecentKeys(int capacity, long seed)
{
    private const int KeysPerWord = 2;

    private ulong[]? _words;
    private int _count;

    /// <returns>False when the name was there.</returns>
    public bool Add(ReadOnlySpan<byte> name)
    {
        _words ??= new ulong[1 + (capacity / KeysPerWord)];
        ulong hash = XxHash3.HashToUInt64(name, seed);
        ulong bits = (1UL << (int)hash) | (1UL << (int)(hash >> 6)) | (1UL << (int)(hash >> 12)) | (1UL << (int)(hash >> 18));
        ref ulong word = ref _words[(uint)(hash >> 32) % (uint)_words.Length];
        if ((word & bits) == bits)
        {
            return false;
        }

        if (++_count > capacity)
        {
            Array.Clear(_words);
            _count = 1;
        }

        word |= bits;
        return true;
    }
}
