using Marekvs.Abstractions.Crdt;

namespace Marekvs.Abstractions.Cluster;

/// <summary>How far the writes of other regions have arrived, for the readers of streams. Any thread may call it, and nothing blocks.
/// </summary>
public interface IRegionProgress
{
    /// <summary>Whether a node of another region is connected.</summary>
    bool HasPeers { get; }

    /// <summary>The connected nodes of other regions, each with the timestamp up to which nothing more is expected of it.
    /// Those that answer too slowly are left out.</summary>
    IReadOnlyList<Dot> Read();

    /// <summary>Whether two nodes are known to run in the same region.</summary>
    /// <param name="one">A node ID.</param>
    /// <param name="other">Another, or the same.</param>
    bool AreInOneRegion(ushort one, ushort other);

    /// <summary>Makes the other regions report their progress frequently for the next few seconds.</summary>
    void Poll();
}
