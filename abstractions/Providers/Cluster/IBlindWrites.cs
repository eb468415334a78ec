using Marekvs.Abstractions.Crdt;

namespace Marekvs.Abstractions.Cluster;

/// <summary>Lets commands write remote keys without fetching them. The caller holds the key's lock from
/// <see cref="MayWrite"/> to <see cref="NoteWritten"/>.</summary>
public interface IBlindWrites
{
    /// <summary>Whether a key that is not leased may be written now.</summary>
    /// <param name="name">Its stored name.</param>
    bool MayWrite(ReadOnlySpan<byte> name);

    /// <summary>Raises a vector to timestamps that the clocks of connected peers have certainly passed.</summary>
    /// <param name="horizon">Has one entry per node, under incarnation 0.</param>
    void RaiseToClocks(VersionVector horizon);

    /// <summary>Records a committed write. The key is leased again only by an owner that has applied it.</summary>
    /// <param name="key">The key.</param>
    /// <param name="write">The write.</param>
    void NoteWritten(KeyName key, Dot write);
}
