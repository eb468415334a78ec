using Marekvs.Abstractions.Crdt;

namespace Marekvs.Abstractions.Cluster;

/// <summary>Lets a multi-key read detect and repair a partly visible transaction without taking a lock.</summary>
public interface IReadValidation
{
    /// <summary>The connected peers in this region. Only their transactions are waited for.</summary>
    IReadOnlyList<Origin> Writers { get; }

    /// <summary>How current a cached key is. The caller holds the key's lock.</summary>
    /// <param name="name">The key.</param>
    /// <returns>Null if no replica is reachable.</returns>
    ReplicaProgress? ProgressOf(ReadOnlySpan<byte> name);

    /// <summary>Calls <see cref="IWriteHistory.ReadWrites"/> on a replica, once that has applied the cut.</summary>
    /// <param name="node">The replica, which may be this node.</param>
    /// <param name="keys">The keys that lag.</param>
    /// <param name="cut">The writes to include.</param>
    /// <param name="done">Called once, on the cluster's thread; with null on failure.</param>
    void ReadWrites(ushort node, IReadOnlyList<KeyPosition> keys, VersionVector cut, Action<byte[]?> done);
}

/// <summary>The state of a replica that a cached key reflects.</summary>
/// <param name="Node">The replica.</param>
/// <param name="Position">The key includes that replica's journal exactly up to here.</param>
/// <param name="Applied">The key includes at least these writes. The vector does not change.</param>
public readonly record struct ReplicaProgress(ushort Node, long Position, VersionVector Applied);

/// <summary>A key as of a position in a replica's journal.</summary>
/// <param name="Name">The key.</param>
/// <param name="Position">The position.</param>
public readonly record struct KeyPosition(byte[] Name, long Position);
