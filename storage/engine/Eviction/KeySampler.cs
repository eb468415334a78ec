using Marekvs.Abstractions.Crdt;

namespace Marekvs.Storage.Engine;

/// <summary>Draws a policy's candidates with equal probability, however unevenly hash tags have filled the partitions. The sampling is
/// systematic: each partition gives its part, and hands the fraction on to the next. Drawn keys are reported under their lock.</summary>
internal sealed class KeySampler(KeyspaceData data, ColdReader reader, Random random)
{
    private const int PageRows = 256;

    private readonly List<LedgerRow> _drawn = [];

    /// <summary>Draws a share of the keys that have a row.</summary>
    public void DrawListed(KeyLedger ledger, EvictionPolicy policy, List<ushort> partitions, double rate, Action<LedgerRow> take)
    {
        double due = random.NextDouble();
        foreach (ushort partition in partitions)
        {
            due += rate * ledger[partition].CountCandidates(policy);
            if (due < 1)
            {
                continue;
            }

            _drawn.Clear();
            lock (data.ShardOf(partition).Lock)
            {
                ledger[partition].Sample(policy, (int)due, random, _drawn);
                _drawn.ForEach(take);
            }

            due -= (int)due;
        }
    }

    /// <summary>Draws a share of the unlisted keys from the store, in runs of neighbours to save seeks. The order of the store is random.</summary>
    /// <exception cref="Abstractions.Storage.StorageException">The store failed.</exception>
    public void DrawUnlisted(KeyLedger ledger, EvictionPolicy policy, List<ushort> partitions, double rate, int runKeys, Action<StoredKey> take)
    {
        double? due = null;
        foreach (ushort partition in partitions)
        {
            foreach (LedgerTable table in ledger[partition].Tables)
            {
                if (table.Unlisted.CountCandidates(policy) is > 0 and long candidates &&
                    (due = (due ?? runKeys * random.NextDouble()) + (rate * candidates)) >= runKeys)
                {
                    long wanted = Math.Min(candidates, (long)due);
                    due -= wanted;
                    if (DrawRun(partition, table, policy, wanted, take) == 0 && table.Unlisted.CountCandidates(policy) > 0)
                    {
                        // The sums count keys that the store does not have, as after a failed bulk load.
                        ledger.IsComplete = false;
                    }
                }
            }
        }
    }

    /// <summary>Reads a slice from a random place, and around its end, until enough keys are found.</summary>
    private long DrawRun(ushort partition, LedgerTable table, EvictionPolicy policy, long wanted, Action<StoredKey> take)
    {
        Shard shard = data.ShardOf(partition);
        (ulong first, ulong last) = (KeyHash.FirstOf(partition), KeyHash.FirstOf(partition + 1) - 1);
        ulong middle = first + (ulong)random.NextInt64((long)(last - first));
        double rowsPerKey = (double)(table.Count + table.Unlisted.Count) / Math.Max(1, table.Unlisted.CountCandidates(policy));
        long found = 0;
        foreach ((ulong low, ulong high) in (ReadOnlySpan<(ulong, ulong)>)[(middle + 1, last), (first, middle)])
        {
            for (ulong? from = low; from <= high && found < wanted;)
            {
                int rows = (int)Math.Clamp((wanted - found) * rowsPerKey, 1, PageRows);
                KeyPage page = reader.Keys.ReadPage(new KeyPageRequest(table.Space, from.Value, rows, high));
                from = page.To;
                lock (shard.Lock)
                {
                    foreach (StoredKey key in page.Keys)
                    {
                        if (found < wanted && (!policy.IsVolatile || key.Deadline != Cell.NoDeadline) &&
                            table.Find(key.Hash).IsEmpty && !shard.Has(key.Hash, key.Name))
                        {
                            take(key);
                            found++;
                        }
                    }
                }
            }
        }

        return found;
    }
}
