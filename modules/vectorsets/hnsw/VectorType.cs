namespace Marekvs.Hnsw;

/// <summary>How a vector's components are encoded. All numbers are little-endian.</summary>
public enum VectorType
{
    Float32,
    Float64,
    Float16,
    BFloat16,
    Int8,
    UInt8,

    /// <summary>Signed bytes, followed by the 32-bit float that 127 stands for.</summary>
    ScaledInt8,

    /// <summary>One bit for each component, set for 1 and clear for -1; lowest bit first, padded to 64 bits.</summary>
    Binary,
}
