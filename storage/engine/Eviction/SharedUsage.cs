using System.Collections.Concurrent;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Cluster;
using Marekvs.Storage.Engine.Resident;

namespace Marekvs.Storage.Engine.Eviction;

/// <summary>Exchanges key uses with the cluster. Reports of peers are queued for the evictor, because applying them takes locks.
/// </summary>
internal sealed class SharedUsage(KeyspaceData data, Random random) : IKeyUsage
{
    private readonly ConcurrentQueue<IReadOnlyList<UsedKey>> _reports = new();

    public bool IsInEvictingRegion { get; set; } = true;

    public IReadOnlyList<UsedKey> TakeUses() => data.Ledger?.Uses?.Take() ?? [];

    public void AddUses(IReadOnlyList<UsedKey> uses)
    {
        if (data.Ledger?.Uses is not null && _reports.Count < Limits.UsageReportsQueuedMax)
        {
            _reports.Enqueue(uses);
            data.Allowance.Ask();
        }
    }

    /// <summary>Enters the queued reports in the ledger.</summary>
    public void ApplyReports()
    {
        for (int left = _reports.Count; left > 0 && _reports.TryDequeue(out IReadOnlyList<UsedKey>? uses); left--)
        {
            foreach (UsedKey used in uses)
            {
                ulong hash = data.HashOf(used.Key.Name);
                lock (data.ShardOf(used.Key.Partition).Lock)
                {
                    data.Ledger?.Use(used.Key.Partition, hash, used.Count, random);
                }
            }
        }
    }
}
