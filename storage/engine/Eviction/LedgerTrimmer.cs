using Marekvs.Abstractions;

namespace Marekvs.Storage.Engine;

/// <summary>Bounds the ledger's rows for cold keys. It unlists the keys that the policy would evict first, so their marks matter least.</summary>
internal sealed class LedgerTrimmer(KeyspaceData data, KeySampler sampler, LedgerReader reader, Random random)
{
    private const int SampleMax = 4096;

    /// <summary>One in so many keys of a sample loses its row.</summary>
    private const int UnlistedShare = 4;

    private static readonly EvictionPolicy AnyKey = EvictionPolicy.Named("allkeys-random");

    private readonly List<ushort> _partitions = [.. Enumerable.Range(0, Limits.Partitions).Select(static partition => (ushort)partition)];
    private readonly PriorityQueue<LedgerRow, long> _sample = new();

    /// <exception cref="Abstractions.Storage.StorageException">The store failed.</exception>
    public void Trim()
    {
        if (data.Ledger is not { } ledger)
        {
            return;
        }

        long coldRowsMax = Math.Max(Limits.LedgerColdRowsMin, data.Memory.BytesMax / Limits.MemoryPerLedgerColdRow);
        long rowsMax = coldRowsMax + data.Shards.Sum(static shard => (long)shard.ResidentKeys);
        long rows = data.Keys > rowsMax ? ledger.CountRows() : 0;
        while (rows > rowsMax && data.Ledger == ledger && UnlistWorst(ledger, (double)Math.Min(SampleMax, coldRowsMax) / rows) is > 0 and int unlisted)
        {
            rows -= unlisted;
        }
    }

    private int UnlistWorst(KeyLedger ledger, double rate)
    {
        UsageMarks marks = ledger.Marks;
        _sample.Clear();
        sampler.DrawListed(ledger, AnyKey, _partitions, rate, row =>
        {
            if (!data.ShardOf(row.Partition).Table.Locate(row.Hash).Exists && ledger.MayUnlist(row))
            {
                _sample.Enqueue(row, marks.Options.Policy.IsVolatile && !row.IsVolatile ? long.MinValue : -marks.Rank(row.Mark, random));
            }
        });

        int unlisted = 0;
        for (int left = _sample.Count; left > 0; left -= UnlistedShare)
        {
            unlisted += TryUnlist(ledger, _sample.Dequeue()) ? 1 : 0;
        }

        return unlisted;
    }

    private bool TryUnlist(KeyLedger ledger, LedgerRow row)
    {
        if (row.IsEstimate)
        {
            bool isUnlisted = false;
            reader.Find(ledger, row, stored => isUnlisted = ledger.TryUnlist(row, stored));
            return isUnlisted;
        }

        Shard shard = data.ShardOf(row.Partition);
        lock (shard.Lock)
        {
            return !shard.Table.Locate(row.Hash).Exists && ledger.TryUnlist(row, stored: null);
        }
    }
}
