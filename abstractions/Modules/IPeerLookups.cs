namespace Marekvs.Abstractions.Cluster;

/// <summary>Finds at other nodes what this one does not have, where it is not worth keeping on all. A module asks for
/// it in its constructor.</summary>
public interface IPeerLookups
{
    /// <summary>Begins to answer other nodes, and to ask them.</summary>
    /// <param name="name">What it is about, the same on all nodes; once in each.</param>
    /// <param name="find">Finds what this node has of a key, or null; called by any thread.</param>
    IPeerLookup Open(string name, Func<byte[], byte[]?> find);
}

/// <summary>Asks other nodes for one sort of things.</summary>
public interface IPeerLookup
{
    /// <summary>Asks all connected nodes.</summary>
    /// <param name="key">What for.</param>
    /// <returns>What one of them has; null when none has any. Does not fail.</returns>
    Task<byte[]?> FindAsync(byte[] key);
}
