using Marekvs.Abstractions.Services;
using Marekvs.Host.Settings;
using Marekvs.Host.State;

namespace Marekvs.Host.Services;

internal sealed class BudgetService(NodeMemory memory, LiveSettings live) : IMemoryBudget
{
    public long LimitBytes => memory.Budget.LimitBytes;

    public long ProcessBytes => memory.Budget.TargetBytes;

    public long RuntimeBytes => MemoryBudget.RuntimeBytes + memory.Budget.ThreadBytes;

    public long CacheBytes => memory.Budget.Store.CacheBytes;

    public long WriteBufferBytes => memory.Budget.Store.WriteBufferBytes;

    public long HeapBytes => memory.HeapShareBytes;

    public long KeyBytes => Math.Min(memory.Budget.KeyBytes, memory.Governor.KeyCeiling);

    public long EvictionBytes => live.EvictionInForce.BytesMax;

    public long Collections => memory.Governor.Collections;
}
