namespace Marekvs.Abstractions.Cluster;

/// <summary>What a call requires of the remote keys that it fetches.</summary>
/// <param name="Access">How it uses them.</param>
/// <param name="SkipsLarge">Whether large keys stay at their owners; see <see cref="ILargeKeys"/>.</param>
/// <param name="Token">Writes that the keys must include. It must not change afterwards.</param>
public readonly record struct FetchOptions(KeyAccess Access, bool SkipsLarge, CausalToken? Token = null);

/// <summary>How a call uses a remote key.</summary>
public enum KeyAccess
{
    /// <summary>It reads. A write permit is requested too, so that a later write needs no round trip.</summary>
    Read,

    /// <summary>It reads, and other nodes should not wait for this one as a possible writer.</summary>
    ReadOnly,

    /// <summary>It needs a write permit; see <see cref="IKeyLeases.MayWrite"/>.</summary>
    Write,
}
