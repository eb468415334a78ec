namespace Marekvs.Storage.Engine;

/// <summary>Which keys go first when the data has reached its bound.</summary>
public enum EvictionOrder
{
    /// <summary>None: writes are refused.</summary>
    None,

    /// <summary>Those that nobody has read or written for longest.</summary>
    LeastRecentlyUsed,

    /// <summary>Those that nobody has written for longest.</summary>
    LeastRecentlyModified,

    /// <summary>Those that are used most seldom.</summary>
    LeastFrequentlyUsed,

    /// <summary>Those that would expire first.</summary>
    NearestDeadline,

    /// <summary>Any.</summary>
    Random,
}

/// <summary>What Redis calls <c>maxmemory-policy</c>.</summary>
/// <param name="Name">Redis's word for it.</param>
/// <param name="Order">Which keys go first.</param>
/// <param name="IsVolatile">Whether only keys with a deadline may go.</param>
public sealed record EvictionPolicy(string Name, EvictionOrder Order, bool IsVolatile)
{
    /// <summary>Nothing is evicted.</summary>
    public static EvictionPolicy None { get; } = new("noeviction", EvictionOrder.None, IsVolatile: false);

    /// <summary>All there are.</summary>
    public static IReadOnlyList<EvictionPolicy> All { get; } =
    [
        new("volatile-lru", EvictionOrder.LeastRecentlyUsed, IsVolatile: true),
        new("volatile-lfu", EvictionOrder.LeastFrequentlyUsed, IsVolatile: true),
        new("volatile-random", EvictionOrder.Random, IsVolatile: true),
        new("volatile-ttl", EvictionOrder.NearestDeadline, IsVolatile: true),
        new("volatile-lrm", EvictionOrder.LeastRecentlyModified, IsVolatile: true),
        new("allkeys-lru", EvictionOrder.LeastRecentlyUsed, IsVolatile: false),
        new("allkeys-lfu", EvictionOrder.LeastFrequentlyUsed, IsVolatile: false),
        new("allkeys-random", EvictionOrder.Random, IsVolatile: false),
        new("allkeys-lrm", EvictionOrder.LeastRecentlyModified, IsVolatile: false),
        None,
    ];

    /// <summary>The policy of a name, which is one of <see cref="All"/>.</summary>
    /// <param name="name">Redis's word.</param>
    public static EvictionPolicy Named(string name) => All.First(policy => policy.Name == name);
}
