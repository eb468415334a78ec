using Marekvs.Abstractions;
using Marekvs.Abstractions.Crdt;
using Marekvs.Hnsw;

namespace Marekvs.Modules.VectorSets.Records;

/// <summary>The numbers are those of the RDB format.</summary>
internal enum Quantization : byte
{
    None = 0,
    Int8 = 1,
    Binary = 2,
}

/// <summary>What the first VADD fixes for a set. It is stored as <c>quantization u8 | M u16 | dimensions u32 | input dimensions u32</c>.</summary>
/// <param name="Quantization">How components are stored.</param>
/// <param name="M">The links that a new node of the graph looks for.</param>
/// <param name="Dimensions">Of the stored vectors.</param>
/// <param name="InputDimensions">Of the vectors before REDUCE; 0 without it.</param>
internal readonly record struct VectorShape(Quantization Quantization, int M, int Dimensions, int InputDimensions)
{
    public const int Bytes = 11;
    public const int DefaultM = 16;

    /// <summary>Stored vectors have length 1, so the dot product is the cosine. Binary ones only keep the signs.</summary>
    public VectorSpace Space => Quantization switch
    {
        Quantization.None => new(VectorType.Float32, Dimensions, VectorMetric.InnerProduct),
        Quantization.Int8 => new(VectorType.ScaledInt8, Dimensions, VectorMetric.InnerProduct),
        _ => new(VectorType.Binary, Dimensions, VectorMetric.Cosine),
    };

    /// <summary>The M that the graph is built with.</summary>
    public int GraphM => Math.Min(M, Limits.VectorGraphLinksMax);

    public ReadOnlySpan<byte> QuantizationName => Quantization switch
    {
        Quantization.None => "f32"u8,
        Quantization.Int8 => "int8"u8,
        _ => "bin"u8,
    };

    public bool IsValid => Enum.IsDefined(Quantization) && M is >= Limits.VectorLinksMin and <= Limits.VectorLinksMax &&
        Dimensions is > 0 and <= Limits.VectorDimensionsMax &&
        (InputDimensions == 0 || (InputDimensions >= Dimensions && InputDimensions <= Limits.VectorDimensionsMax &&
            (long)InputDimensions * Dimensions <= Limits.VectorProjectionWeightsMax));

    public static VectorShape Read(ReadOnlySpan<byte> bytes)
    {
        var reader = new RecordReader(bytes);
        return new VectorShape((Quantization)reader.ReadByte(), reader.ReadUInt16(), (int)reader.ReadUInt32(), (int)reader.ReadUInt32());
    }

    public byte[] ToBytes()
    {
        var writer = new RecordWriter(Bytes);
        writer.WriteByte((byte)Quantization);
        writer.WriteUInt16((ushort)M);
        writer.WriteUInt32((uint)Dimensions);
        writer.WriteUInt32((uint)InputDimensions);
        return writer.ToArray();
    }
}
