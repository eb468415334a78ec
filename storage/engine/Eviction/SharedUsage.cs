using System.Collections.Concurrent;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Cluster;

namespace Marekvs.Storage.Engine;

/// <summary>Exchanges key uses with the cluster. Reports of peers are queued for the evictor, because applying them takes locks.
/// </summary>
internal sealed class SharedUsage(KeyspaceData data, LedgerReader reader, Random random) : IKeyUsage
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
    /// <exception cref="Abstractions.Storage.StorageException">The store failed.</exception>
    public void ApplyReports()
    {
        for (int left = _reports.Count; left > 0 && _reports.TryDequeue(out IReadOnlyList<UsedKey>? uses); left--)
        {
            foreach (UsedKey used in uses)
            {
                var key = new ColdKey(data.HashOf(used.Key.Name), used.Key.Partition, used.Key.Name);
                if (data.Ledger is { } ledger && !TryUse(ledger, key, used.Count) && ledger[key.Partition].UnlistedCount > 0)
                {
                    reader.Relist(ledger, key);
                    TryUse(ledger, key, used.Count);
                }
            }
        }
    }

    /// <returns>Whether the key has a row.</returns>
    private bool TryUse(KeyLedger ledger, ColdKey key, int count)
    {
        lock (data.ShardOf(key.Partition).Lock)
        {
            ledger.Use(key.Partition, key.Hash, count, random);
            return !ledger[key.Partition].Find(key.Hash).IsEmpty;
        }
    }
}
