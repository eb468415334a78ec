using System.IO.Hashing;
using System.Runtime.InteropServices;
using Marekvs.Abstractions.Crdt;

namespace Marekvs.Storage.RocksDb.Runs;

/// <summary>
/// Finds the blocks of one section of a run.
/// <code>blocks u32 | shift u32 | fence of each block u32 | end of each block u32 | Bloom filter, words of u64</code>
/// A fence is the distance of the block's first <see cref="KeyPrefix"/> from the section's, shifted right until the last one fits.
/// So blocks can share a fence. The filter sets five bits of one word for each key, and may be absent.
/// </summary>
internal readonly ref struct SectionIndex
{
    private const int FilterBitsPerKey = 12;

    private readonly UInt128 _first;
    private readonly int _shift;
    private readonly ReadOnlySpan<uint> _ends;
    private readonly ReadOnlySpan<ulong> _filter;

    /// <param name="bytes">The encoded index.</param>
    /// <param name="first">The prefix of the section's first key.</param>
    public SectionIndex(ReadOnlySpan<byte> bytes, UInt128 first)
    {
        ReadOnlySpan<uint> words = MemoryMarshal.Cast<byte, uint>(bytes);
        int count = (int)words[0];
        (_first, _shift) = (first, (int)words[1]);
        Fences = words.Slice(2, count);
        _ends = words.Slice(2 + count, count);
        _filter = MemoryMarshal.Cast<uint, ulong>(words[(2 + (2 * count))..]);
    }

    public ReadOnlySpan<uint> Fences { get; }

    public static ulong HashOf(ReadOnlySpan<byte> key) => XxHash3.HashToUInt64(key);

    /// <param name="to">Receives the index.</param>
    /// <param name="blocks">The first prefix of each block, and its end within the section.</param>
    /// <param name="hashes">Those of all keys; empty for no filter.</param>
    public static void Write(RecordWriter to, ReadOnlySpan<(UInt128 First, int End)> blocks, ReadOnlySpan<ulong> hashes)
    {
        int shift = Math.Max(0, 128 - 32 - (int)UInt128.LeadingZeroCount(blocks[^1].First - blocks[0].First));
        to.WriteUInt32((uint)blocks.Length);
        to.WriteUInt32((uint)shift);
        foreach ((UInt128 first, _) in blocks)
        {
            to.WriteUInt32((uint)((first - blocks[0].First) >> shift));
        }

        foreach ((_, int end) in blocks)
        {
            to.WriteUInt32((uint)end);
        }

        Span<ulong> filter = MemoryMarshal.Cast<byte, ulong>(to.Reserve(((hashes.Length * FilterBitsPerKey) + 63) / 64 * sizeof(ulong)));
        filter.Clear();
        foreach (ulong hash in hashes)
        {
            filter[WordOf(hash, filter.Length)] |= BitsOf(hash);
        }
    }

    public bool MayContain(ulong hash) => _filter.IsEmpty || (~_filter[WordOf(hash, _filter.Length)] & BitsOf(hash)) == 0;

    public uint FenceOf(UInt128 prefix) => prefix <= _first ? 0 : uint.CreateSaturating((prefix - _first) >> _shift);

    /// <summary>The last block whose fence is not above another.</summary>
    public int LastThrough(uint fence) => Ascending.LastThrough(Fences, fence);

    /// <summary>Where the frame of a block lies within the section.</summary>
    public (int Start, int Length) FrameOf(int block)
    {
        int start = block == 0 ? 0 : (int)_ends[block - 1];
        return (start, (int)_ends[block] - start);
    }

    /// <summary>Bounds of the prefixes in a block. The last block has no upper one.</summary>
    public (UInt128 First, UInt128 Last) BoundsOf(int block) =>
        (_first + ((UInt128)Fences[block] << _shift), block + 1 < Fences.Length ? _first + (((UInt128)Fences[block + 1] + 1) << _shift) - 1 : UInt128.MaxValue);

    private static int WordOf(ulong hash, int words) => (int)(((uint)hash * (ulong)words) >> 32);

    private static ulong BitsOf(ulong hash) =>
        (1UL << (int)(hash >> 58)) | (1UL << (int)(hash >> 52)) | (1UL << (int)(hash >> 46)) | (1UL << (int)(hash >> 40)) | (1UL << (int)(hash >> 34));
}
