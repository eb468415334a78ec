namespace Marekvs.Abstractions.Cluster;

/// <summary>What a holder sees happen to a key.</summary>
[Flags]
public enum KeyEventKinds
{
    /// <summary>Nothing.</summary>
    None = 0,

    /// <summary>A write has made it.</summary>
    Created = 1 << 0,

    /// <summary>A write has changed it.</summary>
    Changed = 1 << 1,

    /// <summary>A write has removed it.</summary>
    Deleted = 1 << 2,

    /// <summary>Its time was up.</summary>
    Expired = 1 << 3,

    /// <summary>That of some elements was.</summary>
    ElementsExpired = 1 << 4,

    /// <summary>That of its last elements was.</summary>
    LastElementsExpired = 1 << 5,

    /// <summary>All that clients do.</summary>
    Writes = Created | Changed | Deleted,

    /// <summary>All that time does.</summary>
    Expiries = Expired | ElementsExpired | LastElementsExpired,
}

/// <summary>Something that a node would have seen by itself, if it held the key.</summary>
/// <param name="Kind">One of the kinds.</param>
/// <param name="Key">The key.</param>
/// <param name="TypeOrder">See <see cref="Records.KeyType.Order"/>; 0 where it does not matter.</param>
public readonly record struct KeyEvent(KeyEventKinds Kind, KeyName Key, byte TypeOrder);
