namespace Marekvs.Abstractions.Cluster;

/// <summary>A peer's keys of one partition, which arrive in pages and may exceed memory. One thread at a time uses it.</summary>
public interface IPeerKeyList : IDisposable
{
    /// <summary>Adds a page.</summary>
    /// <param name="keys">A part of what <see cref="IPartitionStore.EnumerateKeys"/> gave there.</param>
    void Add(IReadOnlyList<KeyDigest> keys);

    /// <summary>See <see cref="IPartitionStore.ReadDiffering"/>. It is read once, after the last page.</summary>
    /// <param name="buckets">The buckets that the peer has listed.</param>
    /// <param name="bytesMax">About how long a chunk is at most.</param>
    IEnumerable<ReadOnlyMemory<byte>> ReadDiffering(byte[] buckets, int bytesMax);
}
