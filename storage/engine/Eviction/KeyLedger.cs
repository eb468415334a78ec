using Marekvs.Abstractions;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;

namespace Marekvs.Storage.Engine;

/// <summary>
/// The size and use of keys. Every resident key has a row, and so do as many cold keys as <see cref="LedgerTrimmer"/> allows. The others
/// are <em>unlisted</em>: only their sums are kept. The caller holds the lock of a key's shard.
/// </summary>
/// <remarks>It stands beside the keys and only while there is a policy or a bound, so nobody else pays for it, and a key
/// that leaves memory does not forget when it was used.</remarks>
/// <param name="marks">How keys are put in order.</param>
/// <param name="allowance">Is told by how much the data grows.</param>
/// <param name="types">The record kinds.</param>
internal sealed class KeyLedger(UsageMarks marks, GrowthAllowance allowance, KeyTypeCatalog types)
{
    private const long TransitBytes = 64 * 1024 * 1024;

    private readonly PartitionLedger[] _tables = [.. Enumerable.Range(0, Limits.Partitions).Select(_ => new PartitionLedger())];

    /// <summary>Replaced only by marks of the same order.</summary>
    public UsageMarks Marks { get; set; } = marks;

    /// <summary>Uses that have yet to be reported to peers; null if the policy ignores uses.</summary>
    public UsageLog? Uses { get; } = marks.Order is EvictionOrder.LeastRecentlyUsed or EvictionOrder.LeastFrequentlyUsed ? new() : null;

    /// <summary>Whether the keys are in it that were there before it.</summary>
    public bool IsComplete { get; set; }

    /// <summary>How far the census has come. Before that place, a key without a row is unlisted.</summary>
    public CensusCursor Counted { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); } = CensusCursor.Start;

    /// <summary>What the ledger itself took when it was last surveyed.</summary>
    public long Cost { get; set; }

    public PartitionLedger this[ushort partition] => _tables[partition];

    /// <summary>What resident data may take of a bound for memory. A cache that is meant to fit gets room on top for keys
    /// on their way in and out, which take more than they count: else the next victims would leave memory, and be read
    /// again only to be deleted.</summary>
    public long MemoryFor(long memoryMax) => Marks.Options.BytesMax is > 0 and long dataMax && dataMax <= memoryMax
        ? Math.Max(memoryMax, dataMax + TransitBytes)
        : Math.Max(memoryMax / 4, memoryMax - Cost);

    /// <summary>A key is not what it was.</summary>
    /// <param name="entry">The key.</param>
    /// <param name="isWritten">Whether a client did that, here or elsewhere.</param>
    public void Settle(KeyEntry entry, bool isWritten)
    {
        if (!entry.IsCounted)
        {
            Remove(entry.Partition, entry.Hash);
            return;
        }

        LedgerRow before = RowOf(entry);
        uint mark = before.IsEmpty ? Marks.First(entry.Deadline)
            : isWritten ? Marks.Changed(before.Mark, entry.Deadline)
            : before.Mark;
        LedgerRow after = NewRow(entry, mark, isFromStore: false);
        TableOf(entry).Put(after);
        if (after.Bytes - before.Bytes is > 0 and long growth)
        {
            allowance.Spend(growth);
        }
    }

    /// <summary>Enters a key that the census or a bulk load has found, unless it is known.</summary>
    public void Enter(KeyEntry entry, long idleMilliseconds, bool isFromStore = false)
    {
        if (entry.IsClientKey && RowOf(entry).IsEmpty)
        {
            TableOf(entry).Put(NewRow(entry, Marks.First(entry.Deadline, idleMilliseconds), isFromStore));
        }
    }

    /// <summary>Gives an unlisted key a row again.</summary>
    /// <param name="stored">The key as it was just read from the store.</param>
    /// <returns>The row; an empty one if the key is not unlisted.</returns>
    public LedgerRow Relist(KeyEntry stored)
    {
        if (!stored.IsCounted || !RowOf(stored).IsEmpty || !Counted.HasPassed(StoredName.SpaceOf(stored.Name), stored.Hash))
        {
            return default;
        }

        LedgerRow row = NewRow(stored, Marks.First(stored.Deadline, UsageMarks.IdleMillisecondsMax), isFromStore: true);
        LedgerTable table = TableOf(stored);
        table.Unlisted = table.Unlisted.Without(row);
        table.Put(row);
        return row;
    }

    public bool MayUnlist(LedgerRow row) => this[row.Partition].TableWith(row.Hash) is { } table && Counted.HasPassed(table.Space, row.Hash);

    /// <summary>Moves the row of a cold key into the sums, unless it has changed.</summary>
    /// <param name="row">The row.</param>
    /// <param name="stored">The key as it is in the store, if the row is an estimate. <see cref="Relist"/> must subtract what is added here.</param>
    public bool TryUnlist(LedgerRow row, KeyEntry? stored)
    {
        if (!MayUnlist(row) || !this[row.Partition].Find(row.Hash).Is(row) || stored is { IsCounted: false })
        {
            return false;
        }

        LedgerTable table = this[row.Partition].TableWith(row.Hash)!;
        table.Unlisted = table.Unlisted.With(stored is null ? row : NewRow(stored, row.Mark, isFromStore: true));
        table.Remove(row.Hash);
        return true;
    }

    /// <summary>The rows of all partitions; needs no lock.</summary>
    public long CountRows() => _tables.Sum(static partition => partition.Rows);

    public void Use(KeyEntry entry, Random random) => Use(entry.Partition, entry.Hash, count: 1, random);

    public void Use(ushort partition, ulong hash, int count, Random random)
    {
        ref LedgerRow row = ref this[partition].Find(hash);
        row.Mark = Marks.Used(row.Mark, random, count);
    }

    /// <summary>How often a key is used; null where that is not counted.</summary>
    public int? FrequencyOf(KeyEntry? entry) => Marks.Order != EvictionOrder.LeastFrequentlyUsed ? null
        : entry is not null && RowOf(entry) is { IsEmpty: false } row ? Marks.FrequencyIn(row.Mark)
        : UsageMarks.FirstFrequency;

    public void Remove(ushort partition, ulong hash) => this[partition].Remove(hash);

    private ref LedgerRow RowOf(KeyEntry entry) => ref this[entry.Partition].Find(entry.Hash);

    private LedgerTable TableOf(KeyEntry entry) => this[entry.Partition].TableOf(entry.Space);

    /// <summary>The size of a collection in memory depends on how it was written.</summary>
    private LedgerRow NewRow(KeyEntry entry, uint mark, bool isFromStore) => new(
        entry.Hash, KeySizes.Of(types, entry, isFromStore), entry.Deadline != Cell.NoDeadline, mark,
        isEstimate: !isFromStore && entry.Elements is not null);
}

/// <summary>A place in the order of the census: by space, then by hash.</summary>
internal sealed record CensusCursor(int Space, ulong Hash)
{
    public static CensusCursor Start { get; } = new(0, 0);

    public static CensusCursor End { get; } = new(int.MaxValue, ulong.MaxValue);

    public bool HasPassed(int space, ulong hash) => space < Space || (space == Space && hash < Hash);
}
