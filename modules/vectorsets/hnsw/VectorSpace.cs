using System.Buffers.Binary;
using System.Numerics.Tensors;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace Marekvs.Hnsw;

/// <summary>The encoding and the metric of vectors with a fixed number of dimensions.</summary>
public sealed class VectorSpace(VectorType type, int dimensions, VectorMetric metric)
{
    private const double Int8Range = sbyte.MaxValue;

    public VectorType Type => type;

    public int Dimensions => dimensions;

    public VectorMetric Metric => metric;

    /// <summary>The length of an encoded vector.</summary>
    public int Bytes => type switch
    {
        VectorType.Float64 => dimensions * sizeof(double),
        VectorType.Float32 => dimensions * sizeof(float),
        VectorType.Float16 or VectorType.BFloat16 => dimensions * sizeof(ushort),
        VectorType.ScaledInt8 => dimensions + sizeof(float),
        VectorType.Binary => (dimensions + 63) / 64 * sizeof(ulong),
        _ => dimensions,
    };

    private bool IsWidened => type is VectorType.Float16 or VectorType.BFloat16;

    /// <summary>Whether the vector has the right length, and only finite components.</summary>
    public bool IsValid(ReadOnlySpan<byte> vector) => vector.Length == Bytes && type switch
    {
        VectorType.Float64 => TensorPrimitives.IsFiniteAll(MemoryMarshal.Cast<byte, double>(vector)),
        VectorType.Float32 => TensorPrimitives.IsFiniteAll(MemoryMarshal.Cast<byte, float>(vector)),
        VectorType.Float16 or VectorType.BFloat16 => TensorPrimitives.IsFiniteAll(MemoryMarshal.Cast<byte, float>(Widen(vector))),
        VectorType.ScaledInt8 => double.IsFinite(ScaleOf(vector)),
        _ => true,
    };

    /// <summary>Rounds to the nearest value of the type. Integers saturate, and floats overflow to infinity.</summary>
    public byte[] Encode(ReadOnlySpan<double> values)
    {
        ArgumentOutOfRangeException.ThrowIfNotEqual(values.Length, dimensions);
        byte[] vector = new byte[Bytes];
        float range = type == VectorType.ScaledInt8 ? (float)Math.Abs(TensorPrimitives.MaxMagnitude(values)) : 0;
        for (int i = 0; i < values.Length; i++)
        {
            double value = values[i];
            switch (type)
            {
                case VectorType.Float64:
                    BinaryPrimitives.WriteDoubleLittleEndian(vector.AsSpan(i * sizeof(double)), value);
                    break;
                case VectorType.Float32:
                    BinaryPrimitives.WriteSingleLittleEndian(vector.AsSpan(i * sizeof(float)), (float)value);
                    break;
                case VectorType.Float16:
                    BinaryPrimitives.WriteHalfLittleEndian(vector.AsSpan(i * sizeof(ushort)), (Half)value);
                    break;
                case VectorType.BFloat16:
                    BinaryPrimitives.WriteUInt16LittleEndian(vector.AsSpan(i * sizeof(ushort)), ToBFloat16((float)value));
                    break;
                case VectorType.Int8:
                    vector[i] = (byte)sbyte.CreateSaturating(Math.Round(value));
                    break;
                case VectorType.UInt8:
                    vector[i] = byte.CreateSaturating(Math.Round(value));
                    break;
                case VectorType.ScaledInt8:
                    vector[i] = (byte)sbyte.CreateSaturating(MathF.Round((float)value * (sbyte.MaxValue / range), MidpointRounding.AwayFromZero));
                    break;
                default:
                    vector[i / 8] |= (byte)(value > 0 ? 1 << (i % 8) : 0);
                    break;
            }
        }

        if (type == VectorType.ScaledInt8)
        {
            BinaryPrimitives.WriteSingleLittleEndian(vector.AsSpan(dimensions), range);
        }

        return vector;
    }

    /// <summary>The distance between two encoded vectors: the same number that a search reports.</summary>
    public double Distance(ReadOnlySpan<byte> a, ReadOnlySpan<byte> b)
    {
        ArgumentOutOfRangeException.ThrowIfNotEqual(a.Length, Bytes);
        ArgumentOutOfRangeException.ThrowIfNotEqual(b.Length, Bytes);
        return IsWidened ? Distance(Prepare(a), Prepare(b)) : Distance(a, SquaredNorm(a), b, SquaredNorm(b));
    }

    internal Point Prepare(ReadOnlySpan<byte> vector)
    {
        ArgumentOutOfRangeException.ThrowIfNotEqual(vector.Length, Bytes);
        byte[] data = IsWidened ? Widen(vector) : vector.ToArray();
        return new Point(data, SquaredNorm(data));
    }

    internal double Distance(in Point a, in Point b) => Distance(a.Data, a.SquaredNorm, b.Data, b.SquaredNorm);

    /// <summary>Always finite, so that distances have a total order.</summary>
    private double Distance(ReadOnlySpan<byte> a, double aSquared, ReadOnlySpan<byte> b, double bSquared)
    {
        double distance = metric switch
        {
            VectorMetric.InnerProduct => 1 - Dot(a, b),
            VectorMetric.Cosine => aSquared == 0 || bSquared == 0 ? 1 : 1 - Math.Clamp(Dot(a, b) / Math.Sqrt(aSquared * bSquared), -1, 1),
            _ => type switch
            {
                VectorType.Float64 => Kernels.SquaredDistance<double>(a, b),
                VectorType.Float32 or VectorType.Float16 or VectorType.BFloat16 => Kernels.SquaredDistance<float>(a, b),
                _ => aSquared + bSquared - (2 * Dot(a, b)),
            },
        };
        return double.IsFinite(distance) ? distance : distance < 0 ? double.MinValue : double.MaxValue;
    }

    private static ushort ToBFloat16(float value)
    {
        uint bits = Unsafe.BitCast<float, uint>(value);
        return (ushort)(float.IsNaN(value) ? 0x7FC0 : (bits + 0x7FFF + ((bits >> 16) & 1)) >> 16);
    }

    private double SquaredNorm(ReadOnlySpan<byte> data) => metric == VectorMetric.InnerProduct ? 0 : Dot(data, data);

    private double Dot(ReadOnlySpan<byte> a, ReadOnlySpan<byte> b) => type switch
    {
        VectorType.ScaledInt8 => Kernels.DotOfBytes<sbyte>(a[..dimensions], b[..dimensions]) * ScaleOf(a) * ScaleOf(b),
        VectorType.Int8 => Kernels.DotOfBytes<sbyte>(a, b),
        VectorType.UInt8 => Kernels.DotOfBytes<byte>(a, b),
        VectorType.Binary => dimensions - (2 * TensorPrimitives.HammingBitDistance<ulong>(MemoryMarshal.Cast<byte, ulong>(a), MemoryMarshal.Cast<byte, ulong>(b))),
        VectorType.Float64 => TensorPrimitives.Dot<double>(MemoryMarshal.Cast<byte, double>(a), MemoryMarshal.Cast<byte, double>(b)),
        _ => Kernels.DotOfFloats(MemoryMarshal.Cast<byte, float>(a), MemoryMarshal.Cast<byte, float>(b)),
    };

    private double ScaleOf(ReadOnlySpan<byte> vector) => BinaryPrimitives.ReadSingleLittleEndian(vector[dimensions..]) * (1 / Int8Range);

    private byte[] Widen(ReadOnlySpan<byte> vector)
    {
        byte[] wide = new byte[dimensions * sizeof(float)];
        if (type == VectorType.Float16)
        {
            TensorPrimitives.ConvertToSingle(MemoryMarshal.Cast<byte, Half>(vector), MemoryMarshal.Cast<byte, float>(wide.AsSpan()));
            return wide;
        }

        for (int i = 0; i < dimensions; i++)
        {
            (wide[(4 * i) + 2], wide[(4 * i) + 3]) = (vector[2 * i], vector[(2 * i) + 1]);
        }

        return wide;
    }
}
