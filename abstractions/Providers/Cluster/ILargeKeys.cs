namespace Marekvs.Abstractions.Cluster;

/// <summary>Hints about keys that are too large to cache, so that their commands run at an owner. Thread-safe.</summary>
public interface ILargeKeys
{
    /// <summary>Whether a remote key is known to be large.</summary>
    /// <param name="name">The key.</param>
    bool Contains(ReadOnlySpan<byte> name);

    /// <summary>Reports that a client has written to a large key on this node.</summary>
    /// <param name="key">The key.</param>
    void Announce(KeyName key);

    /// <summary>The nearest healthy replica of a partition in this region; 0 for none.</summary>
    /// <param name="partition">0 to 4095.</param>
    ushort NearestReplicaOf(ushort partition);
}
