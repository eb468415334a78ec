namespace Marekvs.Hnsw;

/// <summary>A node and its distance from a query.</summary>
public readonly record struct Neighbor(ulong Id, double Distance);
