namespace Marekvs.Hnsw;

/// <summary>How the distance between two vectors is measured.</summary>
public enum VectorMetric
{
    /// <summary>1 minus the cosine. A zero vector is at distance 1 from every vector.</summary>
    Cosine,

    /// <summary>The square of the Euclidean distance.</summary>
    L2,

    /// <summary>1 minus the dot product.</summary>
    InnerProduct,
}
