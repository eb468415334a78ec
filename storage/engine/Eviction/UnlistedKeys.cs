namespace Marekvs.Storage.Engine;

/// <summary>The sums of the cold keys of a slice that have no ledger row.</summary>
internal readonly record struct UnlistedKeys(long Count, long VolatileCount, long Bytes)
{
    public long CountCandidates(EvictionPolicy policy) => policy.Order == EvictionOrder.None ? 0 : policy.IsVolatile ? VolatileCount : Count;

    public UnlistedKeys With(LedgerRow row) => new(Count + 1, VolatileCount + (row.IsVolatile ? 1 : 0), Bytes + row.Bytes);

    public UnlistedKeys Without(LedgerRow row) => Count <= 1
        ? default
        : new(Count - 1, Math.Max(0, VolatileCount - (row.IsVolatile ? 1 : 0)), Math.Max(0, Bytes - row.Bytes));
}
