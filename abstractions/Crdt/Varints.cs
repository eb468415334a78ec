using System.Numerics;
using System.Runtime.CompilerServices;

namespace Marekvs.Abstractions.Crdt;

/// <summary>LEB128 integers in spans; signed ones in zigzag coding. Reading relies on bounds checks.</summary>
public static class Varints
{
    /// <summary>The longest encoding.</summary>
    public const int BytesMax = 10;

    /// <summary>The length of an unsigned integer.</summary>
    public static int SizeOf(ulong value) => (int)((uint)BitOperations.Log2(value) / 7) + 1;

    /// <summary>The length of a signed integer.</summary>
    public static int SizeOfSigned(long value) => SizeOf(ZigZag(value));

    /// <summary>Maps integers near zero to small unsigned ones.</summary>
    public static ulong ZigZag(long value) => (ulong)((value << 1) ^ (value >> 63));

    /// <summary>The inverse of <see cref="ZigZag"/>.</summary>
    public static long UnZigZag(ulong value) => (long)(value >> 1) ^ -(long)(value & 1);

    /// <summary>Writes an unsigned integer, and advances the position.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static void Write(Span<byte> to, ref int at, ulong value)
    {
        for (; value > 0x7F; value >>= 7)
        {
            to[at++] = (byte)(value | 0x80);
        }

        to[at++] = (byte)value;
    }

    /// <summary>Writes a signed integer, and advances the position.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static void WriteSigned(Span<byte> to, ref int at, long value) => Write(to, ref at, ZigZag(value));

    /// <summary>Reads an unsigned integer, and advances the position.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static ulong Read(ReadOnlySpan<byte> from, ref int at)
    {
        ulong value = 0;
        for (int shift = 0; ; shift += 7)
        {
            uint next = from[at++];
            value |= (ulong)(next & 0x7F) << shift;
            if (next <= 0x7F)
            {
                return value;
            }
        }
    }

    /// <summary>Reads a signed integer, and advances the position.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static long ReadSigned(ReadOnlySpan<byte> from, ref int at) => UnZigZag(Read(from, ref at));
}
