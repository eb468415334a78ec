using System.Buffers;
using System.Numerics;
using System.Numerics.Tensors;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Runtime.Intrinsics;
using System.Runtime.Intrinsics.X86;

namespace Marekvs.Hnsw;

/// <summary>The sums over two vectors that take more than one call of <see cref="TensorPrimitives"/>.</summary>
internal static class Kernels
{
    /// <summary>Sums in double precision if single precision overflows or underflows.</summary>
    public static double DotOfFloats(ReadOnlySpan<float> a, ReadOnlySpan<float> b)
    {
        float fast = TensorPrimitives.Dot(a, b);
        if (float.IsNormal(fast))
        {
            return fast;
        }

        double sum = 0;
        for (int i = 0; i < a.Length; i++)
        {
            sum += (double)a[i] * b[i];
        }

        return sum;
    }

    /// <summary>Squaring the result of <c>TensorPrimitives.Distance</c> would make whole numbers inexact.</summary>
    public static double SquaredDistance<T>(ReadOnlySpan<byte> a, ReadOnlySpan<byte> b)
        where T : struct, IFloatingPointIeee754<T>
    {
        byte[] scratch = ArrayPool<byte>.Shared.Rent(a.Length);
        Span<T> difference = MemoryMarshal.Cast<byte, T>(scratch.AsSpan(0, a.Length));
        TensorPrimitives.Subtract(MemoryMarshal.Cast<byte, T>(a), MemoryMarshal.Cast<byte, T>(b), difference);
        T sum = TensorPrimitives.SumOfSquares<T>(difference);
        ArrayPool<byte>.Shared.Return(scratch);
        return double.CreateTruncating(sum);
    }

    /// <summary>For signed or unsigned bytes, which <c>TensorPrimitives.Dot</c> would sum in eight bits.</summary>
    public static long DotOfBytes<T>(ReadOnlySpan<byte> a, ReadOnlySpan<byte> b)
        where T : struct
    {
        ReadOnlySpan<Vector128<byte>> left = MemoryMarshal.Cast<byte, Vector128<byte>>(a);
        ReadOnlySpan<Vector128<byte>> right = MemoryMarshal.Cast<byte, Vector128<byte>>(b)[..left.Length];
        Vector256<int> lanes = Vector256<int>.Zero;
        for (int i = 0; i < left.Length; i++)
        {
            lanes += Multiply(Widen<T>(left[i]), Widen<T>(right[i]));
        }

        long sum = Vector256.Sum(Vector256.WidenLower(lanes) + Vector256.WidenUpper(lanes));
        for (int i = left.Length * Vector128<byte>.Count; i < a.Length; i++)
        {
            sum += typeof(T) == typeof(sbyte) ? (sbyte)a[i] * (sbyte)b[i] : a[i] * b[i];
        }

        return sum;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static Vector256<short> Widen<T>(Vector128<byte> bytes) => typeof(T) == typeof(sbyte)
        ? Avx2.IsSupported ? Avx2.ConvertToVector256Int16(bytes.AsSByte()) : Vector256.WidenLower(bytes.AsSByte().ToVector256())
        : Avx2.IsSupported ? Avx2.ConvertToVector256Int16(bytes) : Vector256.WidenLower(bytes.ToVector256()).AsInt16();

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static Vector256<int> Multiply(Vector256<short> a, Vector256<short> b) => Avx2.IsSupported
        ? Avx2.MultiplyAddAdjacent(a, b)
        : (Vector256.WidenLower(a) * Vector256.WidenLower(b)) + (Vector256.WidenUpper(a) * Vector256.WidenUpper(b));
}
