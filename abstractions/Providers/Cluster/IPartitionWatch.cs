namespace Marekvs.Abstractions.Cluster;

/// <summary>Sees what others bring to a partition while it is compared with a peer's. What the peer has seen and no
/// longer has was deleted; when it arrives here only after the comparison looked, the delete must not count as applied.
/// </summary>
public interface IPartitionWatch : IDisposable
{
    /// <summary>Whether such a thing has come and was not compared since.</summary>
    bool IsDisturbed { get; }
}
