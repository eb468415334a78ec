using System.Numerics;
using System.Runtime.CompilerServices;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Crdt;

namespace Marekvs.Storage.Engine;

/// <summary>
/// The buckets of a digest as a sparse array, so that a small database takes little memory and small rows.
/// <code>{ bucket u8 | sum u64 }       the buckets that are not 0, or those that changed</code>
/// </summary>
internal struct BucketSums
{
    private const int WordBits = 64;

    /// <summary>Changes are few while they touch at most one in this many buckets.</summary>
    private const int FewShare = 4;

    private Bitmap _isPresent;
    private Bitmap _isChanged;
    private ulong[]? _sums;
    private int _count;

    /// <summary>Whether few buckets have changed since <see cref="ForgetChanges"/>.</summary>
    public readonly bool HasFewChanges
    {
        get
        {
            int changed = 0;
            foreach (ulong word in _isChanged)
            {
                changed += BitOperations.PopCount(word);
            }

            return FewShare * changed <= _count;
        }
    }

    /// <summary>Whether anything has changed since the last <see cref="Write"/>.</summary>
    public bool IsDirty { readonly get; private set; }

    /// <summary>The memory of the sums.</summary>
    public readonly int Bytes => sizeof(ulong) * (_sums?.Length ?? 0);

    public readonly bool IsZero => !_sums.AsSpan(0, _count).ContainsAnyExcept(0UL);

    /// <summary>Also frees the sums if all keys have been deleted.</summary>
    public void ForgetChanges()
    {
        _isChanged = default;
        if (IsZero)
        {
            (_sums, _isPresent, _count) = (null, default, 0);
        }
    }

    /// <summary>Reads to the end, and replaces the buckets that are listed.</summary>
    public void Read(ref RecordReader reader)
    {
        while (reader.Remaining > 0)
        {
            byte bucket = reader.ReadByte();
            Toggle(bucket, reader.ReadUInt64() ^ (Has(_isPresent, bucket) ? _sums![IndexOf(bucket)] : 0));
        }
    }

    /// <summary>Adds or removes a contribution of the key that has this <see cref="KeyEntry.DigestSeed"/>.</summary>
    public void Toggle(ulong keyHash, ulong contribution)
    {
        int bucket = (int)(keyHash % Limits.DigestBuckets);
        int at = IndexOf(bucket);
        _isChanged[bucket / WordBits] |= 1UL << bucket;
        IsDirty = true;
        if (Has(_isPresent, bucket))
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
    public readonly void Fetch(ulong keyHash, ref Prefetches lines)
    {
        // Toggle's bounds check reads the array's length, which is in another cache line.
        if (_sums is { } sums)
        {
            lines.Add(sums, lines: 1);
            lines.AddElement(sums, IndexOf((int)(keyHash % Limits.DigestBuckets)));
        }
    }

    public void Write(RecordWriter writer, bool changedOnly)
    {
        IsDirty = false;
        for (int word = 0, at = 0; at < _count; word++)
        {
            for (ulong bits = _isPresent[word]; bits != 0; bits &= bits - 1)
            {
                (int bucket, ulong sum) = ((word * WordBits) + BitOperations.TrailingZeroCount(bits), _sums![at++]);
                if (changedOnly ? Has(_isChanged, bucket) : sum != 0)
                {
                    writer.WriteByte((byte)bucket);
                    writer.WriteUInt64(sum);
                }
            }
        }
    }

    private static bool Has(in Bitmap buckets, int bucket) => (buckets[bucket / WordBits] & (1UL << bucket)) != 0;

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
            Array.Resize(ref _sums, Math.Min(Limits.DigestBuckets, Math.Max(4, _count < 64 ? 4 * _count : _count + 32)));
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
