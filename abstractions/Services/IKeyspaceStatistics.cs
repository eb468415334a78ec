namespace Marekvs.Abstractions.Services;

/// <summary>Counts this node's keys. The data must be open.</summary>
public interface IKeyspaceStatistics
{
    /// <summary>The number of keys in each database, and of those with a time to live.</summary>
    IEnumerable<(int Database, long Keys, long Expiring)> CountKeys();

    /// <summary>The same for some of the partitions that this node holds.</summary>
    IEnumerable<(int Database, long Keys, long Expiring)> CountKeys(IReadOnlyList<ushort> partitions);

    /// <summary>The approximate average time to live in a database, in milliseconds.</summary>
    long EstimateTimeToLive(int database);

    /// <summary>The keys that clients are blocked on, and those of them whose removal unblocks a client.</summary>
    (int All, int OnRemoval) CountAwaitedKeys();

    /// <summary>The keys that clients watch.</summary>
    int CountWatchedKeys();
}
