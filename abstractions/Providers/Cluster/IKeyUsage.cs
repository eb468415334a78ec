namespace Marekvs.Abstractions.Cluster;

/// <summary>The input to eviction that nodes share. No member waits for a command or the disk.</summary>
public interface IKeyUsage
{
    /// <summary>Whether the coordinators of this node's region evict for the cluster.</summary>
    bool IsInEvictingRegion { get; set; }

    /// <summary>Takes the uses by this node's clients since the last call; none unless the policy is LRU or LFU.</summary>
    IReadOnlyList<UsedKey> TakeUses();

    /// <summary>Counts uses by a peer's clients.</summary>
    /// <param name="uses">The list is kept.</param>
    void AddUses(IReadOnlyList<UsedKey> uses);
}

/// <summary>A key that clients have used.</summary>
/// <param name="key">The key, by its stored name.</param>
/// <param name="count">The number of uses.</param>
public readonly struct UsedKey(KeyName key, byte count)
{
    /// <summary>The key, by its stored name.</summary>
    public KeyName Key => key;

    /// <summary>The number of uses, capped at 255.</summary>
    public byte Count => count;
}
