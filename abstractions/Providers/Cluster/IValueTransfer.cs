using Marekvs.Abstractions.Crdt;

namespace Marekvs.Abstractions.Cluster;

/// <summary>Reads a key with a large value for a node that caches it: the value in parts, and then the key's records without it.
/// Together they are the key as it is when the last chunk is written.</summary>
public interface IValueTransfer
{
    /// <summary>Whether the next part is being read in the background.</summary>
    bool IsReading { get; }

    /// <summary>Whether the key has to be sent by <see cref="IPartitionStore.ReadChunk"/> instead, from its start.</summary>
    bool IsAbandoned { get; }

    /// <summary>Whether the key cannot be sent for now: its value is too large to be read whole, and its parts cannot be completed.</summary>
    bool IsRefused { get; }

    /// <summary>Writes the next chunk, without reading the store. The partition is locked, and the key is kept in memory.</summary>
    /// <param name="chunk">Receives it.</param>
    /// <param name="bytesMax">About how much to write of other records.</param>
    /// <param name="rest">Empty after a part; otherwise the result of <see cref="IPartitionStore.ReadChunk"/>.</param>
    /// <returns>False if there is none yet, or the transfer is abandoned or refused.</returns>
    bool TryWrite(RecordWriter chunk, int bytesMax, out byte[]? rest);
}
