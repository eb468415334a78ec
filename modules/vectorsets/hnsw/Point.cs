namespace Marekvs.Hnsw;

/// <summary>A vector prepared for distance computations. 16-bit components are widened to 32 bits.</summary>
internal readonly record struct Point(byte[] Data, double SquaredNorm);
