namespace Marekvs.Storage.Engine;

/// <summary>The ledger rows of one partition, in one table per space so that a flush drops them in one step. Guarded by the lock of the
/// partition's shard; the sums may be read without it.</summary>
internal sealed class PartitionLedger
{
    private LedgerTable[] _tables = [];
    private LedgerRow _none;

    public ReadOnlySpan<LedgerTable> Tables => _tables;

    public long Rows => Sum(static table => table.Count);

    public long UnlistedCount => Sum(static table => table.Unlisted.Count);

    public long Bytes => Sum(static table => table.Bytes + table.Unlisted.Bytes);

    public long Cost => Sum(static table => table.Cost);

    public long CountUnlistedCandidates(EvictionPolicy policy)
    {
        long candidates = 0;
        foreach (LedgerTable table in _tables)
        {
            candidates += table.Unlisted.CountCandidates(policy);
        }

        return candidates;
    }

    /// <summary>The rows that a policy may evict.</summary>
    public int CountCandidates(EvictionPolicy policy)
    {
        int candidates = 0;
        foreach (LedgerTable table in _tables)
        {
            candidates += table.CountCandidates(policy);
        }

        return candidates;
    }

    /// <inheritdoc cref="LedgerTable.Find"/>
    public ref LedgerRow Find(ulong hash)
    {
        foreach (LedgerTable table in _tables)
        {
            ref LedgerRow row = ref table.Find(hash);
            if (!row.IsEmpty)
            {
                return ref row;
            }
        }

        return ref _none;
    }

    /// <summary>The table that has the row of a key.</summary>
    public LedgerTable? TableWith(ulong hash) => Array.Find(_tables, table => !table.Find(hash).IsEmpty);

    public LedgerTable TableOf(int space)
    {
        foreach (LedgerTable table in _tables)
        {
            if (table.Space == space)
            {
                return table;
            }
        }

        _tables = [.. _tables, new LedgerTable { Space = space }];
        return _tables[^1];
    }

    public void Remove(ulong hash)
    {
        foreach (LedgerTable table in _tables)
        {
            table.Remove(hash);
        }
    }

    public void Drop(int space) => _tables = Array.FindAll(_tables, table => table.Space != space);

    public void DropAll() => _tables = [];

    /// <summary>Samples each table in proportion to its candidates.</summary>
    public void Sample(EvictionPolicy policy, int wanted, Random random, List<LedgerRow> drawn)
    {
        int candidates = Math.Max(1, CountCandidates(policy));
        long due = _tables.Length > 1 ? random.Next(candidates) : 0;
        foreach (LedgerTable table in _tables)
        {
            (long share, due) = Math.DivRem(due + ((long)wanted * table.CountCandidates(policy)), candidates);
            table.Sample(policy, (int)share, random, drawn);
        }
    }

    private long Sum(Func<LedgerTable, long> of)
    {
        long sum = 0;
        foreach (LedgerTable table in _tables)
        {
            sum += of(table);
        }

        return sum;
    }
}
