using System.Numerics;
using System.Runtime.CompilerServices;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Crdt;

namespace Marekvs.Storage.Engine.Resident;

/// <summary>
/// The buckets of a digest as a sparse array, so that a small database takes little memory and small rows.
/// <code>{ bucket u8 | sum u64 }       the buckets that are not 0</code>
/// </summary>
internal struct BucketSums
{
    private const int WordBits = 64;

    private Bitmap _isPresent;
    private ulong[]? _sums;
    private int _count;

    /// <summary>Reads to the end.</summary>
    public static BucketSums Read(ref RecordReader reader)
    {
        BucketSums sums = default;
        while (reader.Remaining > 0)
        {
            sums.Toggle(reader.ReadByte(), reader.ReadUInt64());
        }

        return sums;
    }

    /// <summary>Adds or removes a contribution of the key that has this <see cref="KeyEntry.DigestSeed"/>.</summary>
    public void Toggle(ulong keyHash, ulong contribution)
    {
        int bucket = (int)(keyHash % Limits.DigestBuckets);
        int at = IndexOf(bucket);
        if ((_isPresent[bucket / WordBits] & (1UL << bucket)) != 0)
        {
            _sums![at] ^= contribution;
        }
        else if (contribution != 0)
        {
            Insert(bucket, at, contribution);
        }
    }

    public void Toggle(in BucketSums other)
    {
        Span<ulong> buckets = stackalloc ulong[Limits.DigestBuckets];
        buckets.Clear();
        other.AddTo(buckets);
        for (int bucket = 0; bucket < buckets.Length; bucket++)
        {
            Toggle((ulong)bucket, buckets[bucket]);
        }
    }

    /// <summary>XORs the sums into a dense digest.</summary>
    public readonly void AddTo(Span<ulong> buckets)
    {
        for (int word = 0, at = 0; at < _count; word++)
        {
            for (ulong bits = _isPresent[word]; bits != 0; bits &= bits - 1)
            {
                buckets[(word * WordBits) + BitOperations.TrailingZeroCount(bits)] ^= _sums![at++];
            }
        }
    }

    /// <summary>Prefetches the bucket of a key. No lock need be held.</summary>
    public readonly void Fetch(ulong keyHash)
    {
        int at = IndexOf((int)(keyHash % Limits.DigestBuckets));
        if (_sums is { } sums && at < sums.Length)
        {
            CacheLines.Fetch(ref sums[at]);
        }
    }

    public readonly void Write(RecordWriter writer)
    {
        for (int word = 0, at = 0; at < _count; word++)
        {
            for (ulong bits = _isPresent[word]; bits != 0; bits &= bits - 1)
            {
                if (_sums![at++] is not 0 and ulong sum)
                {
                    writer.WriteByte((byte)((word * WordBits) + BitOperations.TrailingZeroCount(bits)));
                    writer.WriteUInt64(sum);
                }
            }
        }
    }

    private readonly int IndexOf(int bucket)
    {
        int at = BitOperations.PopCount(_isPresent[bucket / WordBits] & ((1UL << bucket) - 1));
        for (int word = 0; word < bucket / WordBits; word++)
        {
            at += BitOperations.PopCount(_isPresent[word]);
        }

        return at;
    }

    private void Insert(int bucket, int at, ulong sum)
    {
        if (_sums is null || _count == _sums.Length)
        {
            Array.Resize(ref _sums, Math.Max(4, 4 * _count));
        }

        _sums.AsSpan(at, _count - at).CopyTo(_sums.AsSpan(at + 1));
        _sums[at] = sum;
        _isPresent[bucket / WordBits] |= 1UL << bucket;
        _count++;
    }

    [InlineArray(Limits.DigestBuckets / WordBits)]
    private struct Bitmap
    {
        private ulong _first;
    }
}
