using System.IO.Hashing;

namespace Marekvs.Storage.Engine;

/// <summary>
/// The position of a key within its space, shared by memory, the store and the cursor of SCAN.
/// <code>0 | partition, 12 bits | seeded hash of the stored name, 51 bits</code>
/// </summary>
internal static class KeyHash
{
    /// <summary>The low bits, which alone are uniformly distributed.</summary>
    public const int SeededBits = 51;

    public const ulong Last = long.MaxValue;

    public static ulong Of(ushort partition, ReadOnlySpan<byte> name, long seed) =>
        FirstOf(partition) | (XxHash3.HashToUInt64(name, seed) >> (64 - SeededBits));

    /// <summary>Where a partition begins, and the one before it ends.</summary>
    public static ulong FirstOf(int partition) => (ulong)partition << SeededBits;

    public static ushort PartitionOf(ulong hash) => (ushort)(hash >> SeededBits);
}
