using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Runtime.Intrinsics;

namespace Marekvs.Abstractions;

/// <summary>Copies what is mostly as short as a name. The runtime's copy ends by clearing the upper halves of the vector
/// registers, which on some processors takes three times as long as to move a few bytes.</summary>
public static class ShortBytes
{
    /// <summary>Does what <see cref="ReadOnlySpan{T}.CopyTo"/> does, also where the two overlap.</summary>
    /// <param name="source">The bytes.</param>
    /// <param name="target">Receives them at its start.</param>
    [MethodImpl(MethodImplOptions.NoInlining)]
    public static void Copy(ReadOnlySpan<byte> source, Span<byte> target)
    {
        if (source.Length > 2 * Vector128<byte>.Count || source.Length > target.Length)
        {
            source.CopyTo(target);
        }
        else if (source.Length >= Vector128<byte>.Count)
        {
            CopyEnds<Vector128<byte>>(source, target);
        }
        else if (source.Length >= sizeof(ulong))
        {
            CopyEnds<ulong>(source, target);
        }
        else if (source.Length >= sizeof(uint))
        {
            CopyEnds<uint>(source, target);
        }
        else if (source.Length > 0)
        {
            int middle = source.Length / 2;
            (target[0], target[middle], target[source.Length - 1]) = (source[0], source[middle], source[^1]);
        }
    }

    /// <summary>Does what <see cref="ReadOnlySpan{T}.ToArray"/> does.</summary>
    /// <param name="source">The bytes.</param>
    public static byte[] ToArray(ReadOnlySpan<byte> source)
    {
        byte[] copy = source.IsEmpty ? [] : new byte[source.Length];
        Copy(source, copy);
        return copy;
    }

    /// <summary>Copies between one and two words as the first and the last.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static void CopyEnds<TWord>(ReadOnlySpan<byte> source, Span<byte> target)
        where TWord : struct
    {
        int lastAt = source.Length - Unsafe.SizeOf<TWord>();
        (TWord first, TWord last) = (MemoryMarshal.Read<TWord>(source), MemoryMarshal.Read<TWord>(source[lastAt..]));
        MemoryMarshal.Write(target, first);
        MemoryMarshal.Write(target[lastAt..], last);
    }
}
