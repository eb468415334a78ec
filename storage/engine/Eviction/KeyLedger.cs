using Marekvs.Abstractions;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;
using Marekvs.Storage.Engine.Resident;

namespace Marekvs.Storage.Engine.Eviction;

/// <summary>
/// Size and use of every key, whether it is awake, at rest or only in the store. Whoever speaks of a key holds the lock
/// of its shard.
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
        if (Put(entry, mark) - before.Bytes is > 0 and long growth)
        {
            allowance.Spend(growth);
        }
    }

    /// <summary>Enters a key that the census has found, unless it is known.</summary>
    public void Enter(KeyEntry entry, long idleMilliseconds)
    {
        if (entry.HasContent && RowOf(entry).IsEmpty)
        {
            Put(entry, Marks.First(entry.Deadline, idleMilliseconds));
        }
    }

    public void Use(KeyEntry entry, Random random) => Use(entry.Partition, entry.Hash, count: 1, random);

    public void Use(ushort partition, ulong hash, int count, Random random)
    {
        ref LedgerRow row = ref this[partition].Find(hash);
        row.Mark = Marks.Used(row.Mark, random, count);
    }

    /// <summary>How often a key is used; null where that is not counted.</summary>
    public int? FrequencyOf(KeyEntry entry) => Marks.Order != EvictionOrder.LeastFrequentlyUsed ? null
        : RowOf(entry) is { IsEmpty: false } row ? Marks.FrequencyIn(row.Mark)
        : UsageMarks.FirstFrequency;

    public void Remove(ushort partition, ulong hash) => this[partition].Remove(hash);

    private ref LedgerRow RowOf(KeyEntry entry) => ref this[entry.Partition].Find(entry.Hash);

    private long Put(KeyEntry entry, uint mark)
    {
        var row = new LedgerRow(entry.Hash, KeySizes.Of(types, entry), entry.Deadline != Cell.NoDeadline, mark);
        this[entry.Partition].TableOf(StoredName.SpaceOf(entry.Name)).Put(row);
        return row.Bytes;
    }
}
