namespace Marekvs.Hnsw;

/// <summary>A vector prepared for distance computations. 16-bit components are widened to 32 bits, and the norm is zero
/// if the metric needs none.</summary>
internal readonly record struct Point(byte[] Data, double SquaredNorm);
