using System.IO.Hashing;
using System.Runtime.InteropServices;
using Marekvs.Abstractions.Crdt;

namespace Marekvs.Storage.RocksDb.Runs;

/// <summary>Where the frame of a block lies within its section.</summary>
internal readonly record struct BlockPlace(int Start, int Length);

/// <summary>
/// Finds the blocks of one section of a run.
/// <code>filter bytes u32 | Bloom filter, words of u64 | Separators of the blocks | { start u32 | length u32 }</code>
/// The filter sets five bits of one word for each key and each group of keys, and may be absent.
/// </summary>
internal readonly ref struct SectionIndex
{
    private const int FilterBitsPerKey = 12;

    /// <param name="bytes">The encoded index.</param>
    public SectionIndex(ReadOnlySpan<byte> bytes)
    {
        Separators = new Separators(bytes[(sizeof(int) + MemoryMarshal.Read<int>(bytes))..]);
        Blocks = MemoryMarshal.Cast<byte, BlockPlace>(Separators.After);
    }

    public Separators Separators { get; }

    public ReadOnlySpan<BlockPlace> Blocks { get; }

    public static ulong HashOf(ReadOnlySpan<byte> key) => XxHash3.HashToUInt64(key);

    /// <param name="to">Receives the index.</param>
    /// <param name="separators">One less than the blocks.</param>
    /// <param name="blocks">The blocks.</param>
    /// <param name="hashes">Those of all keys and groups; empty for no filter.</param>
    public static void Write(RecordWriter to, List<byte[]> separators, ReadOnlySpan<BlockPlace> blocks, ReadOnlySpan<ulong> hashes)
    {
        int filterBytes = ((hashes.Length * FilterBitsPerKey) + 63) / 64 * sizeof(ulong);
        to.WriteUInt32((uint)filterBytes);
        Span<ulong> filter = MemoryMarshal.Cast<byte, ulong>(to.Reserve(filterBytes));
        filter.Clear();
        foreach (ulong hash in hashes)
        {
            filter[WordOf(hash, filter.Length)] |= BitsOf(hash);
        }

        to.WriteBytes(Separators.Encode(separators));
        to.WriteBytes(MemoryMarshal.AsBytes(blocks));
    }

    /// <summary>Asks the filter of an encoded index. That touches only two of its cache lines.</summary>
    public static bool MayContain(ReadOnlySpan<byte> index, ulong hash)
    {
        ReadOnlySpan<ulong> filter = MemoryMarshal.Cast<byte, ulong>(index.Slice(sizeof(int), MemoryMarshal.Read<int>(index)));
        return filter.IsEmpty || (~filter[WordOf(hash, filter.Length)] & BitsOf(hash)) == 0;
    }

    private static int WordOf(ulong hash, int words) => (int)(((uint)hash * (ulong)words) >> 32);

    private static ulong BitsOf(ulong hash) =>
        (1UL << (int)(hash >> 58)) | (1UL << (int)(hash >> 52)) | (1UL << (int)(hash >> 46)) | (1UL << (int)(hash >> 40)) | (1UL << (int)(hash >> 34));
}
