using System.Buffers.Binary;
using System.Numerics.Tensors;
using Marekvs.Abstractions;

namespace Marekvs.Modules.VectorSets.Records;

/// <summary>
/// The payload of an element: <c>shape | EF u32 | length f32 | the vector scaled to length 1, as its space encodes it</c>.
/// It names its own shape, because nodes may create one set concurrently with different shapes.
/// </summary>
internal readonly ref struct StoredVector(ReadOnlySpan<byte> payload)
{
    public const int DefaultEf = 200;

    private const int NormAt = VectorShape.Bytes + sizeof(int);
    private const int VectorAt = NormAt + sizeof(float);

    public ReadOnlySpan<byte> Payload { get; } = payload;

    public VectorShape Shape => VectorShape.Read(Payload);

    /// <summary>The beam width for its insertion into the graph.</summary>
    public int Ef => BinaryPrimitives.ReadInt32LittleEndian(Payload[VectorShape.Bytes..]);

    /// <summary>The length of the vector that was added; 1 for a zero vector.</summary>
    public float Norm => BinaryPrimitives.ReadSingleLittleEndian(Payload[NormAt..]);

    public ReadOnlySpan<byte> Encoded => Payload[VectorAt..];

    /// <summary><see cref="Encoded"/> without the range.</summary>
    public ReadOnlySpan<byte> Components => Shape.Quantization == Quantization.Int8 ? Encoded[..^sizeof(float)] : Encoded;

    /// <summary>What the component 127 stands for; 0 for other quantizations.</summary>
    public float Range => Shape.Quantization == Quantization.Int8 ? BinaryPrimitives.ReadSingleLittleEndian(Encoded[^sizeof(float)..]) : 0;

    public bool IsValid => Payload.Length > VectorAt && Shape.IsValid && Encoded.Length == Shape.Space.Bytes && Ef is > 0 and <= Limits.VectorEfMax;

    /// <summary>Normalizes and quantizes a vector that has the shape's stored dimensions.</summary>
    public static StoredVector Create(VectorShape shape, int ef, ReadOnlySpan<double> values)
    {
        float norm = (float)TensorPrimitives.Norm(values) is not 0 and float length ? length : 1;
        double[] unit = new double[values.Length];
        TensorPrimitives.Divide(values, norm, unit);
        return Create(shape, ef, norm, shape.Space.Encode(unit));
    }

    public static StoredVector Create(VectorShape shape, int ef, float norm, ReadOnlySpan<byte> encoded)
    {
        byte[] payload = new byte[VectorAt + encoded.Length];
        shape.ToBytes().CopyTo(payload, 0);
        BinaryPrimitives.WriteInt32LittleEndian(payload.AsSpan(VectorShape.Bytes), ef);
        BinaryPrimitives.WriteSingleLittleEndian(payload.AsSpan(NormAt), norm);
        encoded.CopyTo(payload.AsSpan(VectorAt));
        return new StoredVector(payload);
    }

    /// <summary>The vector as it was added, as far as the quantization keeps it.</summary>
    public double[] Decode()
    {
        (VectorShape shape, float norm, float range) = (Shape, Norm, Range);
        ReadOnlySpan<byte> encoded = Encoded;
        double[] values = new double[shape.Dimensions];
        for (int i = 0; i < values.Length; i++)
        {
            values[i] = shape.Quantization switch
            {
                Quantization.None => BinaryPrimitives.ReadSingleLittleEndian(encoded[(i * sizeof(float))..]) * norm,
                Quantization.Int8 => (sbyte)encoded[i] * range / sbyte.MaxValue * norm,
                _ => (encoded[i / 8] & (1 << (i % 8))) == 0 ? -1f : 1f,
            };
        }

        return values;
    }

    /// <summary>This vector as a set of the given shape shows it: quantized again, and truncated or padded with zeros.</summary>
    public StoredVector In(VectorShape shape)
    {
        if (Shape == shape)
        {
            return this;
        }

        double[] values = Decode();
        Array.Resize(ref values, shape.Dimensions);
        return Create(shape, Ef, values);
    }
}
