using System.Buffers.Binary;

namespace Marekvs.Modules.Probabilistic.Common;

/// <summary>Austin Appleby's MurmurHash2 of 32 bits, which is in the public domain.</summary>
internal static class MurmurHash32
{
    public const uint Multiplier = 0x5BD1E995;

    public static uint Of(ReadOnlySpan<byte> bytes, uint seed)
    {
        uint hash = seed ^ (uint)bytes.Length;
        for (; bytes.Length >= sizeof(uint); bytes = bytes[sizeof(uint)..])
        {
            uint word = BinaryPrimitives.ReadUInt32LittleEndian(bytes) * Multiplier;
            hash = (hash * Multiplier) ^ ((word ^ (word >> 24)) * Multiplier);
        }

        for (int i = 0; i < bytes.Length; i++)
        {
            hash ^= (uint)bytes[i] << (8 * i);
        }

        hash *= bytes.IsEmpty ? 1 : Multiplier;
        hash = (hash ^ (hash >> 13)) * Multiplier;
        return hash ^ (hash >> 15);
    }
}
